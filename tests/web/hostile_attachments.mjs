/* Malicious files are harmless in the viewer: those of hostile/ as HTML attachments, in an attached message and in winmail.dat, and
 * scripts in SVG, PDF and an invitation. */
import { readdirSync, readFileSync } from 'node:fs';

import { decoded, tile, viewer } from './attachments.mjs';
import { facts, same } from './browser.mjs';
import { browseMail, row } from './mail.mjs';

const FOLDER = new URL('hostile/', import.meta.url);

await browseMail(
  async (page, context) => {
    const seen = []; // dialogs, and requests to other hosts

    page.on('dialog', (dialog) => dialog.dismiss().then(() => seen.push(dialog.message())));
    await context.route(
      (url) => url.protocol.startsWith('http') && url.host !== new URL(facts.url).host,
      async (route) => {
        seen.push(route.request().url());
        await route.abort();
      },
    );

    async function view(name, inspect) {
      await tile(page, name).click();
      await inspect(viewer(page, name));
      await viewer(page, name).getByRole('button', { name: 'Close' }).click(); // nothing covers it
      await viewer(page, name).waitFor({ state: 'detached' });
      same(await page.evaluate(() => window.ran), undefined, `${name}: a script that ran`);
      same(seen.join('\n'), '', `${name}: dialogs and requests`);
      same(context.pages().length, 1, `${name}: windows`);
    }

    async function viewHtml(name, source = name) {
      const text = readFileSync(new URL(source, FOLDER), 'utf8');
      const stated = (what) => text.match(new RegExp(`^${what}: (.*?)(?: -->)?$`, 'm'))[1];

      await view(name, async (dialog) => {
        const frame = dialog.frameLocator('iframe');

        await frame.getByText(stated('shows')).first().waitFor();
        same(await frame.locator(stated('lacks')).count(), 0, `${name}: ${stated('lacks')}`);
      });
    }

    await row(page, 'Hostile').click();
    await page.getByRole('heading', { name: '<img src=https://evil.example/x' }).waitFor();
    same(await page.locator('.invitation :is(img, a[href^=javascript])').count(), 0, 'markup of the invitation');
    for (const name of readdirSync(FOLDER)) await viewHtml(name);
    await viewHtml('scripts.eml', 'scripts.html');
    await viewHtml('scripts.dat', 'scripts.html');
    await view('drawing.svg', async (dialog) => {
      await decoded(dialog.locator('img[src^="data:"]')); // which has no origin, even in a tab of its own
    });
    await view('action.pdf', (dialog) => dialog.getByText('Sheet 1').waitFor());
    await view('page.png', (dialog) => dialog.getByText('This image is damaged').waitFor());
  },
  { isHostile: true },
);
