/* Measures the time from a click on "Later" until a month's events are painted.  Every other click comes at once; the rest, after
 * the page has loaded the next month in advance. */
import { facts, please } from './browser.mjs';
import { browseCalendar, visit } from './calendar.mjs';

function showNextMonth(wanted) {
  const started = performance.now();

  document.querySelector('.calendar-bar [aria-label=Later]').click();
  return new Promise(function look(resolve) {
    const isThere = document.querySelector(`.month button[title^="${wanted}"]`);

    if (isThere) requestAnimationFrame(() => setTimeout(() => resolve(performance.now() - started)));
    else setTimeout(look, 1, resolve);
  });
}

await browseCalendar(async (page) => {
  await visit(page, 'calendar/month.2040-01-01');
  for (let month = 2; month <= facts.months; month++) {
    const kind = month % 2 ? 'cold' : 'prefetched';

    if (kind === 'prefetched')
      await (await page.waitForResponse((response) => response.request().method() === 'REPORT')).finished();
    await please(`took with ${kind} with ${Math.round(await page.evaluate(showNextMonth, `Month ${month} day 15`))}`);
  }
});
