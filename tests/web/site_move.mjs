/* An administrator starts a move, cancels it, starts it again, and skips a step that waits. */
import { browse, check, facts, fill, login, open, please } from './browser.mjs';

const press = (where, name) => where.getByRole('button', { name, exact: true }).click();

await browse(async (page) => {
  const dialog = page.getByRole('dialog');
  const current = page.locator('[aria-current=step]');

  async function start() {
    await page.getByText('More options').click();
    await fill(page, { 'Address of this node': facts.address });
    await press(page, 'Start the move');
    return (await current.getByText('posthorn setup --join').innerText()).split(' ').pop();
  }

  await login(page);
  await open(page, 'move');
  await start();
  await press(page, 'Cancel the move…');
  await press(dialog, 'Cancel the move');
  await please(`join with ${await start()}`);

  await current.getByText('The route local leads to a relay on the old host.').waitFor();
  await check(page, 'a move that waits');
  await press(current, 'Skip this step…');
  await press(dialog, 'Skip');
  await page.getByText('This server has left the cluster.').waitFor();

  await page.goto(facts.successor);
  await login(page);
  await open(page, 'move');
  await page.getByText('The site has moved to south.example.org').waitFor();
});
