/* From the link that `posthorn setup` prints to a second node, which then goes away again. */
import { browse, open, please } from './browser.mjs';

await browse(async (page) => {
  await page.getByRole('navigation').waitFor();
  await open(page, 'nodes');
  await page.getByRole('button', { name: 'Create a join token' }).click();
  const token = await page
    .getByText(/^posthorn-[A-Za-z0-9_-]{20,}$/)
    .first()
    .innerText();
  await please(`join with ${token}`);
  await page.getByRole('row', { name: /south.*connected/ }).waitFor();
  await please('stop south');
  await page.getByRole('row', { name: /south.*offline/ }).waitFor();
});
