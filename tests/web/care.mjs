/* An administrator's tasks, page by page; each page shows the result. */
import { arrived, browse, facts, login, open, same, submit } from './browser.mjs';

const item = (page, text) => page.getByRole('row').filter({ hasText: text });

async function careForAddresses(page) {
  await open(page, 'aliases');
  await submit(page, 'Add an alias', { Address: 'info@example.org', Recipients: `${facts.user}\n${facts.other}` }, 'Add');
  await item(page, 'info@example.org').getByText(facts.user).waitFor();
  await item(page, 'info@example.org').getByText(facts.other).waitFor();
  await page.getByRole('button', { name: 'Remove: info@example.org' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Cancel' }).click();
  same(await item(page, 'info@example.org').count(), 1, 'addresses after "no"');
  await page.getByRole('button', { name: 'Remove: info@example.org' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Remove' }).click();
  await item(page, 'info@example.org').waitFor({ state: 'detached' });
}

async function careForDomains(page) {
  await open(page, 'domains');
  await submit(page, 'Add a domain', { Domain: 'example.com' }, 'Add');
  await page.getByRole('heading', { name: 'example.com' }).waitFor();
  await page.getByRole('button', { name: 'Recommended' }).click();
  await page.getByText('lets receivers verify the signatures on your mail').waitFor();
}

async function careForBans(page) {
  await open(page, 'blocked');
  await submit(page, 'Block an IP address', { 'IP address or network': 'no address' }, 'Block');
  await page.getByRole('alert').waitFor();
  await submit(page, 'Block an IP address', { 'IP address or network': '192.0.2.7' }, 'Block');
  await page.getByRole('button', { name: 'Unblock: 192.0.2.7' }).click();
  await item(page, '192.0.2.7').waitFor({ state: 'detached' });
}

async function careForBackups(page) {
  await open(page, 'backups');
  await submit(page, 'Backup target', { 'Directory on another disk': facts.backups }, 'Set target');
  await page.getByText('AGE-SECRET-KEY-').waitFor();
  await page.getByRole('button', { name: 'Back up now' }).click();
  await page.getByText('Last backup:').waitFor();
}

async function renameThereAndBack(page) {
  await open(page, 'users', facts.other);
  for (const address of [`renamed.${facts.other}`, facts.other]) {
    await page.getByRole('button', { name: 'Rename…' }).click();
    await page.getByLabel('New address').fill(address.toUpperCase());
    await page.getByRole('dialog').getByRole('button', { name: 'Rename' }).click();
    await page.getByRole('heading', { name: address, exact: true }).waitFor();
  }
  await page.getByRole('link', { name: `renamed.${facts.other}` }).waitFor();
}

async function careForPeople(page) {
  await open(page, 'users', facts.other);
  await submit(page, 'Storage', { 'Mail quota': '5G' }, 'Save');
  await page.getByRole('status').getByText('Saved.').waitFor();
  await page.getByText('of 5 GiB').waitFor();
  await open(page, 'users', facts.other, 'security');
  await page.getByRole('button', { name: 'Create a login link' }).click();
  const link = await page.getByText(/#link=/).textContent();
  await page.getByRole('button', { name: 'Log out', exact: true }).click();
  await page.getByRole('heading', { name: 'Log in' }).waitFor();
  await page.goto('about:blank');
  await page.goto(link);
  await page.getByRole('main').getByText('You logged in with a one-time link. Choose a password now').waitFor();
  await page.getByRole('button', { name: facts.other }).waitFor();
  same(new URL(page.url()).hash, '#settings/password', 'what is left of the link in the address');
  const proceed = page.getByRole('button', { name: `Continue as ${facts.other}` });

  await page.goto(link);
  await page.getByText('you need no new link').waitFor();
  await proceed.click();
  await arrived(page, 'Password and two-factor');
  await submit(
    page,
    'Your password',
    { 'New password': 'my first password', 'Repeat password': 'my first password' },
    'Set password',
  );
  await page.getByText('Your password is set.').waitFor();
  await page.goto(link);
  await proceed.waitFor();
  await page.getByText('ask your administrator for a new link').waitFor();
  same(await page.getByText('you need no new link').count(), 0, 'requests to choose a password');
  await proceed.click();
  await page.waitForURL(/#settings/);
}

await browse(async (page) => {
  await login(page);
  await careForAddresses(page);
  await careForDomains(page);
  await careForBans(page);
  await careForBackups(page);
  await renameThereAndBack(page);
  await careForPeople(page);
});
