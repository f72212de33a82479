/* The console's tables are paged, searched and sorted by the node, on a desktop and on a phone. */
import { browse, check, checkHeight, facts, login, open, same } from './browser.mjs';

const firstRow = (page, text) => page.locator('tbody tr:first-child').filter({ hasText: text }).waitFor();
const sortBy = (page, label) => page.getByRole('columnheader').getByRole('button', { name: label }).click();

async function pageThroughUsers(page) {
  await open(page, 'users');
  await page.getByText('1–15 of 121').waitFor();
  same(await page.getByRole('rowheader').count(), 15, 'rows');
  await checkHeight(page, 'a full page of people');
  await page.getByRole('button', { name: 'Next page' }).click();
  await firstRow(page, 'user00014');
  await sortBy(page, 'Disk use');
  await firstRow(page, /user00077.*KiB/);
  await sortBy(page, 'Last login');
  await firstRow(page, facts.user);
  await page.getByRole('main').getByRole('searchbox').fill('USER0011');
  await page.getByText('1–10 of 10').waitFor();
  await page.getByRole('main').getByRole('searchbox').fill('--<b>');
  await page.getByText('Nothing matches “--<b>”.').waitFor();
}

async function recoverFromAnError(page) {
  await page.route('**/api/run', (route) => route.fulfill({ status: 500, json: { error: 'Out of order.' } }), { times: 1 });
  await page.getByRole('main').getByRole('searchbox').fill('user00003');
  await page.getByRole('alert').getByText('Out of order.').waitFor();
  await page.getByRole('button', { name: 'Try again' }).click();
  await firstRow(page, 'user00003');
}

/* The last row of the last page goes, so the page before it is shown. */
async function shortenTheQueue(page) {
  await open(page, 'queue');
  await sortBy(page, 'Recipients');
  await firstRow(page, 'to00@example.net');
  await firstRow(page, /scheduled for \d+ \w+ \d{4}/);
  await checkHeight(page, 'a full page of the queue');
  await page.getByRole('button', { name: 'Next page' }).click();
  await page.getByRole('button', { name: 'Drop…: letter 15' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Drop' }).click();
  await page.getByText('1–15 of 15').waitFor();
}

async function addAliasWithUrl(page) {
  await open(page, 'aliases');
  await page.getByRole('button', { name: 'Add an alias' }).click();
  await page.keyboard.type('orders@example.org');
  await page.getByRole('textbox', { name: 'Recipients' }).fill(`${facts.user};https://shop.example.net/in?tags=a,b`);
  await page.getByRole('button', { name: 'Add', exact: true }).click();
  await firstRow(page, 'Webhook: shop.example.net');
}

async function useAPhone(page) {
  await page.setViewportSize({ width: 360, height: 740 });
  await page.emulateMedia({ colorScheme: 'dark' });
  await check(page, 'aliases on a phone');
  await page.getByRole('button', { name: 'Menu' }).click();
  await page.locator('[aria-current]:focus').waitFor();
  await check(page, 'the drawer');
  await page.getByRole('link', { name: 'Mail flow' }).click();
  await page.getByRole('link', { name: 'Queue' }).click();
  await firstRow(page, 'letter');
  await check(page, 'the queue on a phone');
}

await browse(async (page) => {
  await login(page);
  await pageThroughUsers(page);
  await recoverFromAnError(page);
  await shortenTheQueue(page);
  await open(page, 'trace');
  await checkHeight(page, 'a full page of the trace');
  await addAliasWithUrl(page);
  await useAPhone(page);
});
