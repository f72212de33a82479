/* Every page passes axe and fits the screen: light and dark, desktop and phone. */
import { browse, check, facts, login, open } from './browser.mjs';

const PHONE = { width: 360, height: 740 };
const DESK = { width: 1200, height: 850 };

await browse(async (page) => {
  await check(page, 'login');
  await login(page);
  const links = await page.getByRole('navigation').getByRole('link').all();
  const places = await Promise.all(links.map(async (link) => (await link.getAttribute('href')).slice(1)));

  for (const place of [...places, `users/${facts.other}`, 'domains/example.org']) {
    await open(page, ...place.split('/'));
    for (const [size, colorScheme] of [
      [DESK, 'light'],
      [PHONE, 'dark'],
    ]) {
      await page.setViewportSize(size);
      await page.emulateMedia({ colorScheme });
      await check(page, `${place}, ${colorScheme}`);
    }
  }
});
