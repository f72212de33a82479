/* An administrator follows the link of `setup --recover`, sees a laptop return, and finishes the recovery. */
import { arrived, browse, check, open, please } from './browser.mjs';

await browse(async (page) => {
  const laptops = page.getByRole('listitem').filter({ hasText: 'Let the laptops return' });

  await arrived(page, 'Finish the recovery');
  await laptops.getByText('laptop.example.org has not returned yet').waitFor();
  await page.getByRole('region', { name: 'Differences from the lost server' }).getByText('in: undo').waitFor();
  await check(page, 'a recovery with open steps');

  await open(page, 'overview');
  await page.getByRole('link', { name: 'Finish the recovery' }).click();
  await please('start laptop');
  await laptops.getByRole('heading', { name: /done$/ }).waitFor();

  await page.getByRole('button', { name: 'Finish' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Finish' }).click();
  await arrived(page, 'Overview');
});
