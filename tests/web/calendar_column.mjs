/* Dragging in a colleague's column of a day creates a meeting with that colleague. */
import { browseCalendar, dialog, drag, entry, pointAt, save, visit } from './calendar.mjs';

await browseCalendar(async (page) => {
  await visit(page, 'calendar/day.2040-07-05');
  await entry(page, 'Site visit').waitFor();
  await drag(page, await pointAt(page, 1, 9), await pointAt(page, 1, 9.75));
  await dialog(page, 'New event').getByLabel('Title').fill('Chat');
  await save(page, dialog(page, 'New event'));
});
