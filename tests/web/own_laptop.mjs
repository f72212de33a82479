/* A user sets up laptops from their settings, once the administrator allows it. */
import { check, open, please, same } from './browser.mjs';
import { browseMail } from './mail.mjs';

await browseMail(async (page) => {
  const button = page.getByRole('button', { name: 'Set up a laptop' });
  const command = page.locator('.secret code');

  async function ask() {
    await page.reload();
    await button.click();
  }

  await open(page, 'settings', 'clients');
  same(await button.count(), 0, 'buttons before the permission');
  await please('allow');
  for (let n = 0; n < 3; n++) {
    await ask();
    await please(`join with ${(await command.textContent()).split(' ').at(-1)}`);
  }
  await check(page, 'a laptop’s command');
  await ask();
  await page.getByText('has 3 laptops already').waitFor();
});
