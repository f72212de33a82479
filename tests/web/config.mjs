/* An administrator changes settings for all nodes and for one, sees a file's override, and confirms a shorter retention. */
import { browse, check, fill, login, open } from './browser.mjs';

await browse(async (page) => {
  const dialog = page.getByRole('dialog').last();
  const press = (name, within = page) => within.getByRole('button', { name }).click();
  const row = (section, text) => page.getByRole('list', { name: section }).getByRole('listitem').filter({ hasText: text });
  const nameFolder = (name) => fill(dialog, { 'Another folder': { choose: 'Enter a name…' }, 'Name of the folder': name });

  async function change(label, value, node) {
    await press(`Change: ${label}`);
    if (node) await dialog.getByLabel('Applies to').selectOption({ label: node });
    await dialog.getByLabel('Value').fill(value);
    await press('Save', dialog);
  }

  await login(page);
  await open(page, 'settings', 'spam');
  await row('Spam', 'Greylisting').getByText('south.example.org: 9 seconds overridden by its file').waitFor();
  await change('Delay for suspicious mail', '10');
  await row('Spam', 'Delay for suspicious mail: 10 minutes').getByText('Default: 4 minutes').waitFor();
  await open(page, 'settings');
  await change('Largest message', 'huge');
  await dialog.getByText(/from 64K to 64M, not/).waitFor();
  await check(page, 'a refused value');
  await dialog.getByLabel('Value').fill('25 MB');
  await press('Save', dialog);
  await row('Mail', 'Largest message: 25 MiB').getByText('set for all nodes').waitFor();
  await change('Largest message', '10M', 'south.example.org');
  await row('Mail', 'Largest message').getByText('south.example.org: 10 MiB set for this node').waitFor();
  await open(page, 'settings', 'retention');
  await press('Change: Empty folders automatically');
  await dialog.getByLabel('Days in Trash').fill('7');
  await nameFolder('News, "old" 2');
  await dialog.getByLabel('Days in that folder').fill('90');
  await press('Save', dialog);
  await dialog.getByText('0 messages are older than the new time').waitFor();
  await press('Shorten the time', dialog);
  await row('Retention', 'Trash 7 days, Junk 30 days, News, "old" 2 90 days').waitFor();
  await press('Change: Empty folders automatically');
  await nameFolder('trash'); // as the page names it, in any case
  await dialog.getByLabel('Days in that folder').fill('8');
  await press('Save', dialog);
  await row('Retention', 'automatically: Trash 8 days, Junk 30 days, News').waitFor();
  for (const [folder, days] of [
    ['Keep', '0'],
    ['Trash', '9'],
  ]) {
    await press('Change: Empty folders automatically');
    await nameFolder(folder);
    await dialog.getByLabel('Days in that folder').fill(days);
    await press('Save', dialog);
    await row('Retention', new RegExp(`Trash ${folder === 'Trash' ? 9 : 8} days, .*Keep no limit`)).waitFor();
  }
  await change('Keep the message trace', '0');
  await row('Retention', 'Keep the message trace: Off').waitFor();
  await open(page, 'trace');
  await page.getByText('The message trace is turned off').waitFor();
  await open(page, 'settings', 'cluster');
  await change('Time until others send', '');
  await row('Servers', 'server’s mail: Off').waitFor();
  await open(page, 'settings', 'changes');
  await page.getByRole('row', { name: 'automatically Trash 7 days, Junk 30 days' }).waitFor();
  await open(page, 'settings');
  await press('Change: Largest message');
  await press('Reset to 50 MiB', dialog);
  await row('Mail', 'Largest message: 50 MiB').waitFor();
  await check(page, 'the settings');
});
