/* A list of several pages and days: its geometry, selection, filing, new mail, and emptying the trash. */
import { browse, check, facts, login, please, same } from './browser.mjs';
import { answer, choose, folder, row, status, stored } from './mail.mjs';

const boxOf = async (page, subject) => JSON.stringify(await row(page, subject).boundingBox());
const heightOf = async (page, subject) => (await row(page, subject).boundingBox()).height;

/* The first rows must come with the first answer: the node answers no other query until they are shown. */
async function loginWithOneRequest(page) {
  let release;
  let queries = 0;
  const shown = new Promise((resolve) => {
    release = resolve;
  });

  await page.route('**/jmap/api*', async (route) => {
    if (/"(Mailbox\/get|Email\/|Thread\/)/.test(route.request().postData()) && queries++ > 0) await shown;
    await route.fallback();
  });
  await login(page);
  await row(page, 'number 000').waitFor();
  await folder(page, 'Inbox').filter({ hasText: '200 unread' }).waitFor();
  release();
}

facts.url = new URL('/mail/', facts.url).href;
await browse(
  async (page) => {
    await loginWithOneRequest(page);
    await page.getByText(/Monday,? 30 March 2020/).waitFor();
    same(await heightOf(page, 'number 000'), 56, 'the height of a row');

    // Neither a selection nor an open conversation moves the list.
    const before = await boxOf(page, 'number 002');
    await row(page, 'number 002').getByTitle('Select').click();
    await status(page, '1 selected');
    same(await boxOf(page, 'number 002'), before, 'a selected row');
    await check(page, 'a selection');
    await row(page, 'number 000').click();
    await page.getByRole('heading', { name: 'number 000' }).waitFor();
    same(await boxOf(page, 'number 002'), before, 'a row beside a conversation');

    // The next conversation opens.
    await page.getByRole('button', { name: 'Archive', exact: true }).click();
    await page.getByRole('heading', { name: 'number 001' }).waitFor();
    await page.keyboard.press('e');
    await page.getByRole('heading', { name: 'number 002' }).waitFor();
    await page.getByRole('button', { name: 'Delete', exact: true }).click();
    await page.getByRole('heading', { name: 'number 003' }).waitFor();
    await page.keyboard.press('Escape');
    await page.locator('#list:focus').waitFor();
    await row(page, 'number 003').hover();
    await row(page, 'number 003').getByTitle('Archive').click();
    await folder(page, 'Inbox').filter({ hasText: '196 unread' }).waitFor();

    // The end of the list stays in view while its headings appear.
    await page.keyboard.press('End');
    await page.getByText(/Thursday,? 12 March 2020/).waitFor();
    await page.waitForFunction(() => {
      const last = document.querySelector('[aria-posinset="196"]');
      return last && Math.abs(last.getBoundingClientRect().bottom - innerHeight) <= 1;
    });
    same((await page.getByRole('option').count()) < 40, true, 'only visible rows are rendered');
    await page.keyboard.press('Control+a');
    await status(page, '196 selected');
    await page.keyboard.press('Escape');
    await page.keyboard.press('Home');

    await please('deliver');
    await row(page, 'just arrived').waitFor();
    await page
      .getByText('Today', { exact: true })
      .or(page.getByText('Yesterday', { exact: true }))
      .waitFor();

    await stored(page, 'Preferences/set', () => choose(page, 'Account menu', 'Compact list'));
    await page.reload();
    await page.locator('.compact').getByText('just arrived').waitFor();
    same(await heightOf(page, 'just arrived'), 36, 'the height of a compact row');

    await folder(page, 'Trash').click();
    await page.getByRole('button', { name: 'Empty Trash' }).click();
    await page.getByText('512 messages will be deleted permanently.').waitFor();
    await answer(page, 'Delete');
    await status(page, 'Trash was emptied.');
    await page.getByText('This folder is empty.').waitFor();
  },
  { viewport: { width: 1440, height: 900 }, timezoneId: 'UTC' },
);
