/* Folders that a colleague shares have a section of their own, offer only what the rights allow, and stay up to date. */
import { check, facts, please, same } from './browser.mjs';
import { answer, browseMail, choose, folder, row, status } from './mail.mjs';

await browseMail(async (page) => {
  const shared = (name) => page.getByRole('group', { name: facts.other }).getByRole('link', { name });
  const unread = (link, n) => link.filter({ hasText: `${n} unread` }).waitFor();

  await shared('Notices').click();
  await row(page, 'read only').click();
  await page.getByRole('heading', { name: 'read only' }).waitFor();
  await page.getByRole('button', { name: 'Message options' }).waitFor();
  for (const name of ['Archive', 'Delete', 'Move to…', 'Label as', 'Star', 'Options for Notices'])
    same(await page.getByRole('button', { name, exact: true }).count(), 0, name);
  await check(page, 'a shared folder');
  await row(page, 'read only').dragTo(folder(page, 'Inbox'));
  await status(page, '1 conversation copied to Inbox.');

  // Between accounts: there and back by Undo, then for good in both directions.
  await shared('Team').click();
  await row(page, 'theirs').dragTo(folder(page, 'Inbox'));
  await unread(folder(page, 'Inbox'), 3);
  await page.keyboard.press('z');
  await status(page, 'Undone.');
  await unread(folder(page, 'Inbox'), 2);
  await row(page, 'theirs').dragTo(folder(page, 'Inbox'));
  await unread(folder(page, 'Inbox'), 3);
  await folder(page, 'Inbox').click();
  await row(page, 'mine').getByTitle('Select').click();
  await page.keyboard.press('v');
  await answer(page, `Team ${facts.other}`);
  await unread(folder(page, 'Inbox'), 2);

  await shared('Team').click();
  await row(page, 'mine').waitFor();
  await please('append');
  await row(page, 'live').waitFor();
  await unread(shared('Team'), 2);
  same(await page.getByRole('alert').count(), 0, 'errors');

  await choose(page, 'Options for Inbox', 'Share…');
  await page.getByRole('dialog').waitFor();
});
