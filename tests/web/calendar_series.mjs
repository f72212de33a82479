/* One date of a series is edited while another device moves the series.  Then it gets a room, and is split. */
import { fill, please, same } from './browser.mjs';
import { browseCalendar, dialog, entry, openEditor, press, save, visit } from './calendar.mjs';

await browseCalendar(async (page) => {
  await entry(page, 'Busy').click();
  same(await dialog(page, 'Busy').getByRole('button').count(), 1, "buttons of a colleague's private event");
  await press(page, 'Close');

  let editor = await openEditor(page, 'Retro');
  await fill(editor, { Notes: 'Cake' });
  await please('move it');
  await save(page, editor, 'This event');

  editor = await openEditor(page, 'Retro, 17:00');
  await fill(editor, { Room: { choose: 'Great hall (free)' } });
  await save(page, editor, 'All events');
  await please('await room with 2');
  await visit(page, 'calendar/week.2040-07-16');
  editor = await openEditor(page, 'Retro, 17:00–18:00, Friday, 20 July');
  await fill(editor, { Notes: 'New agenda' });
  await save(page, editor, 'This and following events');
  await please('await room with 3');
});
