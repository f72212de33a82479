/* A forward is saved on one node, and sent by another one after the first has stopped. */
import { facts, please } from './browser.mjs';
import { browseMail, row } from './mail.mjs';

await browseMail(async (page) => {
  const letter = page.locator('.composer');

  await row(page, 'boarding pass').click();
  await page.getByRole('button', { name: 'Forward', exact: true }).click();
  await letter.getByRole('combobox', { name: 'To' }).fill(`${facts.other},`);
  await letter.getByText('Saved', { exact: true }).waitFor();
  await please('stop north');
  await letter.getByRole('textbox', { name: 'Text' }).pressSequentially('From elsewhere.');
  await letter.getByRole('button', { name: 'Send', exact: true }).click();
  await page.getByText('Sent.', { exact: true }).waitFor();
});
