/* The page fails over to south.  When south stops in turn and north is back, the page uses north again. */
import { please } from './browser.mjs';
import { browseMail, folder } from './mail.mjs';

await browseMail(async (page) => {
  const answered = (url) => page.waitForResponse((response) => response.url() === url && response.ok());
  const worker = page.workers()[0] ?? (await page.waitForEvent('worker')); // of pdf.js: the last file that north must serve

  await worker.evaluate(() => true);
  await please('stop north');
  await Promise.all([answered('https://south.example.org/jmap/api'), folder(page, 'Sent').click()]);
  // South lists the other nodes as it sees them.
  await Promise.all([answered('https://south.example.org/api/me'), page.evaluate(() => dispatchEvent(new Event('online')))]);
  await please('start north');
  await Promise.all([answered('https://north.example.org/jmap/api'), please('stop south')]);
});
