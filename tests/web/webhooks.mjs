/* An administrator adds a webhook, tests it, changes its events and its secret, and removes it. */
import { browse, check, facts, login, open, same } from './browser.mjs';

await browse(async (page) => {
  const dialog = page.getByRole('dialog');
  const press = (name, within = page) => within.getByRole('button', { name }).click();
  const secret = () => dialog.getByText(/^whsec_/).textContent();

  await login(page);
  await open(page, 'webhooks');
  await press('Add a webhook for events…');
  await page.getByLabel('URL').fill(facts.hook);
  await press(/^Add$/);
  const first = await secret();

  await check(page, 'the secret');
  await press('Close', dialog);
  await press(/^Send test/);
  await page.getByText('failing', { exact: true }).waitFor();
  await check(page, 'a failing webhook');
  await press(/^Events/);
  await dialog.getByLabel('Mail was delivered').check();
  await press('Save', dialog);
  await page.getByText('Mail was delivered · Mail has bounced').waitFor();
  await press(/^Replace secret/);
  await press('Replace secret', dialog);
  same((await secret()) === first, false, 'the secret has stayed');
  await press('Close', dialog);
  await press(/^Remove/);
  await press('Remove', dialog);
  await page.getByText('No webhooks yet.').waitFor();
});
