/* The console's pages for running a site.  `facts.task` names the function to run; test_operations.py checks the results. */
import { arrived, browse, check, checkHeight, facts, fill, login, open, please, same, submit } from './browser.mjs';

const item = (page, text) => page.getByRole('listitem').filter({ hasText: text });
const press = (where, name) => where.getByRole('button', { name, exact: true }).click();

async function answer(page, button, values = {}) {
  const dialog = page.getByRole('dialog').last();

  await fill(dialog, values);
  await press(dialog, button);
  await dialog.waitFor({ state: 'detached' });
}

const refusal = (page, text) => page.getByRole('alert').filter({ hasText: text }).waitFor();

/* Checks the page as it is now, filled with data.  `facts.pictures` names a directory for screenshots. */
async function inspect(page, name) {
  for (const [width, height, colorScheme] of [
    [390, 844, 'dark'],
    [1440, 900, 'light'],
  ]) {
    await page.setViewportSize({ width, height });
    await page.emulateMedia({ colorScheme });
    if (facts.pictures) await page.screenshot({ path: `${facts.pictures}/${name}-${colorScheme}.png`, fullPage: true });
    await check(page, `${name}, ${colorScheme}`);
  }
  await checkHeight(page, name);
  // The one exception: a new machine has no console yet.
  const text = (await page.locator('main').innerText()).replace('posthorn setup --join ', '');

  same(/posthorn [a-z]+ |systemctl| --[a-z]/.exec(text)?.input, undefined, 'a command');
}

/* Values that fail the test replace a working relay only if the administrator insists. */
async function editRelay(page) {
  const form = page.getByRole('dialog', { name: 'Edit the relay “relay”' });
  const question = page.getByRole('dialog', { name: 'The test failed. Save anyway?' });
  const save = async (values) => {
    await fill(form, values);
    await press(form, 'Test and save');
  };

  await press(page, 'Edit: relay');
  for (const [label, value] of Object.entries({ 'Host and port': facts.relay, Encryption: 'insecure', 'User name': 'us' }))
    same(await form.getByLabel(label, { exact: true }).inputValue(), value, label);
  await check(page, 'editing a relay');
  await save({ Encryption: { choose: 'STARTTLS' }, Password: 'right' });
  await question.getByText('set Encryption to None').waitFor();
  await press(question, 'Cancel');
  await refusal(page, 'The relay was not changed.');
  await please('check relay with off');
  await save({});
  await press(question, 'Save anyway');
  await form.waitFor({ state: 'detached' });
  await refusal(page, 'set Encryption to None');
  await please('check relay with starttls');
  await press(page, 'Edit: relay');
  await save({ Encryption: { choose: 'None: only within a private network' }, Password: 'new' });
  await form.waitFor({ state: 'detached' });
  await page.getByRole('button', { name: 'Edit: relay' }).getByText('Edit').waitFor();
  await please('check relay with off');
}

async function relays(page) {
  const custom = { 'Host and port': facts.relay, Encryption: { choose: 'None: only within a private network' } };

  await open(page, 'relays');
  await submit(page, 'Add a relay', { ...custom, 'User name': ' us ', Password: 'wrong' }, 'Add');
  await refusal(page, '535');
  await item(page, facts.relay).getByText('not in use').waitFor();
  await submit(page, 'Add a relay', { Password: 'right' }, 'Add');
  await answer(page, 'Replace');
  await item(page, 'All other domains').getByText('relay').waitFor();
  await press(page, 'Test: relay');
  await page.getByText('The relay “relay” works.').waitFor();
  await editRelay(page);
  await submit(page, 'Test message', { To: 'someone@example.net' }, 'Send');
  await page.getByText('The message was accepted.').waitFor();
  await please('defer mail');
  await submit(page, 'Test message', {}, 'Send');
  await refusal(page, 'Not sent');
  same(/To check the status/.test(await page.locator('main').innerText()), false, 'the rest of a command');
  await press(page, 'Remove: relay');
  await answer(page, 'Remove');
  await refusal(page, 'still uses');

  // A preset is only stored: its test would leave this machine.
  const preset = {
    Provider: { choose: 'Mailgun' },
    Region: { choose: 'EU' },
    'User name': 'us@example.org',
    Password: 'secret',
  };
  await submit(page, 'Add a relay', { ...preset, 'Test it, then send all mail through it': false }, 'Add');
  await item(page, 'smtp.eu.mailgun.org:587').waitFor();
  await press(page, 'Add a rule for some domains…');
  await answer(page, 'Save', {
    'Domains of the recipients': 'One.example, two.example',
    'Route 2': { choose: 'Direct delivery' },
    'Which route to take': { choose: 'shared by weight' },
    'Weight of route 1': '3',
  });
  await item(page, 'one.example').getByText('mailgun × 3, Direct delivery × 1').waitFor();
  await inspect(page, 'relays');
  await press(page, 'Remove: two.example');
  await item(page, 'two.example').waitFor({ state: 'detached' });
  await press(page, 'Add a rule for some senders…');
  await answer(page, 'Save', { 'Addresses or domains of the senders': 'News@example.org' });
  await item(page, 'Mail from news@example.org').waitFor();
  await press(page, 'Remove: news@example.org');
  await item(page, 'Mail from news@example.org').waitFor({ state: 'detached' });
}

