/* Contacts are created, edited, grouped, imported, exported and deleted; a sender is added; and addresses are completed. */
import { readFileSync } from 'node:fs';

import { facts, fill, please, same } from './browser.mjs';
import { browseCalendar, dialog, press, save, visit } from './calendar.mjs';
import { choose, row, status } from './mail.mjs';

await browseCalendar(async (page) => {
  const link = (name) => page.locator('.contact-list').getByRole('link', { name });
  const file = (name, base64) => ({ name, mimeType: 'application/octet-stream', buffer: Buffer.from(base64, 'base64') });

  await visit(page, 'contacts');
  await press(page, 'New group');
  await fill(page.getByRole('dialog'), { Name: 'Choir' });
  await press(page, 'Create');
  await page.getByRole('link', { name: 'Choir' }).waitFor();
  await press(page, 'New contact');
  let editor = dialog(page, 'New contact');
  await fill(editor, { 'First name': 'Ida', 'Last name': 'Noddack', 'Email address': 'ida@', Phone: '030 123', Choir: true });
  await press(editor, 'Save');
  await editor.getByText('is not an email address').waitFor();
  await fill(editor, { 'Email address': 'rhenium@example.net' });
  await editor.locator('[type=file]').setInputFiles(file('ida.png', facts.photo));
  await editor.getByRole('img', { name: 'Photo' }).waitFor();
  await save(page, editor);
  await page.locator('.contact').getByRole('img', { name: 'Photo' }).waitFor();
  await page.getByRole('link', { name: 'Choir' }).click();
  await page.getByText('1 contact', { exact: true }).waitFor();

  await page.getByRole('link', { name: 'All contacts' }).click();
  await page.getByRole('heading', { name: 'All contacts' }).waitFor();
  await page.getByRole('searchbox').fill('MULLER');
  await page.getByText('1 contact', { exact: true }).waitFor();
  await page.getByRole('searchbox').fill('');
  await link('Apple').click();
  await page.getByText('Boat', { exact: true }).waitFor();
  await press(page, 'Edit');
  editor = dialog(page, 'Edit contact');
  await fill(editor, { 'First name': 'Pear', Phone: '+1 555 0199', Suppliers: true });
  await save(page, editor);
  await link('Alan Turing').click();
  await page.getByRole('heading', { name: 'Alan Turing' }).waitFor();
  await press(page, 'Delete');
  await link('Alan Turing').waitFor({ state: 'detached' });
  await please('add elsewhere');
  await link('From the phone').waitFor();

  await choose(page, 'Options for Contacts', 'Import…');
  await page.getByLabel('Contacts file').setInputFiles(file('old.vcf', facts.file));
  await press(page, 'Import');
  await status(page, 'Added: 1.');
  await link('Jörg Bär').waitFor();
  const [download] = await Promise.all([page.waitForEvent('download'), choose(page, 'Options for Contacts', 'Export')]);
  same(readFileSync(await download.path(), 'utf8').match(/^FN:/gm).length, 8, 'exported cards');
  await choose(page, 'Options for Contacts', 'Import…');
  await page.getByLabel('Contacts file').setInputFiles(file('google.csv', facts.table));
  await press(page, 'Import');
  await link('Emmy Noether').click();
  await page.getByText('Rings\nIdeals').waitFor();
  same((await page.getByText('Rings').innerText()).trim(), 'Rings\nIdeals', 'the lines of a note');
  await link('Marie Curie').click();
  await page.getByRole('heading', { name: 'Marie Curie' }).waitFor();
  await press(page, 'Edit');
  editor = dialog(page, 'Edit contact');
  await fill(editor, { Company: 'Radium Institute' });
  await save(page, editor);
  await page.getByRole('link', { name: 'Colleagues' }).click();
  await link('Great hall').waitFor();

  await page.getByRole('link', { name: 'Mail', exact: true }).click();
  await row(page, 'Greetings').click();
  await press(page, 'Add the sender to your contacts');
  await status(page, 'Lise Meitner was added');
  await page.getByRole('button', { name: 'Add the sender to your contacts' }).waitFor({ state: 'detached' });
  await press(page, 'Compose');
  await page.getByRole('combobox', { name: 'To', exact: true }).fill('nodd');
  await page.getByRole('option', { name: 'Ida Noddack rhenium@example.net' }).waitFor();
  await page.getByRole('combobox', { name: 'To', exact: true }).fill('cho');
  await page.getByRole('option', { name: 'Choir group of 1 address' }).click();
  await page.getByRole('list', { name: 'To: selected' }).getByText('rhenium@example.net').waitFor();
});
