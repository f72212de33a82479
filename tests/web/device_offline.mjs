/* Mail is kept only on request.  It then opens without a network after a reload, until the session ends. */
import { browse, check, login, open, please, SOON_MS, same } from './browser.mjs';
import { choose, folder, row, shown, status } from './mail.mjs';

const databases = (page) =>
  page.evaluate(async () => (await indexedDB.databases()).filter(({ name }) => name === 'posthorn-mail').length);

async function waitForDatabases(page, wanted) {
  const end = Date.now() + SOON_MS;

  while ((await databases(page)) !== wanted) {
    if (Date.now() > end) throw new Error(`the number of databases is still not ${wanted}`);
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
}

async function keepMail(page, count) {
  await open(page, 'settings', 'device');
  await page.getByLabel('Keep mail on this device').check();
  await status(page, `${count} available offline`);
}

await browse(
  async (page, context) => {
    await login(page);
    await row(page, 'never opened').waitFor();
    same(await databases(page), 0, 'databases without permission');
    const manifest = await (await context.newCDPSession(page)).send('Page.getAppManifest');
    same(JSON.stringify([manifest.errors, JSON.parse(manifest.data).display]), '[[],"standalone"]', 'the manifest');

    await keepMail(page, '2 messages are');
    await check(page, 'the device settings');
    await please('delete');
    await status(page, '1 message is available offline');
    await folder(page, 'Archive').click();
    await row(page, 'with a picture').click();
    await shown(page).locator('img[src^="blob:"]').waitFor();
    await open(page, 'settings', 'device');
    await status(page, '2 messages are available offline');

    await please('stop');
    await context.setOffline(true);
    await page.evaluate(() => history.replaceState(null, '', location.pathname));
    await page.reload();
    await page.getByRole('alert').filter({ hasText: 'This device is offline.' }).waitFor();
    await row(page, 'never opened').click();
    await page.getByRole('article').getByText('Fetched ahead.').waitFor();
    same(await row(page, 'deleted elsewhere').count(), 0, 'rows of deleted mail');
    same(await page.getByRole('alert').count(), 1, 'alerts while reading');
    await check(page, 'offline');
    await page.getByRole('button', { name: 'Delete', exact: true }).first().click();
    await page.getByRole('alert').filter({ hasText: 'Try again when it is connected.' }).waitFor();
    await page.getByRole('button', { name: 'Dismiss' }).click();
    await row(page, 'never opened').waitFor();
    await folder(page, 'Archive').click();
    await row(page, 'with a picture').click();
    await shown(page).locator('img[src^="blob:"]').waitFor();
    await row(page, 'only listed').click();
    await page.getByRole('main').getByText('Try again when it is connected.').waitFor();

    await please('start');
    await please('end');
    await context.setOffline(false);
    await page.getByLabel('Email address').waitFor();
    await waitForDatabases(page, 0);

    // The permission outlasts the session, but not a logout.
    await login(page);
    await open(page, 'settings', 'device');
    await waitForDatabases(page, 1);
    await choose(page, 'Account menu', 'Log out');
    await page.getByLabel('Email address').waitFor();
    await waitForDatabases(page, 0);
    same(await page.evaluate(() => Object.keys(localStorage).filter((key) => /allows|saved/.test(key)).length), 0, 'keys left');
  },
  { serviceWorkers: 'allow' },
);