async function access(page) {
  await open(page, 'users', facts.other, 'access');
  await submit(page, 'Share a folder', { 'Share with': 'nobody@example.org' }, 'Share');
  await refusal(page, 'nobody@example.org');
  await submit(page, 'Share a folder', { 'Share with': facts.user, Access: { choose: 'Can read and change' } }, 'Share');
  await item(page, `${facts.user}: Can read and change`).waitFor();
  await submit(page, 'Add a delegate', { Delegate: ` ${facts.user.toUpperCase()}` }, 'Add');
  await item(page, `${facts.other}*${facts.user}`).waitFor();
  await submit(page, 'Permit a sender address', { 'Sender address': '@example.org' }, 'Add');
  await page.getByRole('button', { name: 'Remove: @example.org' }).waitFor();
  await inspect(page, 'user');
  await open(page, 'devices');
  await submit(
    page,
    'Add a device',
    { Name: 'scanner', 'IP address or network': '10.0.0.20', 'Sender address': facts.other },
    'Add',
  );
  await item(page, 'Sends from 10.0.0.20').waitFor();
  await inspect(page, 'devices');
  await please('check grants');
  await press(page, 'Remove: scanner');
  await answer(page, 'Remove');
  await page.getByText('No device may send').waitFor();
  await open(page, 'users', facts.other, 'access');
  for (const grant of [`INBOX, ${facts.user}`, facts.user, '@example.org']) {
    await press(page, `Remove: ${grant}`);
    await page.getByRole('button', { name: `Remove: ${grant}`, exact: true }).waitFor({ state: 'detached' });
  }
}

async function imports(page) {
  const source = { 'Old server': facts.old, 'User name on the old server': facts.user, 'Password on the old server': 'wrong' };
  const row = page.getByRole('list', { name: 'From an IMAP server' }).getByRole('listitem');
  const again = async () => {
    await press(page, `Import again…: ${facts.other}`);
    await answer(page, 'Start import', { 'Password on the old server': facts.password });
  };

  await open(page, 'users', facts.other, 'storage');
  await page.getByRole('link', { name: 'Import mail for this user' }).click();
  await arrived(page, 'Import');
  await page.getByText('Loading…').waitFor({ state: 'detached' }); // the form below it moves
  await submit(page, 'From an IMAP server', source, 'Start import');
  await row.getByText('failed', { exact: true }).waitFor();
  await please('stall');
  await again();
  await row.getByText('running').waitFor();
  await page.reload();
  await press(page, `Cancel: ${facts.other}`);
  await row.getByText('cancelled').waitFor();
  await please('heal');
  await again();
  await row.getByText('2 messages imported.').waitFor();
  await again();
  await row.getByText('0 messages imported.').waitFor();

  const mbox = 'From a@example.net Thu Nov 29 22:33:52 2001\nFrom: a@example.net\nSubject: from a file\n\nHello.\n';
  await fill(page.getByRole('form', { name: 'From files' }), {
    'Into the folder': 'INBOX',
    'Files to import': { files: { name: 'old.mbox', mimeType: 'application/mbox', buffer: Buffer.from(mbox) } },
  });
  await item(page, 'old.mbox').getByText('1 message imported.').waitFor();
  await inspect(page, 'import');
  await open(page, 'users', facts.other, 'storage');
  const [download] = await Promise.all([
    page.waitForEvent('download'),
    page.getByRole('link', { name: 'Download all mail' }).click(),
  ]);
  await please(`check archive with ${await download.path()}`);
}

/* Returns the new key. */
async function setTarget(page, { kind, fields }) {
  await open(page, 'backups', 'target');
  const isChange = (await page.getByRole('heading', { name: 'Change the target' }).count()) > 0;

  await submit(page, 'Backup target', { 'Kind of target': { choose: kind }, ...fields }, 'Set target');
  if (isChange) await answer(page, 'Change target');
  await page.getByText(/^AGE-SECRET-KEY-/).waitFor();
  await open(page, 'devices');
  await open(page, 'backups'); // leaving the page must not lose it
  const key = await page.getByText(/^AGE-SECRET-KEY-/).textContent();
  await press(page, 'I have saved the key');
  await page.getByText(key).waitFor({ state: 'detached' }); // the buttons below it move
  return key;
}

