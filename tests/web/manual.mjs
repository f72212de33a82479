/* The manual, and the Help links that lead to it. */
import { browse, check, facts, login, same } from './browser.mjs';
import { choose } from './mail.mjs';

async function find(page, words, result) {
  await page.getByRole('searchbox').fill(words);
  await page.locator('#search_results li:nth-child(-n+5)').getByRole('link', { name: result }).first().click();
  await page.locator('article :target').waitFor();
}

async function search(page) {
  const root = new URL('.', facts.url).href;
  const foreign = [];

  page.on('request', (request) => request.url().startsWith(root) || foreign.push(request.url()));
  await find(page, 'writer_patience', 'posthorn.conf(5): writer_patience');
  await find(page, 'out of office', /Webmail: Vacation/);
  await find(page, 'second NODE add', /Tutorial: .*Add a second node/);
  await find(page, 'try a failure', /Tutorial: .*Try a failure/); // in the page that is open
  await page.waitForFunction(() => Math.abs(document.querySelector(':target').getBoundingClientRect().top) < 100);
  await page.waitForFunction(() => [...document.images].every(({ naturalWidth }) => naturalWidth > 0));
  await page.setViewportSize({ width: 360, height: 700 });
  await check(page, 'the tutorial on a phone');
  await page.getByRole('searchbox').fill('<b>( nowhere');
  await page.getByText('Sections found: 0').waitFor();
  same(foreign.join(), '', 'requests outside the manual');
}

async function openedBy(context, click) {
  const [opened] = await Promise.all([context.waitForEvent('page'), click()]);

  await opened.locator('article h1').waitFor();
  return new URL(opened.url()).pathname;
}

async function help(page, context) {
  const link = page.getByRole('link', { name: 'Help' });
  const topics = new Set();

  await login(page);
  same(await openedBy(context, () => link.click()), '/manual/console.html', 'the help of the overview');
  const routes = new Set(['#overview']);

  // The set grows by the tabs of each area.
  for (const route of routes) {
    await page.evaluate((hash) => location.assign(hash), route);
    await page.locator(`nav a[href='${route}'][aria-current]`).first().waitFor();
    topics.add(await link.evaluate(({ href }) => href));
    for (const hash of await page.locator('nav a').evaluateAll((links) => links.map(({ hash }) => hash)))
      routes.add(hash.split('/')[0]);
  }
  same(topics.size, routes.size, 'distinct topics');
  for (const topic of topics) {
    await page.goto(topic);
    same(await page.locator(topic.includes('#') ? 'article :target' : 'article h1').count(), 1, topic);
  }
  await page.goto(new URL('/mail/', facts.url).href);
  same(await openedBy(context, () => choose(page, 'Account menu', 'Help')), '/manual/webmail.html', 'the help of webmail');
}

async function noHelp(page) {
  await login(page);
  same(await page.getByRole('link', { name: 'Help' }).count(), 0, 'links in the console');
  await page.goto(new URL('/mail/', facts.url).href);
  await page.getByRole('button', { name: 'Account menu' }).click();
  await page.getByRole('menuitem', { name: 'Log out' }).waitFor();
  same(await page.getByRole('menuitem', { name: 'Help' }).count(), 0, 'items in the menu');
}

await browse({ search, help, noHelp }[facts.task]);
