/* Helpers that the web mail scripts share: the page and its elements. */
import { browse, facts, login } from './browser.mjs';

/* Runs `work` with the inbox on the screen. */
export async function browseMail(work, options) {
  facts.url = new URL('/mail/', facts.url).href;
  await browse(async (page, context) => {
    await login(page);
    await page.getByRole('heading', { name: 'Inbox' }).waitFor();
    await work(page, context);
  }, options);
}

/* The conversation with these words in the list. */
export function row(page, words) {
  return page.getByRole('option').filter({ hasText: words });
}

export function folder(page, name) {
  return page.getByRole('navigation', { name: 'Folders' }).getByRole('link', { name });
}

/* True for the requests by which the page looks for reminders.  No markup can make one: they need a script. */
export function isForReminders(request) {
  const { host, pathname } = new URL(request.url());

  return host === new URL(facts.url).host && pathname.startsWith('/dav/') && ['PROPFIND', 'REPORT'].includes(request.method());
}

/* An HTML message. */
export function shown(page) {
  return page.frameLocator('iframe.html');
}

/* Waits for a toast, or for another status with these words. */
export function status(page, words) {
  return page.getByRole('status').filter({ hasText: words }).waitFor();
}

/* Opens a menu by its button, and chooses an item. */
export async function choose(page, menu, item) {
  await page.getByRole('button', { name: menu, exact: menu !== 'Account menu' }).click();
  await page.getByRole('menu').getByText(item, { exact: true }).click();
}

/* Clicks a button of the open dialog. */
export async function answer(page, name) {
  await page.getByRole('dialog').getByRole('button', { name, exact: true }).click();
}

/* Runs `work`, and waits until the node has answered a request that contains `text`: the page shows changes earlier. */
export async function stored(page, text, work) {
  await Promise.all([page.waitForResponse((response) => response.request().postData()?.includes(text) ?? false), work()]);
}
