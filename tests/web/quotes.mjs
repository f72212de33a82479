/* The quote in a plain-text reply says what the message says.  `facts.quotes`: { subject: the text that is quoted }. */
import { facts, same } from './browser.mjs';
import { browseMail, row } from './mail.mjs';

await browseMail(async (page) => {
  const letter = page.locator('.composer');

  await page.goto(`${facts.url}#settings/general`);
  await page.getByLabel('Write messages as').selectOption('Plain text');
  await page.goto(`${facts.url}#`);
  for (const [subject, wanted] of Object.entries(facts.quotes)) {
    await row(page, subject).click();
    await page.getByRole('heading', { name: subject }).waitFor();
    await page.getByRole('button', { name: 'Reply', exact: true }).click();
    const text = await letter.getByRole('textbox', { name: 'Text' }).inputValue();

    same(text.split(' wrote:\n')[1].replace(/^> ?/gm, '').trimEnd(), wanted, subject);
    await letter.getByRole('button', { name: 'Close, and keep the draft' }).click();
    await letter.waitFor({ state: 'detached' });
  }
});
