/* North knows the session, but answers JMAP requests with 503: the page fails over.  The next login is at north again. */
import { login } from './browser.mjs';
import { browseMail, choose, folder, row } from './mail.mjs';

await browseMail(async (page) => {
  const north = new URL('/jmap/api', page.url()).href;

  await row(page, 'A question').waitFor();
  await page.route(north, (route) => route.fulfill({ status: 503, json: { detail: 'no holder can be reached' } }));
  await folder(page, 'Sent').click();
  await page.getByText('This folder is empty.').waitFor();

  await page.unroute(north);
  await folder(page, 'Inbox').click();
  await choose(page, 'Account menu', 'Log out');
  await login(page);
  await Promise.all([page.waitForResponse(north), folder(page, 'Sent').click()]);
  await page.getByText('This folder is empty.').waitFor();
});
