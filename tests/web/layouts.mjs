/* Each message of layouts/ looks in web mail as it does when the browser shows its HTML directly, with remote content blocked. */
import { readdirSync, readFileSync } from 'node:fs';

import { same } from './browser.mjs';
import { browseMail, row, shown } from './mail.mjs';

const FOLDER = new URL('layouts/', import.meta.url);

/* Runs in the browser: returns a line for each element, with its box and its style. */
function describe(body, selector) {
  const properties = [
    'color',
    'background-color',
    'direction',
    'unicode-bidi',
    'font-family',
    'font-size',
    'list-style-type',
    'text-align',
    'text-decoration-line',
    'vertical-align',
    'border-top-color',
  ];

  return [...body.querySelectorAll(selector)].map((element) => {
    const { x, y, width, height } = element.getBoundingClientRect();
    const style = getComputedStyle(element);

    return [
      element.localName,
      ...[x, y, width, height].map(Math.round),
      ...properties.map((name) => style.getPropertyValue(name)),
      element.start,
      element.reversed,
      element.value,
      element.lang,
    ].join(' ');
  });
}

await browseMail(
  async (page, context) => {
    const direct = await context.newPage();

    await direct.route('**', (route) => route.abort());
    for (const name of readdirSync(FOLDER)) {
      await row(page, name.replace('.html', '')).click();
      await page.getByRole('heading', { name: name.replace('.html', '') }).waitFor();
      await shown(page).locator('table').waitFor();
      await direct.setViewportSize({
        width: await shown(page)
          .locator('html')
          .evaluate(() => innerWidth),
        height: 2000,
      });
      await direct.setContent(readFileSync(new URL(name, FOLDER), 'utf8'));
      const selector = name === 'forms.html' ? 'td, p, b' : '*'; // controls and frames are replaced
      const wanted = await direct.locator('body').evaluate(describe, selector);
      const found = await shown(page).locator('body').evaluate(describe, selector);

      for (const [i, line] of wanted.entries()) same(found[i], line, `${name}, element ${i}`);
      same(
        await shown(page)
          .locator('html')
          .evaluate(() => document.scrollingElement.scrollHeight <= innerHeight),
        true,
        `${name} fits`,
      );
    }

    // What cannot be shown as it is, is replaced by what it says.
    await row(page, 'controls').click();
    await shown(page).getByText('Tasks').waitFor();
    same(
      (await shown(page).locator('body').innerText()).replace(/\s+/g, ' ').trim(),
      'Tasks ☑ paid ☐ shipped large Confirm no video no script <b>as is</b> [x^2]',
      'the replacements',
    );
    same(
      await shown(page)
        .getByAltText('a square')
        .evaluate((image) => image.decode().then(() => image.width)),
      30,
      'the SVG',
    );

    await shown(page).getByRole('link', { name: 'Tasks' }).click();
    await shown(page).locator('p:target').waitFor(); // a link within the message

    // The buttons stay where they are while a message loads, so that no click misses them.
    const reply = page.getByRole('button', { name: 'Reply', exact: true });
    let release;
    const released = new Promise((resolve) => {
      release = resolve;
    });

    await page.route('**/jmap/download/**', (route) => released.then(() => route.continue()));
    await row(page, 'inline images').click();
    await page.getByRole('heading', { name: 'inline images' }).waitFor();
    const loading = await reply.boundingBox();
    release();
    await shown(page).getByAltText('untyped').waitFor();
    same((await reply.boundingBox()).y, loading.y, 'the place of the Reply button');

    // Inline images are shown whatever their type and wherever they are named; other parts are listed.
    for (const alt of ['untyped', 'spaces', 'comment', 'ampersand']) {
      same(
        await shown(page)
          .getByAltText(alt)
          .evaluate((image) => image.decode().then(() => image.naturalWidth)),
        1,
        `the image "${alt}"`,
      );
    }
    same(
      await shown(page)
        .getByText('styled')
        .evaluate((p) => p.style.backgroundImage.includes('blob:')),
      true,
      'the background',
    );
    same((await page.locator('.tile-name').allInnerTexts()).join(), 'terms.pdf', 'the attachments');

    await row(page, 'charset in the HTML').filter({ hasText: 'Счёт' }).click();
    await shown(page).getByText('Счёт').waitFor();

    await row(page, 'flowed').click();
    await page.locator('.text').getByText('From here on, one unbroken line.').waitFor();
  },
  { viewport: { width: 1440, height: 900 } },
);
