/* The reader: read receipts, Outlook's quoted history, and all attachments as one download. */
import { check, facts, same } from './browser.mjs';
import { browseMail, row, shown, status, stored } from './mail.mjs';

await browseMail(async (page) => {
  const button = (name) => page.getByRole('button', { name });

  async function read(subject) {
    await row(page, subject).click();
    await page.getByRole('heading', { name: subject }).waitFor();
  }

  async function seeFolded(subject, body) {
    await read(subject);
    await body.getByText('New words').waitFor();
    same(await body.getByText('Old words').isVisible(), false, `the history of ${subject}`);
    await body.getByText('Quoted text').click();
    await body.getByText('Old words').waitFor();
  }

  await read('Only opened');
  await page.getByText('asks for a read receipt to desk@example.net').waitFor();
  await check(page, 'a request for a receipt');
  await read('Declined');
  await stored(page, '$mdnsent', () => button('Ignore request').click());
  await read('Confirmed');
  await button('Send receipt').click();
  await status(page, 'Read receipt sent.');
  await button('Send receipt').waitFor({ state: 'detached' });

  for (const subject of facts.histories) await seeFolded(subject, shown(page));
  await seeFolded('Outlook as text', page.getByRole('article'));

  await read('Files 1/2');
  const [archive] = await Promise.all([page.waitForEvent('download'), button('Download all attachments').click()]);
  same(archive.suggestedFilename(), 'Files 1_2.zip', 'the name of the archive');
  await archive.saveAs(facts.archive);
});
