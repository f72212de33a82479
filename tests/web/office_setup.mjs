/* An office is set up in few steps; its groups and its shared mailbox are then changed, and found by the search. */
import { browse, check, checkHeight, fact, facts, fill, login, open, please, same, submit } from './browser.mjs';

const NAMES = 'Ben Cleo Dan Eva Finn Gus Hana Ivo Jon Kim Lea Max'.split(' ');

const addressOf = (name) => `${name.toLowerCase()}@example.org`;
const boxes = (names, isTicked = true) => Object.fromEntries(names.map((name) => [`${name} Roe ${addressOf(name)}`, isTicked]));

/* Runs in the page, and collects each click and each field that is filled in. */
function countSteps() {
  window.steps = new Set();
  addEventListener('click', (event) => window.steps.add(event));
  addEventListener('input', ({ target }) => target.type === 'checkbox' || window.steps.add(target));
}

async function setUp(page) {
  const go = (name) => page.getByRole('navigation').getByRole('link', { name }).click();

  await page.evaluate(countSteps);
  await go('People');
  await submit(
    page,
    'Paste a list',
    { 'List of people': NAMES.map((name) => `${name} Roe <${addressOf(name)}>`).join('\n') },
    'Invite',
  );
  await page.getByRole('row', { name: 'Max Roe' }).waitFor();
  await checkHeight(page, 'twelve sheets');
  await go('Groups');
  await page.getByRole('button', { name: 'Add a group…' }).click();
  await page.getByRole('button', { name: 'Select all' }).click();
  await check(page, 'a new group');
  await submit(page, 'Add a group', { Address: 'all@' }, 'Add');
  await submit(page, 'Add a group', { Address: 'sales@example.org', ...boxes(NAMES.slice(0, 4)) }, 'Add');
  await go('Shared mailboxes');
  await submit(page, 'Add a shared mailbox', { Address: 'info@example.org', Name: 'Desk', ...boxes(NAMES.slice(0, 3)) }, 'Add');
  const steps = await page.evaluate(() => window.steps.size);

  same(steps, 24, 'fields and clicks');
  await go('People');
  await page.getByRole('heading', { name: 'Max Roe' }).waitFor(); // leaving the page has not lost the sheets
  await page.getByText('13 people and 1 shared mailbox').waitFor();
  await go('Shared mailboxes');
}

async function change(page, label, values, shown) {
  await submit(page, label, values, 'Save');
  await fact(page, label).getByText(shown).waitFor();
}

async function changeTeams(page) {
  await page.getByRole('link', { name: 'info@example.org' }).click();
  await please('forward');
  await page.getByRole('button', { name: 'Change: Members' }).click();
  await page.getByLabel('Ben Roe').uncheck();
  await page.getByLabel('Max Roe').check();
  await page.getByRole('button', { name: 'Save' }).click();
  await page.getByRole('dialog').filter({ hasText: 'still forward to ben@example.net' }).getByRole('button').click();
  await fact(page, 'Members').getByText('max@').waitFor();
  await check(page, 'a shared mailbox');
  await open(page, 'groups');
  for (const Address of ['All@example.org', ' all', 'all@']) {
    await submit(page, 'Add a group', { Address, ...boxes(['Ben']) }, 'Add');
    await page.getByText('exists already').waitFor();
    await page.keyboard.press('Escape');
    await page.getByRole('dialog').waitFor({ state: 'detached' });
  }
  await page.getByRole('link', { name: 'sales@example.org' }).click();
  await change(page, 'Members', { ...boxes(['Ben'], false), 'Other groups or outside addresses': 'zoe@example.net' }, 'zoe@');
  await page.getByRole('button', { name: 'Change: Who may write to it' }).click();
  await fill(page.getByRole('dialog'), { 'Who may write to it': { choose: 'Only members' } });
  await page.getByText('other senders is refused').waitFor();
  await fill(page.getByRole('dialog'), { 'Who may write to it': { choose: 'Anyone' } });
  await page.getByText('other senders is refused').waitFor({ state: 'detached' });
  await change(page, 'Who may write to it', { 'Who may write to it': { choose: 'Only members' } }, 'Only members');
  await change(page, 'Mailing list', { 'Send as a mailing list': true }, 'On');
  await change(page, 'Owner', { Owner: facts.user }, facts.user);
  await open(page, 'users', addressOf('Kim'));
  await change(page, 'Groups', { 'all@example.org': false, 'sales@example.org': true }, 'sales@');
  await open(page, 'domains', 'example.org', 'settings');
  await change(page, 'Copy of all mail', { 'Send the copies to': facts.user }, facts.user);
}

async function find(page, text, kind, result) {
  await fill(page, { 'Search everything': text });
  await page.keyboard.press('Enter');
  await page.getByRole('region', { name: kind }).getByRole('link', { name: result }).click();
  await page.locator('h1:focus').filter({ hasNotText: 'Results' }).waitFor();
}

await browse(async (page) => {
  await login(page);
  await setUp(page);
  await changeTeams(page);
  await find(page, 'hana r', 'People', 'hana@example.org');
  await page.getByRole('link', { name: 'Restore' }).click();
  await page.getByText('There is no deleted mail.').waitFor(); // she has no account yet
  await find(page, 'sale', 'Groups and aliases', 'sales@example.org');
  await fact(page, 'Members').getByText('kim@').waitFor();
  await find(page, 'greylist', 'Settings', 'Delay for suspicious mail');
  await page.getByText('Delay for suspicious mail: 4 minutes').waitFor();
  await find(page, 'quarter', 'Messages', 'Quarterly figures');
  await page.getByRole('row', { name: 'Quarterly figures' }).waitFor();
  same(await page.locator('tbody tr').count(), 1, 'entries of the trace');
});
