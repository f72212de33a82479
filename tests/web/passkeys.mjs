/* A user adds passkeys to Chromium's virtual authenticator, and logs in with them; an administrator removes one. */
import { addAuthenticator, browse, check, facts, fill, login, open, please, same } from './browser.mjs';

async function logOut(page) {
  await page.getByRole('button', { name: facts.user }).click();
  await page.getByRole('menuitem', { name: 'Log out' }).click();
}

async function add(page, name) {
  await fill(page, { 'Name of the passkey': name });
  await page.getByRole('button', { name: 'Add a passkey' }).click();
}

async function usePasskey(page) {
  await page.getByRole('button', { name: 'Use a passkey' }).click();
  await page.getByRole('navigation').first().waitFor();
}

/* Makes the next registrations offer only this COSE algorithm. */
function offerOnly(page, alg) {
  return page.route('**/api/passkey/prepare', async (route) => {
    await page.evaluate((only) => {
      const create = CredentialsContainer.prototype.create.bind(navigator.credentials);

      navigator.credentials.create = ({ publicKey }) =>
        create({
          publicKey: { ...publicKey, pubKeyCredParams: publicKey.pubKeyCredParams.filter((each) => each.alg === only) },
        });
    }, alg);
    await route.continue();
  });
}

async function useEachAlgorithm(page) {
  let device;

  for (const [name, alg] of Object.entries({ RS256: -257, EdDSA: -8, ES256: -7 })) {
    await device?.remove();
    device = await addAuthenticator(page);
    await offerOnly(page, alg);
    await open(page, 'settings', 'password');
    await add(page, name);
    await page.getByRole('listitem').filter({ hasText: name }).getByText('Not used yet').waitFor();
    await logOut(page);
    await usePasskey(page);
    await page.getByRole('listitem').filter({ hasText: name }).getByText('Last used').waitFor();
  }
  await add(page, 'twice');
  await page.getByText('This device already has a passkey').waitFor();
  await check(page, 'the settings');
  return device;
}

/* A security key without a PIN, which also stores no credential. */
async function useAsSecondFactor(page) {
  const key = await addAuthenticator(page, { transport: 'usb', hasUserVerification: false, hasResidentKey: false });

  await add(page, 'Security key');
  await page.getByText('second factor only').waitFor();
  await page.getByRole('button', { name: 'Require a passkey' }).click();
  await page.getByRole('button', { name: 'Turn off' }).waitFor();
  await logOut(page);
  await check(page, 'the login page');
  await login(page);
  return key;
}

async function removeInConsole(page) {
  await page.goto(new URL('/admin/', facts.url).href);
  await page.getByRole('navigation').first().waitFor();
  await open(page, 'users', facts.user, 'security');
  await page.getByRole('button', { name: 'Remove: Security key' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Remove' }).click();
  await page.getByText('“Security key” can no longer log in.').waitFor();
  same(await page.getByRole('list', { name: 'Passkeys' }).getByRole('listitem').count(), 3, 'passkeys');
  await check(page, 'the page of the user');
  await page.getByRole('button', { name: 'Turn off…' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Turn off' }).click();
  await page.getByText('Two-factor authentication is off.').waitFor();
}

await browse(
  async (page) => {
    await login(page);
    const device = await useEachAlgorithm(page);

    await please('settle');
    await page.goto(facts.south);
    await usePasskey(page);
    await device.remove();

    await page.goto(`${facts.url}#settings/password`);
    await open(page, 'settings', 'password');
    await useAsSecondFactor(page);
    await removeInConsole(page);
  },
  { trustsAll: true },
);
