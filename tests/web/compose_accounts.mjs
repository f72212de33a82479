/* A user answers mail in a delegated account, and forwards mail from a shared folder; test_compose.py examines what is sent. */
import { facts } from './browser.mjs';
import { composerOf, showsImage } from './composer.mjs';
import { browseMail } from './mail.mjs';

await browseMail(async (page) => {
  const { text, to, answer, send } = composerOf(page);
  const inboxOf = (user) => page.getByRole('group', { name: user }).getByRole('link', { name: 'Inbox' });

  await inboxOf(facts.team).click();
  await answer('for the team', 'Reply all');
  await showsImage(text, 'code');
  await send();

  await inboxOf(facts.other).click();
  await answer('in a shared folder', 'Forward');
  await showsImage(text, 'code');
  await to.fill(`${facts.other},`);
  await send();
});
