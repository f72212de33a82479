/* The list: its order, the mark of importance, the context menu, and a filter from a message. */
import { check, fill, same } from './browser.mjs';
import { browseMail, choose, row, status, stored } from './mail.mjs';

await browseMail(async (page) => {
  const item = (name) => page.getByRole('menuitem', { name, exact: true });
  const lists = (subjects) =>
    page.waitForFunction(
      (wanted) => [...document.querySelectorAll('.row .subject')].map((one) => one.textContent).join() === wanted,
      subjects,
    );

  await lists('Apple,Cherry,Banana');
  await row(page, 'Cherry').getByRole('img', { name: 'High importance' }).waitFor();
  await choose(page, 'Sort', 'Size');
  await lists('Banana,Apple,Cherry');
  await choose(page, 'Sort', 'Subject');
  await lists('Apple,Banana,Cherry');
  await stored(page, 'subject descending', () => choose(page, 'Sort', 'Descending'));
  await page.reload();
  await lists('Cherry,Banana,Apple');
  same(await page.locator('.day').count(), 0, 'headings of days');

  await page.getByRole('listbox').press('ContextMenu');
  await item('Reply').press('Escape');
  await page.getByRole('menu').waitFor({ state: 'hidden' });
  await row(page, 'Cherry').click({ modifiers: ['Control'] });
  await row(page, 'Banana').click({ modifiers: ['Control'] });
  await row(page, 'Banana').click({ button: 'right' });
  await item('Archive').click();
  await lists('Apple');

  await row(page, 'Apple').click({ button: 'right' });
  await check(page, 'the context menu');
  await item('Create filter from message…').click();
  await fill(page.getByRole('form', { name: 'New filter' }), { Action: { choose: 'Move to Trash' } });
  await page.getByRole('button', { name: 'Save filter' }).click();
  await status(page, 'Filter saved.');
});
