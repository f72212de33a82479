/* A conversation as cards: previews, details, quotes, direction, the source, printing, and a wide message on a phone. */
import { readFile } from 'node:fs/promises';

import { check, same } from './browser.mjs';
import { browseMail, row, shown } from './mail.mjs';

await browseMail(
  async (page) => {
    const [first, second, last] = [0, 1, 2].map((i) => page.getByRole('article').nth(i));
    const direction = (text) => last.getByText(text).evaluate((element) => getComputedStyle(element).direction);

    async function choose(card, name) {
      await card.getByRole('button', { name: 'Message options' }).click();
      await page.getByRole('menuitem', { name }).click();
    }

    await row(page, 'the horn').click();
    await first.getByRole('button', { name: 'Cleo The question', expanded: false }).waitFor();
    await last.getByText('Replies go to desk@example.com').waitFor();
    same(await last.locator('blockquote:visible').innerText(), 'a short quote\n', 'the quotes that are shown');
    same(`${await direction('שלום')} ${await direction('The answer')}`, 'rtl ltr', 'the directions');
    await last.getByText('Quoted text').click();
    await last.getByText('old line 11').waitFor();
    same(await last.getByText('dora@example.net').isVisible(), false, 'the folded details');
    await last.getByRole('button', { name: 'to me, Dora' }).click();
    await last.getByText('dora@example.net').waitFor();
    await check(page, 'a conversation');

    await second.getByRole('button', { name: 'Cleo' }).click();
    await shown(page).getByText('Quoted text').waitFor();
    same(await shown(page).getByText('old line 11').isVisible(), false, 'the quote in HTML');
    await shown(page).getByText('Quoted text').click();
    await page.waitForFunction(() => {
      const frame = document.querySelector('iframe.html');

      return frame.contentDocument.querySelector('blockquote').getBoundingClientRect().bottom <= frame.offsetHeight;
    });

    await choose(first, 'View source');
    await page.getByRole('dialog').getByText('Message-ID: <horn@example.net>').waitFor();
    const [file] = await Promise.all([
      page.waitForEvent('download'),
      page.getByRole('button', { name: 'Download original' }).click(),
    ]);
    same(file.suggestedFilename(), 'the horn.eml', 'the name of the original');
    same((await readFile(await file.path(), 'utf8')).endsWith('\r\n\r\nThe question\r\n'), true, 'the original');
    await page.getByRole('dialog').getByRole('button', { name: 'Close' }).click();

    // A collapsed message is loaded before it is printed, alone and with its header fields.
    await page.evaluate(() => {
      window.print = () => {
        window.printed = document.querySelector('.message:not(.not-printed) .text')?.textContent;
      };
    });
    await choose(first, 'Print message');
    await page.waitForFunction(() => window.printed === 'The question\n');
    await page.emulateMedia({ media: 'print' });
    same(await page.getByRole('article').count(), 1, 'the printed messages');
    await page.getByRole('article').getByRole('definition').getByText('cleo@example.net').waitFor();
    await page.emulateMedia({ media: 'screen' });

    await row(page, 'wide').click();
    await shown(page).getByText('right edge').waitFor();
    await page.setViewportSize({ width: 390, height: 844 });
    await page.waitForFunction(() => {
      const frame = document.querySelector('iframe.html');

      return frame.offsetWidth >= 640 && frame.getBoundingClientRect().right <= innerWidth;
    });
  },
  { viewport: { width: 1440, height: 900 } },
);
