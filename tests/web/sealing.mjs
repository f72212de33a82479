/* A user seals the mailbox, uses it, forgets the password, recovers the mail, and stops sealing. */
import { readFileSync } from 'node:fs';

import { addAuthenticator, browse, check, facts, fill, login, open, please, same } from './browser.mjs';
import { answer, choose, folder, row } from './mail.mjs';

const SECOND = 'Zwölf Boxkämpfer jagen';
const THIRD = 'quer über den Sylter Deich';

const press = (page, name) => page.getByRole('button', { name, exact: true }).click();

async function readMail(page) {
  await folder(page, 'Inbox').click();
  await row(page, 'from before').click();
  await page.getByRole('heading', { name: 'from before' }).waitFor();
}

async function seal(page) {
  await open(page, 'settings', 'sealing');
  await fill(page, { 'Current password': 'not mine' });
  await press(page, 'Create a recovery key');
  await page.getByText('This is not the password').waitFor();
  await fill(page, { 'Current password': facts.password });
  await press(page, 'Create a recovery key');
  const key = await page.locator('.secret code').textContent();
  const [file] = await Promise.all([page.waitForEvent('download'), page.getByRole('link', { name: 'Download the' }).click()]);

  same(readFileSync(await file.path(), 'utf8').trim(), key, 'the downloaded key');
  await check(page, 'the recovery key');
  await press(page, 'I have saved it');
  same(await page.getByText(key).count(), 0, 'keys on the page');
  await fill(page, { 'Enter the key from your copy': key.slice(0, -1) });
  await press(page, 'Seal my mailbox');
  await page.getByText('This is not your recovery key').waitFor();
  await please('expect unsealed');
  await fill(page, { 'Enter the key from your copy': ` ${key.toLowerCase().replace(/.{8}/g, '$& ')}` });
  await press(page, 'Seal my mailbox');
  await page.getByText('must be created again: old phone').waitFor();
  await page.getByText('All mail is encrypted.').waitFor();
  await check(page, 'the sealed mailbox');
}

async function useSealed(page) {
  await readMail(page);
  await folder(page, 'Inbox').hover();
  await choose(page, 'Options for Inbox', 'Share…');
  await page.getByRole('dialog').getByText('Your mailbox is sealed').waitFor();
  await answer(page, 'Done');

  await open(page, 'settings', 'sealing');
  await press(page, 'Use a new key…');
  await answer(page, 'Use a new key');
  await page.getByText('New mail is sealed with a new key.').waitFor();

  await open(page, 'settings', 'clients');
  await fill(page, { 'Device or client': 'new phone' });
  await press(page, 'Create password');
  await please(`read by imap with ${await page.locator('.secret code').textContent()}`);

  await open(page, 'settings', 'password');
  await fill(page, { 'New password': 'short', 'Repeat password': 'short' });
  await press(page, 'Change password');
  await page.getByText('at least 8 characters').waitFor();
  await fill(page, { 'New password': SECOND, 'Repeat password': SECOND });
  await press(page, 'Change password');
  await page.getByText('Password changed.').waitFor();
}

async function replaceRecoveryKey(page) {
  await open(page, 'settings', 'sealing');
  await fill(page, { 'Current password': SECOND });
  await press(page, 'Create a recovery key');
  const key = await page.locator('.secret code').textContent();

  await press(page, 'I have saved it');
  await fill(page, { 'Enter the key from your copy': key });
  await press(page, 'Replace the recovery key');
  await page.getByText('The earlier recovery key opens no new mail.').waitFor();
  await open(page, 'settings', 'password');
  return key;
}

async function logInWithPasskey(page) {
  await addAuthenticator(page);
  await fill(page, { 'Name of the passkey': 'phone' });
  await press(page, 'Add a passkey');
  await page.getByText('Passkey added.').waitFor();
  await choose(page, 'Account menu', 'Log out');
  await press(page, 'Use a passkey');
  await page.getByText('a passkey cannot open it').waitFor();
  same(await page.getByLabel('Email address').inputValue(), facts.user, 'the address');
  await check(page, 'the login page');
  await fill(page, { Password: SECOND });
  await press(page, 'Log in');
  await readMail(page);
}

async function recover(page, key) {
  await choose(page, 'Account menu', 'Log out');
  await page.getByLabel('Email address').waitFor();
  await please('make a link');
  await page.goto(readFileSync(facts.linkFile, 'utf8'));
  await page.getByText('a login link does not open it').waitFor();
  await check(page, 'the recovery');
  await fill(page, { 'Recovery key or earlier password': `${key} `, 'Password from now on': THIRD, 'Repeat password': THIRD });
  await press(page, 'Recover');
  await page.getByRole('button', { name: 'Change password' }).waitFor();
  await readMail(page);
}

async function unseal(page) {
  await open(page, 'settings', 'sealing');
  await fill(page, { 'Password or recovery key': THIRD });
  await press(page, 'Decrypt my mail');
  await page.getByText('Not sealed').waitFor();
  await page.getByRole('progressbar').waitFor({ state: 'detached' });
  await please('expect unsealed');
  await readMail(page);
}

await browse(
  async (page) => {
    await login(page);
    await seal(page);
    await useSealed(page);
    const key = await replaceRecoveryKey(page);

    await logInWithPasskey(page);
    await recover(page, key);
    await unseal(page);
  },
  { trustsAll: true },
);
