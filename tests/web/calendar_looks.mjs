/* Every view and dialog of the calendar and the contacts is accessible and fits the screen, on a desktop and a phone, light and
 * dark.  With `facts.pictures`, a folder, it takes a screenshot of each. */
import { check, facts } from './browser.mjs';
import { browseCalendar, DESKTOP, dialog, entry, PHONE, press, visit } from './calendar.mjs';

await browseCalendar(
  async (page) => {
    async function look(name) {
      if (facts.pictures) await page.screenshot({ path: `${facts.pictures}/${name}-${facts.device}-${facts.scheme}.png` });
      await check(page, name);
    }

    async function openSidebar() {
      if (facts.device === 'phone') await press(page, 'Sidebar');
    }

    await entry(page, 'Design review').waitFor();
    await look('week');
    await entry(page, 'Design review').click();
    await look('event');
    await page.keyboard.press('Escape');
    await entry(page, 'Stand-up, 09:00–09:30, Wednesday').click();
    await press(page, 'Edit');
    await page.getByLabel('Guests', { exact: true }).fill('bob@example.org,');
    await page.getByText('free', { exact: true }).waitFor();
    await page.getByText('busy on 2 dates').waitFor(); // Ada's trade fair
    await look('editor');
    await press(page, 'Cancel');
    await press(page, 'Discard');
    await openSidebar();
    await look('sidebar');
    await press(page, 'Options for Family');
    await page.getByRole('menuitem', { name: 'Share…' }).click();
    await look('share');
    await press(page, 'Done');
    await page.keyboard.press('Escape');
    for (const view of ['day', 'month', 'agenda']) {
      await visit(page, `calendar/${view}.2040-07-05`);
      await look(view);
    }
    await visit(page, 'contacts');
    await look('contacts');
    await page.getByRole('link', { name: 'Zoë Müller' }).click();
    await page.getByRole('heading', { name: 'Zoë Müller' }).waitFor();
    await look('contact');
    await press(page, 'Edit');
    await dialog(page, 'Edit contact').waitFor();
    await look('contact-editor');
  },
  { ...(facts.device === 'phone' ? PHONE : DESKTOP), colorScheme: facts.scheme },
);
