/* An administrator copies the router entry from the console.  With it, webmail works in the office without the Internet. */
import { browse, check, fact, facts, login, open, please } from './browser.mjs';

await browse(async (page) => {
  const section = page.getByRole('region', { name: 'Router entry for office.example.org' });

  await login(page);
  await open(page, 'nodes');
  await section.getByText('missing', { exact: true }).waitFor();
  await check(page, 'a missing router entry');
  await page.getByText('Sends no mail directly').waitFor();
  await please(`enter with ${(await fact(page, 'Lines for dnsmasq').locator('code').allInnerTexts()).join(' with ')}`);
  await section.getByText('correct', { exact: true }).waitFor();

  await please('cut');
  await page.goto(facts.webmail);
  await login(page);
  await page.getByRole('button', { name: 'Compose', exact: true }).click();
  await page.getByRole('combobox', { name: 'To' }).pressSequentially(`${facts.user},`);
  await page.locator('.composer').getByLabel('Subject').fill('Lunch');
  await page.getByRole('button', { name: 'Send', exact: true }).click();
  await please('receive');
  await page.getByRole('option', { name: /Lunch/ }).waitFor();
});
