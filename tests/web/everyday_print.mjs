/* Prints a long HTML message and a PDF into `facts.folder`. */
import { tile, viewer } from './attachments.mjs';
import { facts, same } from './browser.mjs';
import { browseMail, row, shown } from './mail.mjs';

await browseMail(async (page) => {
  const save = (name) => page.pdf({ path: `${facts.folder}/${name}`, format: 'A4' });

  async function untilPrintDialog(work) {
    await page.evaluate(() => {
      window.asked = new Promise((resolve) => Object.assign(window, { print: resolve }));
    });
    await work();
    await page.evaluate(() => window.asked);
  }

  await row(page, 'Minutes').click();
  await shown(page).getByText('Quoted text').waitFor();
  await save('by_browser.pdf');
  await untilPrintDialog(() => page.keyboard.press('Control+p'));
  const [own, ...strips] = await page
    .locator('.message-frame iframe')
    .evaluateAll((frames) => frames.map(({ src, sandbox }) => `${src} ${sandbox}`));
  same([...new Set(strips)].join(), own, 'the policy and the sandbox of the printed frames');
  await save('by_key.pdf');
  await page.locator('.strips').waitFor({ state: 'detached' });

  await row(page, 'Report').click();
  await tile(page, 'report.pdf').click();
  await untilPrintDialog(() => viewer(page, 'report.pdf').getByRole('button', { name: 'Print' }).click());
  await save('report.pdf');
});
