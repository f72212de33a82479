/* On a phone, a tap creates an event, and a long press moves one. */
import { browseCalendar, dialog, entry, PHONE, pointAt, save, visit } from './calendar.mjs';

await browseCalendar(async (page, context) => {
  const devtools = await context.newCDPSession(page);
  const touch = (type, ...touchPoints) => devtools.send('Input.dispatchTouchEvent', { type, touchPoints });

  await visit(page, 'calendar/day.2040-07-02');
  await page.locator('.ec-resource').waitFor();
  await entry(page, 'Budget review').waitFor();
  const { x, y } = await pointAt(page, 0, 14);

  await page.touchscreen.tap(x, y);
  await dialog(page, 'New event').getByLabel('Title').fill('Tapped');
  await save(page, dialog(page, 'New event'));
  await entry(page, 'Tapped').waitFor();
  await touch('touchStart', await pointAt(page, 0, 11.25));
  await page.locator('.ec-preview').waitFor();
  await touch('touchMove', await pointAt(page, 0, 13));
  await touch('touchMove', await pointAt(page, 0, 15.25));
  await page.locator('.ec-preview time[data-text^="15:00"]').waitFor();
  await touch('touchEnd');
  await page.getByText('“Budget review” was changed.').waitFor();
}, PHONE);
