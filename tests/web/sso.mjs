/* A user logs in at the identity provider, which is another site: first with the wrong account, and at last with a code. */
import { readFileSync } from 'node:fs';

import { arrived, browse, check, facts, fill, please, same } from './browser.mjs';

async function logInAtProvider(page, user) {
  await page.getByPlaceholder('Enter any login').fill(user);
  await page.getByPlaceholder('and password').fill('any');
  await page.getByRole('button', { name: 'Sign-in' }).click();
}

async function signOn(page, user) {
  await page.getByRole('button', { name: 'Continue with Example ID' }).click();
  await logInAtProvider(page, user);
  await page.getByRole('heading', { name: 'Authorize' }).waitFor();
  await page.getByRole('button', { name: 'Continue', exact: true }).click();
}

async function addAppPassword(page) {
  await arrived(page, 'Mail clients');
  await fill(page, { 'Device or client': 'phone' });
  await page.getByRole('button', { name: 'Create password' }).click();
}

await browse(async (page) => {
  await signOn(page, 'nobody@example.org');
  await page.getByText('This account has no mailbox here').waitFor();
  await check(page, 'the login page');
  await signOn(page, facts.user);
  await page.getByRole('navigation').first().waitFor();
  same(page.url(), facts.url, 'the place');

  await please('wait a while');
  await addAppPassword(page);
  await page.getByRole('dialog').getByRole('button', { name: 'Confirm' }).click();
  await logInAtProvider(page, facts.user);
  await page.getByRole('navigation').first().waitFor();
  await addAppPassword(page);
  await page.getByText('Password for phone').waitFor();

  await page.getByRole('button', { name: facts.user }).click();
  await page.getByRole('menuitem', { name: 'Log out' }).click();
  await page.getByRole('link', { name: 'Log out at the identity provider too' }).click();
  await page.getByRole('button', { name: 'Yes, sign me out' }).click();
  await page.getByRole('heading', { name: 'Sign-out Success' }).waitFor();

  await please('enable codes');
  await page.goto(facts.console);
  await signOn(page, facts.user);
  await arrived(page, 'Confirm that it is you');
  await check(page, 'the second factor');
  await please('write code');
  await fill(page, { Code: readFileSync(facts.code, 'utf8') });
  await page.getByRole('button', { name: 'Log in' }).click();
  await arrived(page, 'People');
});
