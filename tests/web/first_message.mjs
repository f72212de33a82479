/* Measures the time from the login response until the first message is on the screen, and the static files that it needs. */
import { browse, facts, login, please } from './browser.mjs';

function bytesBeforeFirstMessage(afterLoginMs) {
  const entries = [...performance.getEntriesByType('navigation'), ...performance.getEntriesByType('resource')];
  const shownAt = entries.findLast(({ name }) => name.endsWith('/api/login')).responseEnd + afterLoginMs;

  return entries
    .filter(({ name, startTime }) => name.includes('/mail/') && startTime < shownAt)
    .reduce((sum, { encodedBodySize }) => sum + encodedBodySize, 0);
}

facts.url = new URL('/mail/', facts.url).href;
await browse(async (page, context) => {
  for (let n = 0; n < facts.times; n++) {
    await context.clearCookies();
    await page.goto(facts.url);
    const seen = page.waitForFunction(
      () =>
        document.querySelector('.row .subject') &&
        performance.now() -
          performance.getEntriesByType('resource').findLast(({ name }) => name.endsWith('/api/login')).responseEnd,
      null,
      { polling: 'raf' },
    );
    await login(page);
    await please(`took with ${Math.round(await (await seen).jsonValue())}`);
    if (n === 0) await please(`loaded with ${await page.evaluate(bytesBeforeFirstMessage, await (await seen).jsonValue())}`);
  }
});
