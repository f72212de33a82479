/* Pictures of the main pages, for docs/pictures. */
import { browse, facts, login, open } from './browser.mjs';
import { row } from './mail.mjs';

const PLACES = ['overview', 'people', 'machines', 'domains/example.org'];

await browse(async (page) => {
  await login(page);
  await page.mouse.move(0, 0);
  for (const place of PLACES) {
    await open(page, ...place.split('/'));
    await page.screenshot({ path: `${facts.folder}/${place.split('/')[0]}.png` });
  }
  await page.goto(new URL('/mail/', facts.url).href);
  await row(page, 'Lunch on Friday?').click();
  await page.getByRole('article').last().getByText('by-the-river').waitFor();
  await page.screenshot({ path: `${facts.folder}/mail.png` });
  await page.goto(facts.url);
  await page.setViewportSize({ width: 360, height: 640 });
  await page.emulateMedia({ colorScheme: 'dark' });
  await open(page, 'incoming');
  await page.screenshot({ path: `${facts.folder}/phone.png` });
}, { viewport: { width: 1080, height: 640 } });
