/* A draft with options, a picture and a file is open in two browsers.  The second sends it; the first only by "Send again". */
import { check, facts, login, same } from './browser.mjs';
import { composerOf, showsImage, transfer } from './composer.mjs';
import { browseMail, choose, folder, row, stored } from './mail.mjs';

const file = (name, size) => ({ name, mimeType: 'application/octet-stream', buffer: Buffer.alloc(size) });

await browseMail(async (page, context) => {
  const { composer, button, text, to, subject, saved, compose, send } = composerOf(page);

  await compose();
  await to.fill(`${facts.other},`);
  await subject.fill('Offer');
  await choose(page, 'Importance and read receipt', 'High importance');
  await choose(page, 'Importance and read receipt', 'Request a read receipt');
  await text.focus();
  await transfer(text, 'paste', {}, [{ name: 'photo.png', type: 'image/png', base64: facts.picture }]);
  await showsImage(text, 'photo.png');
  await text.locator('img').click();
  const cover = await text.locator('.squire-image-resize-container').evaluate((box) => getComputedStyle(box).backgroundColor);
  same(cover, 'rgba(0, 0, 0, 0)', 'what lies over a clicked picture');

  // The second file would fit alone.
  await composer
    .locator('input[type=file]')
    .last()
    .setInputFiles([file('small.bin', 20_000), file('large.bin', 750_000)]);
  await composer.getByRole('alert').getByText('Too large to attach: large.bin').waitFor();
  await check(page, 'a refused file');
  await button('Dismiss').click();

  const other = await context.browser().newPage({ ignoreHTTPSErrors: true, serviceWorkers: 'block', locale: 'en-GB' });
  await other.goto(facts.url);
  await saved.waitFor();
  await login(other);
  await folder(other, 'Drafts').click();
  await composerOf(other).answer('Offer', 'Continue editing');
  await composerOf(other).send();
  await other.getByRole('button', { name: 'Undo' }).click(); // changes the Message-ID
  await composerOf(other).send();

  await subject.fill('Offer, changed');
  await button('Send').click();
  await composer.getByText('already sent from another tab or device').waitFor();
  await check(page, 'a draft that was sent elsewhere');
  await stored(page, '"destroy"', () => button('Discard this copy').click());

  await folder(page, 'Sent').click();
  await row(page, 'Offer').click();
  await choose(page, 'Message options', 'Send again…');
  await send();
  await folder(page, 'Drafts').click();
  await page.getByText('0 conversations').waitFor();
});
