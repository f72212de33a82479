/* A user acts on conversations in searches, folders and Starred.  test_chosen.py checks which messages each step has changed. */
import { facts, please } from './browser.mjs';
import { answer, browseMail, folder, row, status } from './mail.mjs';

async function find(page, words, count) {
  await page.locator('#search').fill(words);
  await page.locator('#search').press('Enter');
  await page.getByRole('heading', { name: 'Search results' }).waitFor();
  await page.locator('.title-bar').getByText(count).waitFor();
}

async function selectAll(page, count) {
  await page.getByRole('checkbox', { name: 'Select all' }).click();
  await status(page, `${count} selected`);
}

async function press(page, key, step) {
  await page.locator('#list').press(key);
  if (step) await please(`expect with ${step}`);
}

async function search(page) {
  await find(page, 'in:sent before:2023-03', '45 conversations');
  await selectAll(page, 45);
  await press(page, 'u', 'read');
  await press(page, 'u', 'unread');
  await press(page, 's', 'starred');
  await press(page, 'Delete', 'deleted');
  await page.getByRole('button', { name: 'Undo' }).click();
  await please('expect with undone');
  await page.locator('.title-bar').getByText('45 conversations').waitFor();
  await selectAll(page, 45);
  await press(page, 'v');
  await answer(page, 'Projects');
  await please('expect with moved');
}

async function lists(page) {
  await folder(page, 'Starred').click();
  await page.locator('.title-bar').getByText('1 conversation').waitFor();
  await selectAll(page, 1);
  await press(page, 'Delete', 'starred');

  await find(page, 'in:trash', '1 conversation');
  await selectAll(page, 1);
  await press(page, 'Delete');
  await answer(page, 'Delete');
  await please('expect with destroyed');

  // Reading the conversation takes it out of the results.
  await find(page, 'is:unread', '1 conversation');
  await row(page, 'topic new').locator('.row-count').getByText('2').waitFor();
  await row(page, 'topic new').click();
  await row(page, 'topic new').waitFor({ state: 'detached' });
  await page.getByRole('button', { name: 'Archive', exact: true }).click();
  await please('expect with opened');

  await folder(page, 'Inbox').click();
  await page.getByRole('heading', { name: 'Inbox' }).waitFor();
  await row(page, 'topic copy').locator('.pick').click();
  await press(page, 'u', 'unread');
  await press(page, 'b');
  await page.getByRole('dialog').getByRole('button', { name: 'Tomorrow' }).click();
  await please('expect with snoozed');

  await find(page, 'in:projects', '1 conversation');
  await selectAll(page, 1);
  await press(page, '!', 'junk');
}

await browseMail({ search, lists }[facts.flow]);
