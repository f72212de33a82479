/* Web mail passes axe and fits the screen: light and dark, desktop and phone. */
import { check } from './browser.mjs';
import { browseMail, row, shown } from './mail.mjs';

const PHONE = { width: 360, height: 740 };
const DESK = { width: 1280, height: 850 };

await browseMail(async (page) => {
  async function look(name) {
    for (const [size, colorScheme] of [
      [DESK, 'light'],
      [PHONE, 'dark'],
    ]) {
      await page.setViewportSize(size);
      await page.emulateMedia({ colorScheme });
      await check(page, `${name}, ${colorScheme}`);
    }
  }

  await row(page, 'plain').waitFor();
  await look('the list');
  await row(page, 'coloured').click(); // on a phone
  await shown(page).getByText('Hello').waitFor();
  await look('a conversation');
  await page.getByRole('button', { name: 'Back' }).click();
  await row(page, 'plain').waitFor();
  await page.getByRole('button', { name: 'Folders', exact: true }).click();
  await look('folders');
  await page.keyboard.press('?');
  await look('keys');
  await page.keyboard.press('Escape');
  await page.keyboard.press('g');
  await look('a choice of folders');
});
