/* Outbox follows a message that only some of its recipients have. */
import { check, facts, please, same } from './browser.mjs';
import { browseMail, folder, row } from './mail.mjs';

await browseMail(async (page) => {
  await folder(page, 'Sent').click();
  await row(page, 'Sent to 1 of 3').waitFor();
  await folder(page, 'Outbox').click();
  await page.getByRole('heading', { name: 'Outbox' }).waitFor();
  await row(page, 'Sent to 1 of 3').click();
  await page.getByText(`Sent to ${facts.other}`, { exact: true }).waitFor();
  await page.getByText(/Not yet sent to dora@example.net.*mailbox busy/).waitFor();
  await page.getByText('The server keeps trying to reach dora@example.net and emil@example.net.').waitFor();
  same(await page.locator('.row-count').count(), 0, 'conversations with several messages');
  await check(page, 'Outbox');
  await please('accept dora');
  await page.getByText('Sent to dora@example.net', { exact: true }).waitFor();
  await row(page, 'Sent to 2 of 3').waitFor();
  await page.getByRole('button', { name: 'Archive', exact: true }).first().click();
  await page.getByText('Some recipients already have the message.').waitFor();
  await page.getByRole('button', { name: 'Stop sending' }).click();
  await page.getByText('Archive. Sending was stopped.').waitFor();
  await folder(page, 'Sent').click();
  await page.getByRole('heading', { name: 'Sent', exact: true }).waitFor();
  await row(page, 'Partly').click();
  await page.getByText('Sending was stopped when only some').first().waitFor();
});
