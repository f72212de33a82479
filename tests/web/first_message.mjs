/* Measures the time from the login response until the first message is on the screen. */
import { browse, facts, login, please } from './browser.mjs';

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
  }
});
