/* A keyboard user reads, moves and searches messages. */
import { browseMail, folder, row, stored } from './mail.mjs';

await browseMail(async (page) => {
  const press = async (...keys) => {
    for (const key of keys) await page.keyboard.press(key);
  };
  const told = (words) => page.getByRole('status').filter({ hasText: words }).waitFor();

  const typing = page.getByRole('dialog').locator('input:focus');

  await row(page, 'first').waitFor();
  await press('?');
  await page.getByRole('dialog').getByText('to a folder').first().waitFor();
  await press('Escape');
  await page.getByRole('dialog').waitFor({ state: 'detached' });
  await press('Home', 'Enter');
  await page.getByRole('heading', { name: 'third' }).waitFor();
  await press('j');
  await page.getByRole('heading', { name: 'second' }).waitFor();
  await press('e');
  await told('1 conversation moved to Archive.');
  await row(page, 'second').waitFor({ state: 'detached' });
  await page.getByRole('heading', { name: 'first' }).waitFor();
  await press('z', 'Escape');
  await row(page, 'second').waitFor();
  await page.locator('#list:focus').waitFor();

  await press('Home', 'Shift+ArrowDown', 'Shift+ArrowDown');
  await told('3 selected');
  await press('v');
  await typing.waitFor();
  await page.keyboard.type('Papers');
  await press('Enter');
  await told('3 conversations moved to Papers.');
  await press('g');
  await typing.waitFor();
  await page.keyboard.type('papers');
  await press('Enter');
  await page.getByRole('heading', { name: 'Papers' }).waitFor();
  await row(page, 'first').waitFor();

  await press('/');
  await page.keyboard.type('subject:second');
  await told('1 conversation');
  await press('Enter', 'Enter');
  await page.getByRole('heading', { name: 'second' }).waitFor();
  await press('u');
  await folder(page, 'Papers').filter({ hasText: '2 unread' }).waitFor();
  await press('Escape');
  await row(page, 'first').waitFor();
  await stored(page, 'Email/set', () => press('Home', '#'));
  await told('1 conversation moved to Trash.');
});
