/* From the link that `posthorn setup` prints to a second node, which then goes away again. */
import { browse, open, please, submit } from './browser.mjs';

await browse(async (page) => {
  await page.getByRole('navigation').first().waitFor();
  await open(page, 'nodes');
  await submit(page, 'Add a node', {}, 'Create a join token');
  const command = await page.getByText(/^posthorn setup --join posthorn-[A-Za-z0-9_-]{20,}$/).innerText();
  await please(`join with ${command.split(' ').at(-1)}`);
  await page.getByRole('row', { name: /south.*connected/ }).waitFor();
  await please('stop south');
  await page.getByRole('row', { name: /south.*offline/ }).waitFor();
});
