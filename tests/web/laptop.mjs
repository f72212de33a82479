/* Webmail on a thin laptop: its state, a folder for offline use, and mail, calendar and contacts without a link. */
import { check, fill, please, same } from './browser.mjs';
import { DESKTOP, dialog, entry, press, save, visit } from './calendar.mjs';
import { composerOf } from './composer.mjs';
import { browseMail, choose, folder, row, status } from './mail.mjs';

await browseMail(async (page) => {
  const state = (words) => page.getByRole('region', { name: 'Synchronization' }).getByText(words);
  const { compose, to, subject, send } = composerOf(page);

  await state('Connected and up to date').waitFor();
  await folder(page, 'Archive').hover();
  await choose(page, 'Options for Archive', 'Keep for offline use');
  await folder(page, /Archive.*Available offline/).waitFor();

  await please('disconnect');
  await page.evaluate(() => {
    Object.defineProperty(navigator, 'onLine', { value: false });
    dispatchEvent(new Event('offline'));
  });
  await state('Working offline').waitFor();
  await state('Last sync:').waitFor();
  await folder(page, 'Inbox').hover();
  await choose(page, 'Options for Inbox', 'Keep for offline use');
  await state('Inbox: 0 of 1 downloaded').waitFor();
  await folder(page, 'Archive').click();
  await row(page, 'for the trip').click();
  await page.getByRole('article').getByText('Gate 12').waitFor();
  await state('Some changes are only on this laptop').waitFor();
  await compose();
  await to.fill('bob@example.org');
  await subject.fill('from the train');
  await Promise.all([status(page, 'will be sent when this laptop is connected'), send()]);
  await state('1 message waits to be sent').waitFor();
  await check(page, 'offline');

  await visit(page, 'calendar/week.2040-07-02');
  await press(page, 'New event');
  await fill(dialog(page, 'New event'), { Title: 'Landing' });
  await save(page, dialog(page, 'New event'));
  await entry(page, 'Landing').waitFor();
  await visit(page, 'contacts');
  await press(page, 'New contact');
  await fill(dialog(page, 'New contact'), { 'First name': 'Ida' });
  await save(page, dialog(page, 'New contact'));
  await page.getByRole('heading', { name: 'Ida' }).waitFor();

  await please('offer a newer release');
  await state('This laptop needs an upgrade.').waitFor();
  const download = await page.getByRole('link', { name: 'Get it from the server' }).getAttribute('href');

  same(download, 'https://north.example.org/download/', 'the link to the upgrade');

  await please('reconnect');
  await state('Connected and up to date').waitFor();
  await state('waits to be sent').waitFor({ state: 'detached' });
  await page.evaluate(() => location.assign('#'));
  await folder(page, /Inbox.*Available offline/).hover();
  same(await state('needs an upgrade').count(), 0, 'requests for an upgrade');
  await choose(page, 'Options for Inbox', 'Keep for offline use');
  await status(page, 'Inbox is no longer kept for offline use.');
  await folder(page, /Inbox.*Available offline/).waitFor({ state: 'detached' });
}, DESKTOP);
