/* Every page passes axe and fits the screen, and none is longer than two: light and dark, desktop and phone. */
import { arrived, browse, check, checkHeight, facts, login, open, same } from './browser.mjs';

const PHONE = { width: 360, height: 740 };

await browse(async (page) => {
  await arrived(page, 'Log in');
  await check(page, 'login');
  await login(page);
  same(await page.locator('.sidebar nav a').count(), 9, 'entries of the navigation');
  const places = new Set(['overview', `users/${facts.other}`, 'domains/example.org', 'search/e']);

  // The set grows by the tabs of each page.
  for (const place of places) {
    await open(page, ...place.split('/'));
    for (const hash of await page.locator('nav a').evaluateAll((links) => links.map((link) => link.hash)))
      places.add(decodeURIComponent(hash.slice(1)));
    await page.emulateMedia({ colorScheme: 'light' });
    await checkHeight(page, place);
    await check(page, `${place}, light`);
    await page.setViewportSize(PHONE);
    await page.emulateMedia({ colorScheme: 'dark' });
    await check(page, `${place}, dark`);
  }
});
