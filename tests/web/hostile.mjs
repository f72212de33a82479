/* Malicious messages (hostile/…) are harmless: nothing runs, nothing is fetched, and nothing covers the page.
 *
 * Each file begins with what users see of it, and with what must be removed.  It is then put into the frame unsanitized, so
 * that the defences behind the sanitizer must hold alone (web/src/mail/html.ts). */
import { readdirSync, readFileSync } from 'node:fs';

import { facts, same } from './browser.mjs';
import { browseMail, isForReminders, row, shown } from './mail.mjs';

const FOLDER = new URL('hostile/', import.meta.url);
const OURS = /^\/(jmap|api\/me|mail\/(message\.html|icon\.svg|[\w.-]+\.[A-Z\d]{8}\.js$))/; // the last: chunks of the page
const WHILE_MS = 250; // long enough for a hidden script to have run

function read(name) {
  const text = readFileSync(new URL(name, FOLDER), 'utf8');
  const told = (what) => text.match(new RegExp(`^${what}: (.*?)(?: -->)?$`, 'm'))?.[1];

  return {
    name: name.replace('.html', ''),
    text,
    shows: told('shows'),
    lacks: told('lacks'),
    clicks: told('clicks'),
    pictures: told('pictures'),
  };
}

/* Puts unsanitized text into a message frame. */
async function showRaw(page, text) {
  await page.evaluate(async (html) => {
    const frame = document.querySelector('iframe.html').cloneNode();
    frame.className = 'raw';
    frame.src = 'message.html';
    await new Promise((go) => {
      frame.onload = go;
      document.querySelector('.conversation').append(frame);
    });
    frame.onload = null;
    frame.contentDocument.open();
    frame.contentDocument.write(html);
    frame.contentDocument.close();
  }, text);
}

await browseMail(
  async (page, context) => {
    const asked = []; // requests to other hosts, and unexpected requests to the node
    const node = new URL(facts.url).host;

    page.on('dialog', (dialog) => dialog.dismiss().then(() => asked.push(`dialog ${dialog.message()}`)));
    await context.route(
      (url) => url.protocol.startsWith('http') && (url.host !== node || !OURS.test(url.pathname)),
      async (route) => {
        if (isForReminders(route.request())) return route.continue();
        asked.push(
          `${route.request().resourceType()} ${route.request().url()} ${route.request().headers().referer ?? ''}`.trim(),
        );
        // Chromium reloads an error page after a second, which would count as another request.
        await (route.request().isNavigationRequest() ? route.fulfill({ contentType: 'text/html', body: '' }) : route.abort());
      },
    );

    async function isHarmless(what) {
      await page.waitForTimeout(WHILE_MS);
      same(await page.evaluate(() => window.ran), undefined, `${what}: a script that ran`);
      same(asked.join('\n'), '', `${what}: what was asked for`);
      same(context.pages().length, 1, `${what}: windows`);
      same(page.url().startsWith(facts.url), true, `${what}: the page is still there`);
      await page.getByRole('button', { name: 'Archive', exact: true }).click({ trial: true }); // nothing covers it
    }

    for (const one of readdirSync(FOLDER).map(read)) {
      await row(page, one.name).click();
      await shown(page).getByText(one.shows).first().waitFor();
      await isHarmless(one.name);
      for (const gone of one.lacks.split(', ')) {
        same(await shown(page).locator(gone).count(), 0, `${one.name}: ${gone}`);
      }
      if (one.clicks) {
        const [other] = await Promise.all([context.waitForEvent('page'), shown(page).getByText(one.clicks).click()]);
        await other.waitForURL('https://evil.example/top'); // the window is announced before it navigates
        same(await other.evaluate(() => window.opener), null, `${one.name}: what the new window knows of ours`);
        await other.close();
        same(asked.splice(0).join('\n'), 'document https://evil.example/top', `${one.name}: without a referrer`);
      }
      if (one.pictures) {
        await page.getByRole('button', { name: 'Show images' }).click();
        await shown(page).getByText(one.shows).first().waitFor();
        await page.waitForFunction(() => {
          const images = [...(document.querySelector('iframe.html[src$=pictures]')?.contentDocument?.images ?? [])];

          return images.length > 0 && images.every(({ complete }) => complete);
        });
        await page.waitForTimeout(WHILE_MS);
        same(asked.length > 3, true, `${one.name}: pictures that are fetched when they are wanted`);
        // For CSS images, Chromium reveals our host, and nothing more, whatever the policy is.
        const known = new RegExp(`^image \\S+( https://${node}/)?$`);
        same(
          asked
            .splice(0)
            .filter((line) => !known.test(line))
            .join('\n'),
          '',
          `${one.name}: more than pictures, or who asked`,
        );
      }
      await showRaw(page, one.text);
      await isHarmless(`${one.name}, uncleaned`);
      await page.locator('.raw').evaluate((frame) => frame.remove());
    }
  },
  { isHostile: true },
);
