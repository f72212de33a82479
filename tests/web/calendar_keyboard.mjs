/* Keys change the view, search, and open and create events; and the editor's fields arrive as they are meant. */
import { fill, same } from './browser.mjs';
import { browseCalendar, dialog, entry, press, save } from './calendar.mjs';

await browseCalendar(async (page) => {
  const { keyboard } = page;
  const heading = (name) => page.getByRole('heading', { name, level: 1 }).waitFor();

  for (const [key, title] of [
    ['j', /^9\s–\s15 Jul/],
    ['m', 'July 2040'],
    ['k', 'June 2040'],
    ['j', 'July 2040'],
    ['d', '1 Jul 2040'],
    ['j', '2 Jul 2040'],
    ['w', /^2\s–\s8 Jul/],
  ]) {
    await keyboard.press(key);
    await heading(title);
  }
  await entry(page, 'Odd one').focus();
  await keyboard.press('Enter');
  await dialog(page, 'Odd one').waitFor();
  same(await page.getByRole('dialog').count(), 1, 'dialogs');
  await keyboard.press('Shift+Tab');
  await keyboard.press('Enter');
  await dialog(page, 'Edit event').waitFor();
  await keyboard.press('Control+a');
  await keyboard.type('Even; one, too');
  await keyboard.press('Escape');
  await press(page, 'Continue editing');
  await keyboard.press('Enter');
  await entry(page, 'Even; one, too').waitFor();

  const editor = dialog(page, 'New event');
  await page.locator('dialog').waitFor({ state: 'detached' });
  await keyboard.press('c');
  await fill(editor, {
    Title: 'Call with New York',
    'Start date': '2040-07-10',
    'Start time': '08:30',
    'Time zone': { choose: 'America/New York' },
    Repeats: { choose: 'Monthly on the second Tuesday' },
    Ends: { choose: 'After a number of times' },
    'Number of times': '3',
    Reminders: { choose: '15 minutes before' },
    Private: true,
  });
  await save(page, editor);
  await keyboard.press('c');
  await fill(editor, { Title: 'Holiday', 'All day': true, 'End date': '2040-07-01' });
  await press(editor, 'Save');
  await editor.getByText('The event ends before it begins.').waitFor();
  await fill(editor, { 'End date': '2040-07-04' });
  await save(page, editor);

  await keyboard.press('/');
  await keyboard.type('ZOE\u0308 lunch');
  await page.getByRole('button', { name: '12:00–13:00 Lunch with Zoë' }).waitFor();
  await page.getByRole('searchbox').fill('york');
  await page.getByRole('button', { name: '14:30–15:30 Call with New York' }).waitFor();
  await keyboard.press('Escape');
  await keyboard.press('?');
  await dialog(page, 'Keyboard shortcuts').getByText('Agenda').waitFor();
});
