/* A member sets up a shared mailbox, finds a message in it and replies; test_compose.py examines the result. */
import { arrived, check, facts } from './browser.mjs';
import { composerOf } from './composer.mjs';
import { browseMail, status } from './mail.mjs';

await browseMail(async (page) => {
  const { answer, send } = composerOf(page);
  const button = (name) => page.getByRole('button', { name, exact: true });

  async function openSettings(title) {
    await page.getByRole('link', { name: `${title} – ${facts.team}` }).click();
    await arrived(page, `${title} – ${facts.team}`);
  }

  await page.goto(`${facts.url}#settings/filters`);
  await openSettings('Filters');
  await button('Add filter').click();
  await page.getByLabel('Text', { exact: true }).fill('shop');
  await page.getByLabel('Folder', { exact: true }).selectOption('Orders');
  await button('Save filter').click();
  await button('Add filter').waitFor();

  await openSettings('Forwarding and vacation');
  await page.getByLabel('Message', { exact: true }).fill('We are closed.');
  await button('Turn on').click();
  await button('Turn off').waitFor();
  await check(page, 'shared-mailbox-settings');

  await openSettings('Names and signatures');
  await page.getByRole('textbox', { name: 'Signature' }).fill('Your front desk');
  await button('Save').click();
  await status(page, 'Saved for');

  await page.getByRole('link', { name: 'Inbox' }).first().click();
  await page.getByRole('searchbox').fill('hours');
  await button(`1 result in ${facts.team}`).waitFor();
  await check(page, 'shared-mailbox-search');
  await button(`1 result in ${facts.team}`).click();
  await answer('opening hours', 'Reply');
  await send();
});
