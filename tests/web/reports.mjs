/* An administrator follows a warning to the reports, and narrows them by period. */
import { browse, check, login, open } from './browser.mjs';

const row = (page, text) => page.getByRole('row').filter({ hasText: text });

await browse(async (page) => {
  await login(page);
  await open(page, 'overview');
  await page.getByRole('link', { name: 'See the reports' }).first().click();
  await row(page, '192.0.2.25').filter({ hasText: 'Your servers' }).filter({ hasText: 'Failed' }).getByText('300').waitFor();
  await row(page, 'Unknown sender').waitFor();
  for (const [width, height, colorScheme] of [
    [390, 844, 'dark'],
    [1440, 900, 'light'],
  ]) {
    await page.setViewportSize({ width, height });
    await page.emulateMedia({ colorScheme });
    await check(page, `reports, ${colorScheme}`);
  }
  await page.getByLabel('Period').selectOption('The last 7 days');
  await row(page, 'Unknown sender').waitFor({ state: 'detached' });
  await open(page, 'reports', 'tls');
  await row(page, 'Certificate expired').getByText('north.example.org').waitFor();
  await row(page, '<b>odd</b>').waitFor();
  await check(page, 'the TLS reports');
});
