/* Prints a month in which one day has more events than the screen shows. */
import { facts } from './browser.mjs';
import { browseCalendar, visit } from './calendar.mjs';

await browseCalendar(async (page) => {
  await visit(page, 'calendar/month.2040-07-02');
  await page.getByRole('link', { name: /^\d+ more$/ }).waitFor();
  await page.pdf({ path: facts.file, preferCSSPageSize: true });
});
