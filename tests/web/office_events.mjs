/* People join, one is away and returns, and one leaves. */
import { browse, check, facts, fill, login, open, same } from './browser.mjs';

async function answer(page, opener, values, button) {
  const dialog = page.getByRole('dialog');

  if (opener) await page.getByRole('button', { name: opener }).click();
  await fill(dialog, values);
  await dialog.getByRole('button', { name: button }).click();
}

await browse(async (page) => {
  await login(page);
  await open(page, 'users');
  await answer(page, 'Paste a list…', { 'List of people': 'Cleo <cleo@example.net>' }, 'Invite');
  await page.getByRole('dialog').getByText('not a local domain').waitFor();
  same(await page.getByLabel('List of people').evaluate((list) => getComputedStyle(list).whiteSpace), 'pre', 'wrapping');
  await answer(page, null, { 'List of people': 'Name\tEmail\tGroups\nCleo <b>\tcleo@example.org\tall' }, 'Invite');
  await page.getByText('the group all is new').waitFor();
  await answer(
    page,
    'Someone joins…',
    { 'Full name': 'Dan Roe', 'Email address': 'dan@example.org', 'all@example.org': true },
    'Invite',
  );
  await page.getByRole('row', { name: 'Dan Roe' }).waitFor();
  await page.getByRole('heading', { name: 'Cleo <b>' }).waitFor();
  await page
    .getByText(/The link works once, until \d+ \w+ \d{4}/)
    .nth(1)
    .waitFor();
  await check(page, 'the sheets');
  same((await page.pdf()).toString('latin1').match(/\/Type \/Page\b/g).length, 2, 'printed pages');

  await open(page, 'users', 'cleo@example.org');
  await page.reload(); // which loses the sheets
  await page.getByRole('button', { name: 'Invite again' }).click();
  await page.getByRole('heading', { name: 'Cleo <b>' }).waitFor();

  await open(page, 'users', facts.user);
  await answer(page, 'Is away…', { 'Send a copy of new mail to': 'dan@example.org' }, 'Save');
  await page.getByRole('button', { name: 'Change the absence…' }).waitFor();
  await open(page, 'users', 'dan@example.org');
  await page.getByText('Replies and forwards set in webmail are not shown.').waitFor();
  await answer(page, 'Is away…', { 'Automatic reply': 'Ill today' }, 'Save');
  await page.getByRole('paragraph').getByText('Ill today').waitFor();
  await page.getByRole('button', { name: 'Is leaving…' }).click();
  await page.getByRole('dialog', { name: 'is leaving' }).waitFor();
  await page.getByText('Working…').waitFor({ state: 'detached' });
  same(await page.getByLabel('Automatic reply').inputValue(), '', 'the reply of a departure');
  same(await page.getByLabel('Remove laptops').count(), 0, 'questions about laptops');
  await answer(
    page,
    null,
    { 'Colleague who may open the old mail': 'cleo@example.org', 'Automatic reply': 'Gone' },
    'End access',
  );
  await page.getByRole('dialog', { name: 'Please check' }).getByText(`absence of ${facts.user} still forwards`).waitFor();
  await page.getByRole('dialog', { name: 'Please check' }).getByRole('button', { name: 'Close' }).last().click();
  await page.getByText('has left', { exact: true }).waitFor();
  await page.getByRole('button', { name: 'Change the departure…' }).waitFor();
  await page.getByRole('button', { name: 'Turn off' }).waitFor();
  same(await page.getByRole('button', { name: /Is leaving|Is away|End the absence/ }).count(), 0, 'buttons for current staff');
  await page.getByRole('link', { name: 'cleo@example.org' }).waitFor();
  await open(page, 'users', 'dan@example.org', 'access');
  await page.getByRole('region', { name: 'Delegates' }).getByText('cleo@example.org').first().waitFor();

  await open(page, 'users', facts.user);
  await page.getByText('dan@example.org has left.').waitFor();
  await open(page, 'users', 'dan@example.org');
  await page.getByRole('button', { name: 'Is back…' }).click();
  await page.getByText('groups and shared mailboxes are not restored').waitFor();
  await answer(page, null, {}, 'Allow logins');
  await page.getByRole('button', { name: 'Suspend this user' }).waitFor();
  await page.getByText('Gone').waitFor({ state: 'detached' });
  await open(page, 'users', 'dan@example.org', 'access');
  await page.getByText('This user has no delegates.').waitFor();

  await open(page, 'users', facts.user);
  await answer(
    page,
    'Change the absence…',
    { 'Send a copy of new mail to': 'cleo@example.org', 'Last day': '2099-03-07' },
    'Save',
  );
  await page.getByText(/On until (March 7|7 March)/).waitFor();
  await page.goto(new URL('/mail/', facts.url).href);
  const notice = page.getByRole('link', { name: 'An absence reply or forward is on' });

  await notice.click();
  await page.getByText('Forwarding to cleo@example.org').waitFor();
  await page.getByRole('button', { name: 'End the absence' }).click();
  await notice.waitFor({ state: 'detached' });
  await page.getByLabel('Message', { exact: true }).fill('On holiday');
  await page.getByRole('button', { name: 'Turn on' }).click();
  await notice.waitFor();
  await page.getByRole('button', { name: 'Turn off' }).click();
  await notice.waitFor({ state: 'detached' });
});
