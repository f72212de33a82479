/* Malicious HTML (`facts.files`) is harmless in the editor: when it is quoted, forwarded, pasted, or resumed as a draft. */
import { readFileSync } from 'node:fs';

import { facts, same } from './browser.mjs';
import { composerOf, transfer } from './composer.mjs';
import { browseMail, folder, isForReminders } from './mail.mjs';

const OURS = /^\/(jmap|api\/me|mail\/[\w.-]+\.(html|svg|js|png|webmanifest)$)/;
const FORBIDDEN = `script, style, link, meta, base, iframe, object, embed, svg, math, form, input, button, select, textarea,
  [onerror], [onload], [onclick], [ontoggle], [onfocus], [id], [name], [for], [role], [autofocus], [background], [srcset],
  [href^="java" i], [style*="url(" i], [src]:not([src^="data:image/"], [src^="blob:"]), [class]:not([class^="posthorn-"])`;

await browseMail(
  async (page, context) => {
    const { composer, button, text, compose, answer } = composerOf(page);
    const node = new URL(facts.url).host;
    const requests = []; // also those that the Content Security Policy has stopped
    const looks = () =>
      page.evaluate(() => JSON.stringify([document.styleSheets.length, document.body.getBoundingClientRect()]));
    const before = await looks();

    page.on('dialog', (dialog) => dialog.dismiss().then(() => requests.push(`dialog ${dialog.message()}`)));
    await page.exposeFunction('blocked', (url) => requests.push(url));
    await page.evaluate(() =>
      addEventListener('securitypolicyviolation', ({ blockedURI }) => blockedURI !== 'inline' && window.blocked(blockedURI)),
    );
    await context.route(
      (url) => url.protocol.startsWith('http') && (url.host !== node || !OURS.test(url.pathname)),
      (route) => {
        if (isForReminders(route.request())) return route.continue();
        requests.push(route.request().url());
        return route.abort();
      },
    );

    async function isHarmless(what, shows) {
      await text.getByText(shows).first().waitFor({ state: 'attached' });
      const found = await text.evaluate(
        (root, selector) => [
          ...[...root.querySelectorAll(selector)].map((element) => element.cloneNode().outerHTML),
          ...[...root.querySelectorAll('*')]
            .map((element) => getComputedStyle(element).position)
            .filter((is) => is !== 'static'),
          ...(window.ran ? [`a script: ${window.ran}`] : []),
        ],
        FORBIDDEN,
      );

      same([...found, ...requests].join('\n'), '', what);
      same(await looks(), before, `${what}: the page`);
    }

    const sources = facts.files.map((path) => readFileSync(path, 'utf8'));
    const showsOf = (source) => source.match(/^shows: (.*)$/m)[1];

    for (const source of sources) {
      await compose();
      await transfer(text, 'paste', { 'text/html': source, 'text/plain': 'text' });
      await isHarmless(`${showsOf(source)}, pasted`, showsOf(source));
      await button('Close, and keep the draft').click(); // nothing covers it
      await composer.waitFor({ state: 'detached' });
    }

    // Each message has all of them, as its parts.
    for (const [place, subject, action] of [
      ['Inbox', 'all at once', 'Reply'],
      ['Inbox', 'all at once', 'Forward'],
      ['Drafts', 'left as a draft', 'Continue editing'],
    ]) {
      await folder(page, place).click();
      await answer(subject, action);
      for (const source of sources) await isHarmless(action, showsOf(source));
      await text.focus();
      await page.keyboard.type('x');
      await page.keyboard.press('Control+z'); // parses the editor's markup again
      await isHarmless(`${action}, undone`, showsOf(sources[0]));
      await button('Close, and keep the draft').click();
      await composer.waitFor({ state: 'detached' });
    }
    same(context.pages().length, 1, 'windows');
  },
  { isHostile: true },
);