async function backups(page) {
  let key;

  for (const target of facts.targets) {
    key = await setTarget(page, target);
    await page.getByRole('definition').filter({ hasText: target.shown }).waitFor();
    await press(page, 'Back up now');
    await page.getByText('Last backup:').waitFor();
    await submit(page, 'Check the newest backup', { 'Backup key': key }, 'Verify');
    await page.getByText('The backup is intact.').waitFor();
  }
  await inspect(page, 'backups');
  await open(page, 'backups', 'credentials');
  await submit(page, 'Change the credentials', { 'Private SSH key': facts.targets.at(-1).fields['Private SSH key'] }, 'Save');
  await page.getByRole('status').getByText('Saved.').waitFor();
  await please('delete mail');
  await open(page, 'backups', 'restore');
  await submit(page, 'Restore from a backup', { User: facts.other, 'Backup key': 'nonsense' }, 'Restore');
  await page.getByRole('alert').waitFor();
  await submit(
    page,
    'Restore from a backup',
    {
      'Backup key': key,
      Backup: { choose: await page.getByLabel('Backup', { exact: true }).locator('option').nth(1).textContent() },
    },
    'Restore',
  );
  await page.getByText('The restore has finished.').waitFor();
  await inspect(page, 'restore');
}

async function pointInTime(page) {
  const local = await page.evaluate(
    (ms) => new Date(ms - new Date().getTimezoneOffset() * 60_000).toISOString().slice(0, 19),
    facts.time_ms,
  );

  await open(page, 'users', facts.other, 'restore');
  await page.getByRole('form', { name: 'Restore to a point in time' }).getByText('More options').click();
  await submit(
    page,
    'Restore to a point in time',
    { 'Date and time': local.replace(/:00$/, ''), 'Only this folder': 'INBOX', 'Into the folder': 'Then' },
    'Restore',
  );
  await page.getByText('The restore has finished.').waitFor();
}

async function certificate(page) {
  await open(page, 'certificate');
  await submit(
    page,
    'Your own certificate',
    { Certificate: { files: facts.certificate }, 'Private key': { files: facts.wrong_key } },
    'Upload',
  );
  await refusal(page, 'does not belong');
  await submit(page, 'Your own certificate', { 'Private key': { files: facts.key } }, 'Upload');
  await page.getByText('The issuer is').waitFor();
  await page.getByRole('button', { name: 'Remove the uploaded certificate…' }).waitFor();
  await inspect(page, 'certificate');
  await press(page, 'Remove the uploaded certificate…');
  await answer(page, 'Remove');
  await page.getByRole('heading', { name: 'Self-signed' }).waitFor();
}

async function acme(page) {
  const values = {
    'Get certificates automatically, and accept the terms of the CA': true,
    'Further host names': 'imap.example.org',
  };

  await open(page, 'certificate');
  await submit(page, 'Automatic certificate', values, 'Save');
  await page.getByRole('button', { name: 'Try again' }).waitFor();
  await inspect(page, 'acme');
  await please('start the CA');
  await press(page, 'Try again');
  await page.getByRole('heading', { name: 'Issued by a CA' }).waitFor();
  await page.getByRole('definition').filter({ hasText: 'imap.example.org' }).waitFor();
}

async function loopback(page) {
  await open(page, 'nodes');
  await submit(page, 'Add a node', {}, 'Create a join token');
  await refusal(page, `For a node on this machine, enter ${facts.address} as the address.`);
  await submit(page, 'Add a node', { 'Address of this node': facts.address }, 'Create a join token');
  await page.getByText('posthorn setup --join').waitFor();
}

async function nodes(page) {
  const row = page.getByRole('row').filter({ hasText: 'laptop.example.org' });

  await open(page, 'nodes');
  await submit(
    page,
    'Add a node',
    { 'Kind of node': { choose: 'Laptop: holds only the mail of some users' }, Users: facts.other },
    'Create a join token',
  );
  const [, token] = /^posthorn setup --join (\S+)$/.exec(await page.locator('.secret code').textContent());

  await please(`join with ${token}`);
  await row.getByText(`holds only ${facts.other}`).waitFor();
  await page.getByRole('row').filter({ hasText: 'south.example.org' }).getByText(facts.version).waitFor();
  await press(page, 'Address…: south.example.org');
  await answer(page, 'Save', { 'Host and port': facts.address });
  await page.getByRole('status').getByText('Saved.').waitFor();
  await inspect(page, 'nodes');
  await open(page, 'checks');
  await press(page, 'Check the data');
  await refusal(page, 'damaged or missing');
  await inspect(page, 'checks');
  await press(page, 'Repair');
  await page.getByText('All damage was repaired.').waitFor();
  await press(page, 'Check the data');
  await page.getByText('No damage was found.').waitFor();
  await open(page, 'users', facts.other);
  await press(page, 'Is leaving…');
  await answer(page, 'Cancel', { 'Remove laptops even if they are lost or offline': true });
  await open(page, 'nodes');
  await press(page, 'Remove…: laptop.example.org');
  await answer(page, 'Remove');
  await row.waitFor({ state: 'detached' });
}

await browse(
  async (page) => {
    await login(page);
    await { relays, access, imports, backups, pointInTime, certificate, acme, loopback, nodes }[facts.task](page);
  },
  { timezoneId: 'Asia/Kolkata' }, // not the node's
);
