/* A member of a group answers mail to it and from it; test_compose.py examines what is sent. */
import { facts, same } from './browser.mjs';
import { composerOf } from './composer.mjs';
import { browseMail, row } from './mail.mjs';

await browseMail(async (page) => {
  const { composer, button, to, compose, answer, send } = composerOf(page);

  await answer('to the group', 'Reply all');
  await send();
  await answer('from a colleague', 'Reply');
  await send();
  await page.locator('.message').nth(1).waitFor();
  await page.getByRole('button', { name: 'Reply all', exact: true }).first().click();
  await composer.getByText('This continues your own reply, which went only to').waitFor();
  await button('Discard').click();

  await row(page, 'Staff meeting').click();
  await page.getByRole('button', { name: 'Decline' }).click();
  await page.getByText('You declined.').waitFor();

  await page.getByRole('link', { name: 'Sent', exact: true }).click();
  await answer('my offer', 'Reply');
  await send();

  // Bob has written as the group, and his name must not lead to it.
  const offers = composer.getByRole('listbox').getByRole('option');
  await compose();
  await to.pressSequentially('bob');
  await offers.filter({ hasText: facts.other }).waitFor();
  same(await offers.count(), 1, 'offers for a colleague');
});
