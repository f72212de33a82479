/* Default reminders, the calendar of birthdays, notes in HTML, a search without accents, and the import of an archive. */
import { check, facts, fill, same } from './browser.mjs';
import { browseCalendar, dialog, entry, openEditor, press, save } from './calendar.mjs';
import { choose } from './mail.mjs';

const NOTES = 'Bring cake & tea\n\n* Agenda <https://example.net/a>\n\nJoin\nnow';

await browseCalendar(async (page) => {
  await choose(page, 'Options for Calendar', 'Edit…');
  let editor = dialog(page, 'Edit “Calendar”');
  same(await editor.getByLabel('Default reminder', { exact: true }).inputValue(), '15', 'the default at first');
  await fill(editor, {
    'Default reminder': { choose: '1 hour before' },
    'Default reminder for all-day events': { choose: '1 day before at 09:00' },
  });
  await check(page, "a calendar's settings");
  await save(page, editor);
  editor = dialog(page, 'New event');
  for (const fields of [{ Title: 'Timed' }, { Title: 'Whole day', 'All day': true }]) {
    await press(page, 'New event');
    await fill(editor, fields);
    await save(page, editor);
  }

  await page.locator('.ec-event button[aria-label*="Lise Meitner"][aria-label*="All day, Saturday"]').click();
  await page.getByRole('dialog').getByText('Birthdays').waitFor();
  same(await page.getByRole('dialog').getByRole('button').count(), 1, 'buttons of a birthday');
  await press(page, 'Close');
  await press(page, 'Options for Birthdays');
  await page.getByRole('menuitem', { name: 'Export' }).waitFor();
  same(await page.getByRole('menuitem', { name: /Delete|Import/ }).count(), 0, 'commands that would change the birthdays');
  await page.keyboard.press('Escape');

  await entry(page, 'Grüße').click();
  await page.getByRole('dialog').getByRole('link', { name: 'https://example.net/a' }).waitFor();
  await page.getByRole('dialog').getByText('Bring cake & tea').waitFor();
  await press(page, 'Close');
  editor = await openEditor(page, 'Grüße');
  same(await editor.getByLabel('Notes').inputValue(), NOTES, 'the notes');
  await fill(editor, { Location: 'Garden' });
  await save(page, editor);

  await choose(page, 'Options for Calendar', 'Import…');
  await page.getByLabel('Calendar file').setInputFiles(facts.archive);
  await press(page, 'Import');
  await entry(page, 'From Google').waitFor();

  await page.getByRole('searchbox').fill('GRUßE gard');
  await page.getByRole('button', { name: '10:00–11:00 Grüße' }).waitFor();
});
