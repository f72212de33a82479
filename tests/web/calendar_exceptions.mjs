/* Two series of four Tuesdays, each with a moved and a deleted date, are edited for many dates at once. */
import { check, fill } from './browser.mjs';
import { browseCalendar, dialog, openEditor, press, save, visit } from './calendar.mjs';

await browseCalendar(async (page) => {
  await visit(page, 'calendar/week.2040-07-09');
  let editor = await openEditor(page, 'Latin, 16:00–17:00, Tuesday, 10 July');
  await fill(editor, { Title: 'Old Latin' });
  await press(editor, 'Thu');
  await press(editor, 'Tue');
  await press(editor, 'Save');
  await press(page, 'This and following events');
  const question = dialog(page, '1 date has a text of its own');
  await question.getByText('Latin exam').waitFor();
  await check(page, 'the question about a title');
  await press(question, 'Keep');
  await editor.waitFor({ state: 'detached' });

  await visit(page, 'calendar/week.2040-07-16');
  editor = await openEditor(page, 'Greek exam');
  await editor.getByRole('button', { name: 'Tue', pressed: true }).waitFor();
  await fill(editor, { Repeats: { choose: 'Daily' } });
  await press(editor, 'Save');
  await press(page, 'All events');
  await press(dialog(page, 'Remove 1 changed date?'), 'Cancel');
  await press(editor, 'Cancel');
  await press(page, 'Discard');
  editor = await openEditor(page, 'Greek exam');
  await fill(editor, { 'End time': '18:30' });
  await save(page, editor, 'All events');

  await press(page, 'New event');
  editor = dialog(page, 'New event');
  await fill(editor, { Title: 'Invoices', Repeats: { choose: 'Monthly on the last day' } });
  await save(page, editor);
});
