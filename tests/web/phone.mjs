/* On a phone: slim bars, swipes, the drawer and the search. */
import { check, same } from './browser.mjs';
import { browseMail, folder, row, status, stored } from './mail.mjs';

const PHONE = { width: 390, height: 844 };

await browseMail(
  async (page, context) => {
    const devtools = await context.newCDPSession(page);

    async function swipe(subject, distance) {
      const { y, height } = await row(page, subject).boundingBox();
      const touch = (type, x) =>
        devtools.send('Input.dispatchTouchEvent', { type, touchPoints: x ? [{ x, y: y + height / 2 }] : [] });

      await touch('touchStart', PHONE.width / 2);
      for (const part of [0.5, 1]) await touch('touchMove', PHONE.width / 2 + part * distance);
      await touch('touchEnd');
    }

    await row(page, 'found').waitFor();
    for (const height of [600, PHONE.height]) {
      await page.setViewportSize({ ...PHONE, height });
      await page.waitForFunction((height) => innerHeight === height, height);
      const list = await page.getByRole('listbox').boundingBox();
      same(list.height >= 0.9 * height && list.height < height, true, `${list.height} px of ${height} for the list`);
    }

    await swipe('nudged', 40);
    await stored(page, 'Email/set', () => swipe('archived', 150));
    await status(page, '1 conversation moved to Archive.');
    await row(page, 'archived').waitFor({ state: 'detached' });
    await stored(page, 'Email/set', () => swipe('deleted', -150));
    await status(page, '1 conversation moved to Trash.');

    await page.getByRole('button', { name: 'Search', exact: true }).click();
    await page.locator('#search:focus').fill('found');
    await row(page, 'nudged').waitFor({ state: 'detached' });
    await row(page, 'found').locator('mark').waitFor();
    await check(page, 'a search');
    await row(page, 'found').click();
    await page.getByRole('heading', { name: 'found' }).waitFor();
    await page.getByRole('button', { name: 'More actions' }).first().click();
    await page.getByRole('menuitem', { name: 'Move to…' }).waitFor();
    await page.keyboard.press('Escape');
    await page.getByRole('button', { name: 'Reply', exact: true }).click();
    await page.locator('.composer').waitFor();
    const conversation = page.url();
    await page.evaluate(() => history.back());
    await page.locator('.composer').waitFor({ state: 'detached' });
    await page.waitForFunction((url) => location.href === url, conversation);
    await page.getByRole('button', { name: 'Back' }).click();
    await page.getByRole('button', { name: 'Close the search' }).click();

    await page.getByRole('button', { name: 'Folders', exact: true }).click();
    await page.locator('main[inert]').waitFor();
    await folder(page, 'Archive').click();
    await row(page, 'archived').waitFor();
    await folder(page, 'Archive').waitFor({ state: 'hidden' });
  },
  { viewport: PHONE, hasTouch: true, isMobile: true },
);
