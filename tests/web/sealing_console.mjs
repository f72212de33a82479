/* An administrator makes sealing the default, adds a user, and resets that user's password with and without the recovery key. */
import { browse, check, facts, login, open, please, same, submit } from './browser.mjs';

async function addSealedUser(page) {
  await open(page, 'domains', 'example.org', 'settings');
  await submit(page, 'Sealed mailboxes', { 'Seal the mailboxes of new users': true }, 'Save');
  await page.getByText('Saved.').waitFor();
  await check(page, 'the domain');

  await open(page, 'users');
  await submit(page, 'Add with a password', { 'Email address': facts.other }, 'Add');
  await page.getByRole('row', { name: facts.other }).getByText('sealed').waitFor();
  await check(page, 'the new user');
  return page.locator('.secret code').allTextContents();
}

await browse(async (page) => {
  await login(page);
  const [password, key] = await addSealedUser(page);

  await please('deliver');
  await please(`read inbox with ${password}`);
  for (const [tab, count] of Object.entries({ access: 2, storage: 1, security: 1 })) {
    await open(page, 'users', facts.other, tab);
    same(await page.getByText('This mailbox is sealed, so').count(), count, `explanations in ${tab}`);
  }
  await page.getByText('All mail is encrypted.').waitFor();
  await check(page, 'the sealed user');

  await submit(page, 'Set a new password', { 'Recovery key or earlier password': key }, 'Change password');
  await please(`read inbox with ${await page.locator('.secret code').textContent()}`);

  await submit(page, 'Set a new password', { 'New password': 'a fresh start at last' }, 'Change password');
  await page.getByRole('dialog').getByRole('button', { name: 'Start again' }).click();
  await page.getByText('Older mail waits in the folder').waitFor();
  same((await page.locator('.recovery-key code').textContent()) === key, false, 'the recovery key is the old one');
});
