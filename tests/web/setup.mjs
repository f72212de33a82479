/* A new administrator follows the guided setup from the login link, and the overview shows the result. */
import { browse, check, checkHeight, facts, open, please, same, submit } from './browser.mjs';

const step = (page, title) => page.getByRole('button', { name: new RegExp(`^${title}`) });
const done = (page, title) => page.getByRole('button', { name: `${title} done` }).waitFor();

async function choosePassword(page) {
  await page.getByRole('heading', { name: 'Setup', exact: true }).waitFor();
  await page.getByLabel('New password').fill('Zwölf Boxkämpfer');
  await check(page, 'the first step');
  await page.getByLabel('Repeat password').fill('Zwölf Boxkämpfer');
  await page.getByRole('button', { name: 'Set password' }).click();
  await done(page, 'Choose a password');
}

async function followFixes(page) {
  await open(page, 'overview');
  await page.getByRole('heading', { name: 'Finish the setup' }).waitFor();
  const findings = page.locator('.findings > li');

  same(await findings.first().getAttribute('class'), 'is-warning', 'the first finding');
  same(await findings.getByRole('link').count(), await findings.count(), 'buttons');
  same(/posthorn [a-z]|systemctl|`/.exec(await page.getByRole('main').textContent()), null, 'a command');
  await check(page, 'the checklist');
  await checkHeight(page, 'the checklist');
  await page.getByRole('link', { name: 'Change the quota' }).click();
  await page.getByRole('heading', { name: facts.user }).waitFor();
  await open(page, 'setup');
}

/* This node can have neither public records nor a trusted certificate, so the test silences their checks. */
async function visitDnsAndCertificate(page) {
  await page.getByRole('link', { name: 'See the DNS records' }).click();
  await page.getByRole('heading', { name: 'example.org', exact: true }).waitFor();
  await page.getByRole('link', { name: 'Continue the setup' }).click();
  await step(page, 'Get a trusted certificate').click();
  await page.getByRole('link', { name: 'See the certificate' }).click();
  await page.getByRole('heading', { name: 'Certificates', exact: true }).waitFor();
  await please('silence checks');
  await page.getByRole('link', { name: 'Continue the setup' }).click();
  await done(page, 'Get a trusted certificate');
}

async function addUser(page) {
  await step(page, 'Add users').click();
  await submit(page, 'Add with a password', { 'Email address': 'cleo@example.org' }, 'Add');
  await done(page, 'Add users');
  await page.getByText('This is shown only once.').waitFor();
}

async function testMail(page) {
  const address = page.getByLabel('An address of yours');

  await step(page, 'Receive a test message').click(); // or a periodic refresh could fold it, and remove "Check again"
  await address.fill('cleo@example.org');
  await page.getByRole('button', { name: 'Send', exact: true }).click();
  await page.getByRole('alert').getByText('is in a local domain').waitFor();
  await address.fill('eve@example.net');
  await page.getByRole('button', { name: 'Send', exact: true }).click();
  await done(page, 'Send a test message');
  await please('reply');
  await page.getByRole('button', { name: 'Check again' }).click();
  await done(page, 'Receive a test message');
}

async function backUp(page) {
  await page.getByRole('link', { name: 'Set up a backup' }).click();
  await page.getByRole('heading', { name: 'Backups', exact: true }).waitFor();
  await please('back up');
  await page.getByRole('link', { name: 'Continue the setup' }).click();
  await page.getByText('The setup is complete.').waitFor();
}

async function readCharts(page) {
  const commands = [];

  page.on('request', (request) => request.url().endsWith('/api/run') && commands.push(request.postDataJSON().argv[0]));
  await open(page, 'overview');
  for (const [period, title, rows] of [
    ['24 hours', 'Messages per hour', 24],
    ['30 days', 'Messages per day', 30],
  ]) {
    await page.getByRole('button', { name: period }).click();
    const chart = page.getByRole('figure').filter({ hasText: title });

    await chart.locator('canvas').waitFor();
    await chart.getByText('Sent 1').waitFor();
    if (rows === 24) await chart.getByText('Show as a table').click();
    await chart.getByRole('table').waitFor();
    same(await chart.getByRole('rowheader').count(), rows, 'rows of the chart');
  }
  await page.getByRole('img', { name: 'Chart: Disk use' }).locator('canvas').waitFor();
  await check(page, 'the charts');
  same(await page.getByText('Finish the setup').count(), 0, 'checklists');
  same(commands.includes('queue'), false, 'the overview lists the queue');
}

await browse(async (page) => {
  await choosePassword(page);
  await followFixes(page);
  await please('fix the quota');
  await visitDnsAndCertificate(page);
  await addUser(page);
  await testMail(page);
  await backUp(page);
  await readCharts(page);
});
