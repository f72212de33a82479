/* A message is marked as answered or forwarded exactly if a response to it has been sent, or will be. */
import { please } from './browser.mjs';
import { browseMail, folder, row } from './mail.mjs';

await browseMail(async (page) => {
  const letter = page.locator('.composer');
  const press = (name, within = page) => within.getByRole('button', { name, exact: true }).first().click();

  async function respond(subject, how) {
    await folder(page, 'Inbox').click();
    await row(page, subject).click();
    await page.getByRole('heading', { name: subject }).waitFor();
    await press(how);
    if (how === 'Forward') await letter.getByRole('combobox', { name: 'To' }).pressSequentially('dora@example.net,');
    else await page.keyboard.type('Yes.');
    await letter.getByText('Saved', { exact: true }).waitFor();
  }

  async function closeDraft() {
    await press('Close, and keep the draft', letter);
    await letter.waitFor({ state: 'detached' });
  }

  async function sendFromDrafts(subject) {
    await folder(page, 'Drafts').click();
    await row(page, subject).click();
    await press('Continue editing');
    await press('Send', letter);
    await letter.waitFor({ state: 'detached' });
  }

  await respond('Lunch', 'Reply');
  await press('Send', letter);
  await please('see answered');
  await press('Undo');
  await page.getByText('Sending was cancelled.').waitFor();
  await please('see unmarked');
  await closeDraft();
  await sendFromDrafts('Lunch');
  await please('see answered');

  await respond('Budget', 'Forward');
  await press('Send later…', letter);
  await press('Schedule');
  await please('see forwarded');
  await folder(page, 'Outbox').click();
  await row(page, 'Budget').click();
  await press('Cancel sending and edit');
  await please('see answered');
  await closeDraft();
  await sendFromDrafts('Budget');
  await please('see forwarded');
});
