/* While the editor is open, another device changes the event, the node dies, and then the last node is gone for a while. */
import { fill, please } from './browser.mjs';
import { browseCalendar, entry, openEditor, press, save } from './calendar.mjs';

await browseCalendar(async (page) => {
  let editor = await openEditor(page, 'Budget review');
  await fill(editor, { Location: 'Cellar' });
  await please('move it');
  await entry(page, 'Budget review, 13:00').waitFor();
  await save(page, editor);

  editor = await openEditor(page, 'Lunch with Zoë');
  await fill(editor, { Title: 'Lunch with Ida' });
  await please('kill north');
  await save(page, editor);
  await entry(page, 'Lunch with Ida').waitFor();

  editor = await openEditor(page, 'Call the printer');
  await fill(editor, { Title: 'Call the bank' });
  await please('stop south');
  await press(editor, 'Save');
  await editor.getByText('The server is not responding.').first().waitFor();
  await please('start south');
  await save(page, editor);
  await entry(page, 'Call the bank').waitFor();
});
