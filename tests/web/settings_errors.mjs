/* An error shows no shell command.  After a failover, the pages that need the stopped node say so, and the others work. */
import { browse, login, open, please, same } from './browser.mjs';

await browse(async (page) => {
  await login(page);
  await open(page, 'settings', 'deleted');
  await page.getByRole('checkbox', { name: 'deleted' }).check();
  await page.getByRole('button', { name: 'Restore selected' }).click();
  const error = await page.getByRole('alert').filter({ hasText: 'delete mail or raise the limit' }).innerText();
  same(/posthorn|user set/.test(error), false, error);

  await open(page, 'settings', 'general');
  await please('stop north');
  await page.getByLabel('Message list').selectOption('Compact');
  await page.getByText('Saved.', { exact: true }).waitFor();
  await open(page, 'settings', 'filters');
  const link = page.getByRole('link', { name: 'Log in at south.example.org' });
  same(new URL(await link.getAttribute('href')).hash, '#settings/filters', 'the page at the other node');
});
