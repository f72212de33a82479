/* A user imports an mbox, messages and a file that is no mail, and downloads all mail. */
import { browse, check, facts, login, open } from './browser.mjs';

const message = (subject) => `From: a@example.net\nSubject: ${subject}\n\nHello.\n`;
const file = (name, text) => ({ name, mimeType: 'application/octet-stream', buffer: Buffer.from(text) });

await browse(async (page) => {
  const row = (name) => page.getByRole('list', { name: 'Imports' }).getByRole('listitem').filter({ hasText: name });

  await login(page);
  await open(page, 'settings', 'import');
  await page.getByLabel('Import into').selectOption('Sent');
  await page
    .getByLabel('Files to import')
    .setInputFiles([
      file('old.mbox', `From a Thu Nov 29 22:33:52 2001\n${message('one')}`),
      file('.eml', message('two')),
      file(`${'ü'.repeat(80)}.EML`, message('three')),
      file('notes.pdf', '%PDF-1.7'),
    ]);
  await row('2 message files').getByText('2 messages imported.').waitFor();
  await row('old.mbox').getByText('1 message imported.').waitFor();
  await row('notes.pdf').getByText('This file is not mail.').waitFor();

  const dataTransfer = await page.evaluateHandle((text) => {
    const dropped = new DataTransfer();
    dropped.items.add(new File([text], 'again.eml'));
    return dropped;
  }, message('two'));
  await page.getByText('or drop them here').dispatchEvent('drop', { dataTransfer });
  await row('again.eml').getByText('1 was already in the folder.').waitFor();
  await check(page, 'the imports');

  const [download] = await Promise.all([
    page.waitForEvent('download'),
    page.getByRole('link', { name: 'Download all mail' }).click(),
  ]);
  await download.saveAs(`${facts.downloads}/${download.suggestedFilename()}`);
});
