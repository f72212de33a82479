/* A user forwards messages and sends a draft of another client; test_fidelity.py examines what arrives. */
import { check, facts, same } from './browser.mjs';
import { browseMail, folder, row } from './mail.mjs';

const NOTE = 'See <below> & pay.\n';

await browseMail(async (page) => {
  const letter = page.locator('.composer');
  const text = letter.getByRole('textbox', { name: 'Text' });
  const included = page.frameLocator('iframe.original');

  async function open(subject, button) {
    await row(page, subject).first().click();
    await page.getByRole('heading', { name: subject, level: 1 }).waitFor();
    await page.getByRole('button', { name: button, exact: true }).click();
  }

  async function forward(subject) {
    await open(subject, 'Forward');
    await letter.getByRole('combobox', { name: 'To' }).fill(`${facts.other},`);
  }

  async function send() {
    await letter.getByRole('button', { name: 'Send later…' }).waitFor();
    const submitted = page.waitForResponse((response) => response.request().postData()?.includes('"EmailSubmission/set"'));

    await letter.getByRole('button', { name: 'Send', exact: true }).click();
    await submitted;
  }

  for (const subject of ['pieces', 'long', 'plain']) {
    await forward(subject);
    await send();
  }

  await forward('shortened');
  await letter.getByRole('button', { name: 'Edit as plain text…' }).click();
  await page.getByRole('button', { name: 'Convert' }).click();
  await letter.getByText('code.gif').waitFor();
  await text.fill((await text.inputValue()).replace('Grüße', 'Regards'));
  await send();

  // This one is saved and reopened, and outlives the message that it forwards.
  await forward('boarding pass');
  await text.pressSequentially(NOTE);
  const typed = await text.inputValue();
  await letter.getByText('Saved', { exact: true }).waitFor();
  await check(page, 'a forward');
  await letter.getByRole('button', { name: 'Close, and keep the draft' }).click();
  await page.getByRole('button', { name: 'Delete', exact: true }).click();
  await folder(page, 'Trash').click();
  await open('boarding pass', 'Delete');
  await page.getByRole('dialog').getByRole('button', { name: 'Delete' }).click();
  await page.getByText('1 conversation deleted.').waitFor();
  await folder(page, 'Drafts').click();
  await open('Fwd: boarding pass', 'Continue editing');
  same(await text.inputValue(), typed, 'the text of the reopened draft');
  await text.fill(`Again: ${typed}`);
  await letter.getByText('Saving…').waitFor();
  await letter.getByText('Saved', { exact: true }).waitFor();
  await page.reload();
  same(
    await included.getByAltText('code').evaluate((image) => image.decode().then(() => image.naturalWidth)),
    1,
    'the inline image',
  );
  await send();

  await open('written elsewhere', 'Continue editing');
  await included.getByText('Grüße').waitFor();
  await send();
});
