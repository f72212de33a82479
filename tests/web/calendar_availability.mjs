/* A room has declined a series, because its third date is taken.  The editor names that date; once it is free, saving books it. */
import { check, please } from './browser.mjs';
import { browseCalendar, openEditor, press, save } from './calendar.mjs';

await browseCalendar(async (page) => {
  let editor = await openEditor(page, 'Jour fixe');
  const people = editor.getByRole('list', { name: 'Availability' }).getByRole('listitem');

  await people.filter({ hasText: 'hall' }).filter({ hasText: 'busy on 1 date' }).getByText('16 Jul 2040').waitFor();
  await people.filter({ hasText: 'ada' }).getByText('free').waitFor();
  await editor.getByText('4 dates are checked, up to 23 Jul 2040.').waitFor();
  await check(page, 'the availability for a series');
  await press(editor, 'Cancel');
  await please('free the room');
  editor = await openEditor(page, 'Jour fixe');
  await people.filter({ hasText: 'hall' }).getByText('free').waitFor();
  await save(page, editor);
});
