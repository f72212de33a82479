/* An administrator adds a user, who logs in and changes their mail settings. Names that look like HTML or scripts stay text. */
import { createHmac } from 'node:crypto';

import { arrived, browse, fill, login, open, same, submit } from './browser.mjs';

const EVIL = '<img src=x onerror=alert(1)>"\'&amp;';
const CLEO = 'cleo@example.org';

async function addPerson(page) {
  await open(page, 'users');
  await submit(page, 'Add with a password', { 'Email address': CLEO }, 'Add');
  await page.getByRole('link', { name: CLEO }).waitFor();
  return page.locator('.secret code').first().textContent();
}

async function suspendAndResume(page) {
  await open(page, 'users', CLEO);
  await page.getByRole('button', { name: 'Suspend this user' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Suspend this user' }).click();
  await page.getByRole('button', { name: 'Lift the suspension' }).click();
  await page.getByRole('button', { name: 'Suspend this user' }).waitFor();
}

async function makeRoom(page) {
  const folders = `--json\n${EVIL}`;

  await open(page, 'settings', 'deleted');
  await fill(page, { 'Delete the oldest mail': { choose: 'On' }, 'Further folders': `${folders}\n\n` });
  await page.getByRole('button', { name: 'Apply' }).click();
  await page.getByText('Saved.').waitFor();
  await page.reload();
  same(await page.getByLabel('Further folders').inputValue(), folders, 'the folders that were read back');
}

async function makeAppPassword(page) {
  await open(page, 'settings', 'clients');
  await page.getByLabel('Device or client').fill(EVIL);
  await page.getByRole('button', { name: 'Create password' }).click();
  await page.getByRole('heading', { name: `Password for ${EVIL}` }).waitFor();
  await page.getByRole('listitem').getByText(EVIL, { exact: true }).waitFor();
  same(await page.locator('main img').count(), 0, 'pictures in the page');
}

async function setVacation(page) {
  await open(page, 'settings', 'forwarding');
  await page.getByLabel('Message', { exact: true }).fill(`I am "away".\n${EVIL}\\`);
  await page.getByRole('button', { name: 'Turn on' }).click();
  await page.getByRole('button', { name: 'Turn off' }).click();
  await page.getByRole('button', { name: 'Turn on' }).waitFor();
  await page.reload();
  same(
    await page.getByLabel('Message', { exact: true }).inputValue(),
    `I am "away".\n${EVIL}\\`,
    'the reply that was read back',
  );
}

async function logOutOfMail(page) {
  await page.getByRole('button', { name: CLEO }).click();
  await page.getByRole('menuitem', { name: 'Log out' }).click();
}

/* Returns the TOTP code for a number of time steps from now (RFC 6238). */
function codeOf(secret, steps = 0) {
  const bits = [...secret]
    .map((letter) => 'ABCDEFGHIJKLMNOPQRSTUVWXYZ234567'.indexOf(letter).toString(2).padStart(5, '0'))
    .join('');
  const counter = Buffer.alloc(8);

  counter.writeBigUInt64BE(BigInt(Math.floor(Date.now() / 30_000) + steps));
  const mac = createHmac('sha1', Buffer.from(bits.match(/.{8}/g).map((octet) => parseInt(octet, 2))))
    .update(counter)
    .digest();
  return String((mac.readUInt32BE(mac[19] & 15) & 0x7fffffff) % 1_000_000).padStart(6, '0');
}

async function changePassword(page, password) {
  await open(page, 'settings', 'password');
  await page.getByLabel('New password').fill(password);
  await page.getByLabel('Repeat password').fill(password);
  await page.getByRole('button', { name: 'Change password' }).click();
  await page.getByText('Password changed.').waitFor();
}

/* Enables two-factor authentication on the same page, and logs in with it. */
async function useSecondFactor(page, password) {
  await page.getByRole('button', { name: 'Turn on' }).click();
  await page.getByRole('img', { name: 'QR code' }).waitFor();
  const secret = await page.locator('.secret code').textContent();
  await page.getByLabel('Code from the app').fill(codeOf(secret));
  await page.getByRole('button', { name: 'Turn on' }).click();
  await page.getByRole('button', { name: 'Turn off' }).waitFor();
  await logOutOfMail(page);
  await arrived(page, 'Log in');
  await page.getByLabel('Email address').fill(CLEO);
  await page.getByLabel('Password').fill(password);
  await page.getByRole('button', { name: 'Log in' }).click();
  await page.getByLabel('Code').fill(codeOf(secret, 1)); // each code works once
  await page.getByRole('button', { name: 'Log in' }).click();
  await page.getByRole('navigation', { name: 'Settings' }).waitFor();
}

await browse(async (page) => {
  page.on('dialog', () => {
    throw new Error('a script of a name ran');
  });
  await login(page);
  const password = await addPerson(page);
  await suspendAndResume(page);
  await page.getByRole('button', { name: 'Log out', exact: true }).click();

  await login(page, CLEO, password);
  await page.waitForURL('**/mail/#settings/general'); // the console is for administrators
  await makeRoom(page);
  await makeAppPassword(page);
  await setVacation(page);
  await changePassword(page, 'Zwölf Boxkämpfer');
  await useSecondFactor(page, 'Zwölf Boxkämpfer');
});
