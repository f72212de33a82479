/* Markup in events, cards and the names of calendars is shown as text, and loads nothing. */
import { facts, same } from './browser.mjs';
import { browseCalendar, entry, press, visit } from './calendar.mjs';

await browseCalendar(async (page) => {
  const requested = [];

  async function expectText(where) {
    await where.getByText(facts.markup).first().waitFor();
    same(await page.locator('img[src*=evil], a[href^=javascript], [style*=evil]').count(), 0, 'elements from markup');
  }

  page.on('request', (request) => request.url().includes('evil') && requested.push(request.url()));
  await expectText(page.getByRole('navigation'));
  await entry(page, facts.markup).click();
  await expectText(page.getByRole('dialog').locator('dl'));
  await press(page, 'Edit');
  await page.getByRole('list', { name: 'Availability' }).getByText(facts.markup).waitFor();
  await press(page, 'Cancel');
  for (const view of ['month', 'agenda']) {
    await visit(page, `calendar/${view}.2040-07-08`);
    await expectText(page.getByRole('main'));
  }
  await visit(page, 'contacts');
  await page.getByRole('main').getByRole('link', { name: facts.markup }).click();
  await expectText(page.locator('.contact dl'));
  same(`${requested}${await page.evaluate(() => window.ran ?? '')}`, '', 'what was loaded or run');
});
