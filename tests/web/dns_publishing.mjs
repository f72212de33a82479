/* An administrator connects a name server, reviews and publishes the records, and enforces MTA-STS. */
import { readFileSync } from 'node:fs';

import { browse, check, checkHeight, facts, login, open, same } from './browser.mjs';

async function readRecords(page) {
  await open(page, 'domains', 'example.org');
  const mx = page.getByRole('row').filter({ hasText: 'Priority 10' });

  same((await mx.locator('.copy code').allTextContents()).join(' '), '@ north.example.org', 'the fields of MX');
  for (const name of ['Recommended', 'Optional']) {
    await page.getByRole('button', { name }).click();
    await page.getByRole('table', { name }).getByText('not set').first().waitFor();
    same(await page.locator('.mark.bad').count(), 0, `red records in ${name}`);
    await checkHeight(page, name);
  }
  const [zone] = await Promise.all([page.waitForEvent('download'), page.getByText('Download the zone file').click()]);

  same(/MX\s+10 north\.example\.org\./.test(readFileSync(await zone.path(), 'utf8')), true, 'MX in the zone file');
}

await browse(async (page) => {
  const dialog = page.getByRole('dialog');
  const press = (name, within = page) => within.getByRole('button', { name, exact: true }).click();

  await login(page);
  await readRecords(page);
  await open(page, 'domains', 'example.org', 'publishing');
  await press('Connect a DNS provider');
  await dialog.getByLabel('DNS provider', { exact: true }).selectOption('rfc2136');
  await dialog.getByLabel('Primary name server').fill(facts.server);
  await dialog.getByLabel('TSIG key name').fill('posthorn');
  await dialog.getByLabel('TSIG secret').fill('d3Jvbmc=');
  await press('Connect', dialog);
  await dialog.getByText(/rejects the TSIG key/).waitFor();
  await check(page, 'a refused key');
  await dialog.getByLabel('TSIG secret').fill(facts.secret);
  await press('Connect', dialog);
  await page.getByText('not published yet').waitFor();
  await press('Review and publish…');
  await dialog.getByText('This server also receives mail for the domain.').waitFor();
  await dialog.getByText('v=spf1 mx ip4:203.0.113.7 -all').waitFor();
  await check(page, 'the preview');
  await dialog.getByText(/Publishing diverts some or all of it/).waitFor();
  await press('Publish and divert mail', dialog);
  await page.getByText('kept up to date').waitFor();
  await page.getByLabel('Policy mode').selectOption('enforce');
  await press('Save', page.locator('form').filter({ has: page.getByLabel('Policy mode') }));
  await page.getByText('Saved.').waitFor();
  await check(page, 'a published domain');
  await press('Disconnect');
  await press('Disconnect', dialog);
  await page.getByRole('button', { name: 'Connect a DNS provider' }).waitFor();
});
