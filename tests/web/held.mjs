/* The console's buttons do what they say: a retry of everything releases nothing, and an allow rule names what it does not lift. */
import { browse, check, login, open } from './browser.mjs';

const click = (parent, name) => parent.getByRole('button', { name, exact: true }).click();

await browse(async (page) => {
  await login(page);
  await open(page, 'queue');
  await click(page, 'Retry all now');
  await page.getByText('Retrying all messages except held and scheduled ones.').waitFor();

  await open(page, 'trace');
  await click(page, 'Details: Offer');
  await click(page, 'Allow sender…');
  await click(page.getByRole('dialog'), 'Allow');
  const dialog = page.getByRole('dialog', { name: 'Mail from this sender is still kept out' });
  await dialog.getByText('A filter of bob@example.org drops it.').waitFor();
  await check(page, 'obstacles');
  await click(dialog, 'Close');
  await dialog.waitFor({ state: 'detached' });
});
