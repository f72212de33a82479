/* A user answers mail in a delegated account, and forwards mail from a shared folder; test_compose.py examines what is sent. */
import { facts } from './browser.mjs';
import { composerOf, showsImage } from './composer.mjs';
import { browseMail } from './mail.mjs';

await browseMail(async (page) => {
  const { composer, text, to, saved, answer, send } = composerOf(page);
  const inboxOf = (user) => page.getByRole('group', { name: user }).getByRole('link', { name: 'Inbox' });

  await page.getByRole('searchbox').fill('subject:team');
  await page.getByRole('button', { name: `1 result in ${facts.team}` }).waitFor();
  await inboxOf(facts.team).click();
  await answer('for the team', 'Reply all');
  await showsImage(text, 'code');
  await send();

  await inboxOf(facts.other).click();
  await answer('in a shared folder', 'Forward');
  await showsImage(text, 'code');
  await to.fill(`${facts.other},`);
  await send();

  // A link of another site opens a draft.  Another sender takes it, with its file, to that account.
  await page.goto(`${facts.url}?mailto=${encodeURIComponent(`mailto:${facts.other}?subject=From%20a%20link&body=Hello`)}`);
  await composer
    .locator('input[type=file]')
    .setInputFiles({ name: 'plan.txt', mimeType: 'text/plain', buffer: Buffer.from('the plan') });
  await saved.waitFor();
  await composer.getByRole('combobox', { name: 'From' }).selectOption({ label: facts.team });
  await send();
});
