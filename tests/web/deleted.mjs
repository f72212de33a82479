/* A user restores one deleted message; the others stay in the list. */
import { browse, facts, login } from './browser.mjs';

await browse(async (page) => {
  await login(page);
  await page.goto(new URL('#deleted', facts.url).href); // a bookmark from an earlier release
  await page.getByRole('checkbox', { name: facts.subject }).check();
  await page.getByRole('button', { name: 'Restore selected' }).click();
  await page.getByRole('status').getByText('1 message restored.').waitFor();
  await page.getByRole('checkbox', { name: 'keep me' }).waitFor();
});
