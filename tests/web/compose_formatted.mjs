/* A user sets a signature, writes formatted mail with images, and answers HTML mail; test_compose.py examines what is sent. */
import { check, facts, same } from './browser.mjs';
import { composerOf, showsImage, transfer } from './composer.mjs';
import { browseMail, folder } from './mail.mjs';

const image = (name) => ({ name, type: 'image/gif', base64: facts.image });

await browseMail(async (page) => {
  const { composer, button, text, to, subject, chips, compose, answer, send } = composerOf(page);
  const { keyboard } = page;

  await page.goto(`${facts.url}#settings/signatures`);
  const form = page.getByRole('form', { name: facts.user, exact: true });
  const signature = form.getByRole('textbox', { name: 'Signature' });
  await signature.click();
  await form.getByRole('button', { name: 'Italic' }).click();
  await keyboard.type('Ada');
  await transfer(signature, 'paste', {}, [image('logo')]);
  await signature.getByAltText('logo').waitFor();
  await form.getByRole('button', { name: 'Save' }).click();
  await page.getByText(`Saved for ${facts.user}.`).waitFor();
  await page.getByRole('form', { name: 'sales@example.org' }).getByAltText('logo').waitFor(); // it inherits the signature
  await check(page, 'signatures');
  await page.goto(`${facts.url}#`);

  // Completion knows an alias, and someone who was written to years ago.
  await compose();
  for (const [typed, offered] of [
    ['sal', 'sales@example.org'],
    ['muller', 'Jörg Müller'],
  ]) {
    await to.pressSequentially(typed);
    await composer.getByRole('listbox').getByRole('option', { name: offered }).waitFor();
    await keyboard.press('Escape');
  }
  await transfer(to, 'paste', { 'text/plain': `"Brown, Bob" <${facts.other}>;\r\nsales@example.org` });
  await chips('To').nth(1).waitFor();
  same(
    (await chips('To').allTextContents()).map((chip) => chip.trim()).join('|'),
    `Brown, Bob ${facts.other}|sales@example.org`,
    'chips',
  );

  await subject.fill('Formatted');
  await keyboard.press('Tab');
  await keyboard.type('The plan is ');
  await keyboard.press('Control+b');
  await keyboard.type('attached');
  await keyboard.press('Control+b');
  await keyboard.press('Enter');
  await button('Send').click();
  await page.getByRole('dialog', { name: 'Send without an attachment?' }).getByRole('button', { name: 'Cancel' }).click();
  await button('Numbered list').click();
  await keyboard.type('first\nsecond\n\n');
  await transfer(text, 'paste', {}, [image('removed')]);
  await showsImage(text, 'removed');
  await keyboard.press('Backspace');
  await transfer(text, 'paste', {}, [image('pasted')]);
  await showsImage(text, 'pasted');
  await transfer(text, 'drop', {}, [image('dropped'), { name: 'plan.txt', type: 'text/plain', base64: btoa('the plan') }]);
  await showsImage(text, 'dropped');
  await check(page, 'a formatted message');
  await send();

  await answer('invoice', 'Reply');
  await button('Use the sender’s address').click();
  await chips('To').filter({ hasText: 'cleo@example.net' }).waitFor();
  await button('Discard').click();
  await page.getByRole('dialog').getByRole('button', { name: 'Discard' }).click();
  await composer.waitFor({ state: 'detached' });

  // The quote says "attached", which is not asked about.
  await answer('invoice', 'Reply');
  same(await composer.evaluate((element) => element.closest('.composer-dock')), null, 'the dock around a reply');
  await composer
    .getByRole('note')
    .filter({ hasText: 'from cleo@example.net' })
    .filter({ hasText: 'desk@example.org' })
    .waitFor();
  await showsImage(text, 'code');
  await keyboard.type('Paid.');
  await page.getByRole('button', { name: 'Reply all', exact: true }).click(); // extends this reply
  await chips('Cc').waitFor();
  await check(page, 'a reply');
  await send();

  await page.getByRole('article', { name: 'From Cleo' }).getByRole('button', { name: 'Message options' }).click();
  await page.getByRole('menuitem', { name: 'Forward as attachment' }).click();
  await to.fill(`${facts.other},`);
  await button('Plain text').click();
  await composer.locator('textarea').waitFor();
  await send();

  await folder(page, 'Inbox').click();
  await answer('blind copy', 'Reply');
  await composer
    .getByRole('combobox', { name: 'From' })
    .locator('option:checked', { hasText: 'sales@' })
    .waitFor({ state: 'attached' });
  await composer.getByRole('combobox', { name: 'From' }).selectOption({ label: facts.user });
  await showsImage(text, 'logo');
});
