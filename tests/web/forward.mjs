/* A user forwards messages and sends a draft of another client; test_fidelity.py examines what arrives. */
import { check, facts, please } from './browser.mjs';
import { composerOf, showsImage } from './composer.mjs';
import { browseMail, folder, row } from './mail.mjs';

await browseMail(async (page) => {
  const { composer, button, text, to, saved, answer, send } = composerOf(page);

  async function forward(subject) {
    await answer(subject, 'Forward');
    await to.fill(`${facts.other},`);
  }

  for (const subject of ['pieces', 'long', 'plain']) {
    await forward(subject);
    await send();
  }

  await forward('shortened');
  await button('Plain text').click();
  await page.getByRole('button', { name: 'Convert' }).click();
  await composer.getByText('code.gif').waitFor();
  await text.fill((await text.inputValue()).replace('Grüße', 'Regards'));
  await send();

  // This one is saved and reopened, and outlives the message that it forwards.
  await forward('boarding pass');
  await text.pressSequentially('See <below> & pay.');
  await saved.waitFor();
  await check(page, 'a forward');
  await button('Close, and keep the draft').click();
  await folder(page, 'Drafts').click();
  await row(page, 'pay.').click();
  await page.waitForFunction(() => document.querySelectorAll('article').length === 1); // an earlier version has gone
  await please('expunge the original');
  await answer('Fwd: boarding pass', 'Continue editing');
  await page.keyboard.type('Again: ');
  await saved.waitFor();
  await page.reload();
  await showsImage(text, 'code');
  await send();

  await answer('written elsewhere', 'Continue editing');
  await text.getByText('Grüße').click();
  await page.keyboard.press('End');
  await page.keyboard.type('!');
  await send();
});
