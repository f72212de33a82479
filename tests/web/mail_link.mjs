/* A login link opens the mailbox, and works once.  The browser's next user sees none of that mail. */
import { browse, facts, login, same } from './browser.mjs';
import { choose, row } from './mail.mjs';

await browse(async (page) => {
  await row(page, 'hello').click();
  await page.getByRole('heading', { name: 'hello' }).waitFor();
  same(await page.getByRole('alert').count(), 0, 'troubles');
  same(page.url().includes('link='), false, 'the link is still in the address');

  await page.evaluate(() => {
    new MutationObserver(() => {
      window.seen = `${window.seen ?? ''}${document.querySelector('main')?.textContent ?? ''}`;
    }).observe(document.body, { childList: true, subtree: true });
  });
  await choose(page, 'Account menu', 'Log out');
  await page.getByLabel('Email address').waitFor();
  await page.evaluate(() => {
    window.seen = '';
  });
  await login(page, facts.other, facts.password_of_other);
  await page.getByText('This folder is empty.').waitFor();
  same((await page.evaluate(() => window.seen)).includes('hello'), false, 'the mail of the last person');
});
