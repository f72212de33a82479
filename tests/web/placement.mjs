/* An administrator moves a user, rebalances a domain, then drains the node and lets it leave. */
import { browse, check, facts, login, open } from './browser.mjs';

const press = (where, name) => where.getByRole('button', { name, exact: true }).click();

await browse(async (page) => {
  const section = page.getByRole('region', { name: 'Placement' });
  const dialog = page.getByRole('dialog');

  await login(page);
  await open(page, 'users', facts.other, 'storage');
  await section.getByLabel('north.example.org').uncheck();
  await press(section, 'Move to the selected servers');
  await section.getByText('Held by south.example.org.').waitFor();

  await open(page, 'domains', 'example.org', 'settings');
  await section.getByLabel('Servers per user').selectOption('1');
  await press(section, 'Save');
  await page.getByText('Saved.').waitFor();

  await open(page, 'nodes');
  await press(page, 'Remove…: south.example.org');
  await dialog.getByText('It is the only server that holds 1 user').waitFor();
  await press(dialog, 'Cancel');
  await press(section, 'Rebalance…');
  await dialog.getByText(`${facts.user} → north.example.org`).waitFor();
  await press(dialog, 'Rebalance');

  await press(section, 'Drain…: north.example.org');
  await press(dialog, 'Drain');
  await section.getByText('Ready to leave').waitFor();
  await check(page, 'a drained node');
  await press(section, 'Leave the cluster…');
  await Promise.all([
    page.waitForResponse((response) => response.request().postData()?.includes('"leave","--yes"')),
    press(dialog, 'Leave the cluster'),
  ]);
});
