/* A login link opens the mailbox, and works once.  The browser's next user sees none of that mail. */
import { browse, facts, login, same } from './browser.mjs';
import { choose, row } from './mail.mjs';

/* Has the page ask who is logged in, and holds the response back until window.release() is called. */
function holdPoll(page) {
  return page.evaluate(
    () =>
      new Promise((isHeld) => {
        const send = window.fetch;

        window.fetch = async (url, options) => {
          if (!`${url}`.endsWith('/api/me')) return send(url, options);
          window.fetch = send;
          const response = await send(url, options);
          const answer = await response.json();

          response.json = () =>
            new Promise((resolve) => {
              window.release = () => resolve(answer);
              isHeld();
            });
          return response;
        };
        dispatchEvent(new Event('online'));
      }),
  );
}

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
  await holdPoll(page);
  await choose(page, 'Account menu', 'Log out');
  await page.getByLabel('Email address').fill(facts.other);
  await page.evaluate(() => {
    window.release();
    return new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve)));
  });
  same(await page.getByLabel('Email address').inputValue(), facts.other, 'the address after a late response');
  await page.evaluate(() => {
    window.seen = '';
  });
  await login(page, facts.other, facts.password_of_other);
  await page.getByText('This folder is empty.').waitFor();
  same((await page.evaluate(() => window.seen)).includes('hello'), false, 'the mail of the last person');
});
