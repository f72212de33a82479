/* The page is at one node and Thunderbird at the other.  While they are apart, one moves a meeting and the other renames it. */
import { fill, please } from './browser.mjs';
import { browseCalendar, dialog, entry, openEditor, press, save } from './calendar.mjs';

await browseCalendar(async (page) => {
  await press(page, 'New event');
  await fill(dialog(page, 'New event'), { Title: 'From the page', Repeats: { choose: 'Weekly' } });
  await save(page, dialog(page, 'New event'));
  await please('see with From the page');
  await please('add');
  await entry(page, 'From Thunderbird, 10:00–11:00').waitFor();

  await please('cut');
  const editor = await openEditor(page, 'Budget review');
  await fill(editor, { 'Start time': '14:00' });
  await save(page, editor);
  await please('rename');
  await please('heal');
  await entry(page, 'Budget 2041, 14:00–15:30').waitFor();
});
