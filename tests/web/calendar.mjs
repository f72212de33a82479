/* Helpers for the scripts about the calendar and the contacts.  Their week is that of tests/support/office_week.py. */
import { browse, facts, login } from './browser.mjs';

export const DESKTOP = { viewport: { width: 1440, height: 900 } };
export const PHONE = { viewport: { width: 390, height: 844 }, isMobile: true, hasTouch: true };

/* Goes to a page of the calendar or the contacts, and waits for its content. */
export async function visit(page, route) {
  await page.evaluate(async (hash) => {
    location.hash = hash;
    await new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)));
  }, route);
  await page.locator('.events[aria-busy=false], .contacts .title-bar [role=status]:not(:empty)').waitFor();
}

export async function browseCalendar(work, options) {
  facts.url = new URL('/mail/', facts.url).href;
  await browse(
    async (page, context) => {
      await login(page);
      await visit(page, 'calendar/week.2040-07-02');
      await work(page, context);
    },
    { timezoneId: 'Europe/Berlin', ...DESKTOP, ...options },
  );
}

/* An event in the grid, by the beginning of its label: "Title, 09:00–10:00, Monday". */
export function entry(page, label) {
  return page.locator(`.ec-event:not(.ec-preview) button[aria-label^=${JSON.stringify(label)}]`);
}

export function dialog(page, name) {
  return page.getByRole('dialog', { name, exact: true });
}

export function press(where, name) {
  return where.getByRole('button', { name, exact: true }).click();
}

/* Returns the point of a time in a column of the grid: 9.5 is half past nine. */
export async function pointAt(page, column, hour) {
  const box = await page.locator('.ec-body .ec-day').nth(column).boundingBox();

  return { x: box.x + box.width / 2, y: box.y + (box.height * hour) / 24 + 3 };
}

export async function drag(page, from, to) {
  await page.mouse.move(from.x, from.y);
  await page.mouse.down();
  await page.mouse.move(to.x, to.y, { steps: 5 });
  await page.mouse.up();
}

export async function openEditor(page, label) {
  await entry(page, label).click();
  await press(page.getByRole('dialog'), 'Edit');
  return dialog(page, 'Edit event');
}

/* Saves, answers the question for a series, and waits until the editor has closed. */
export async function save(page, editor, scope) {
  await editor.locator('button[type=submit]').click();
  if (scope) await press(page, scope);
  await editor.waitFor({ state: 'detached' });
}
