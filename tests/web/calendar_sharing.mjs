/* A calendar is shared, published and hidden, and another is subscribed to.  Others' changes appear without a reload. */
import { facts, fill, please } from './browser.mjs';
import { browseCalendar, dialog, entry, press } from './calendar.mjs';
import { choose } from './mail.mjs';

await browseCalendar(async (page) => {
  const share = dialog(page, 'Share “Family”');

  await choose(page, 'Options for Family', 'Share…');
  await fill(share, { Colleague: facts.other, Access: { choose: 'Write' } });
  await press(share, 'Share');
  await share.getByLabel(`Access of ${facts.other}`).waitFor();
  await please('write as bob');
  await entry(page, 'Picnic').waitFor();
  await press(share, `Remove ${facts.other}`);
  await share.getByLabel(`Access of ${facts.other}`).waitFor({ state: 'detached' });
  await press(share, 'Publish: Whole calendar');
  const { pathname } = new URL(await share.locator('code').innerText());
  await please(`fetch with ${pathname} with 200`);
  await press(share, 'Revoke: Whole calendar');
  await press(dialog(page, 'Revoke the link?'), 'Revoke');
  await share.locator('code').waitFor({ state: 'detached' });
  await please(`fetch with ${pathname} with 404`);
  await press(share, 'Done');

  await please('add to projects');
  await entry(page, 'Busy, 16:00–17:00').waitFor();
  await please('revoke projects');
  await entry(page, 'Site visit').waitFor({ state: 'detached' });
  await page.getByRole('checkbox', { name: 'Family' }).uncheck();
  await entry(page, 'Dentist').waitFor({ state: 'detached' });

  for (const [name, file] of [
    ['Holidays', 'holidays.ics'],
    ['Mistyped', 'holiday.ics'],
  ]) {
    await press(page, 'Subscribe…');
    await fill(page.getByRole('dialog'), { 'Address of the calendar': ` ${facts.feed}/${file} `, Name: name });
    await press(page.getByRole('dialog'), 'Subscribe');
    await page.locator('dialog').waitFor({ state: 'detached' });
  }
  await entry(page, 'Summer fête').waitFor();
  await page.getByText('Not up to date: HTTP status 404').waitFor();
  await choose(page, 'Options for Holidays', 'Unsubscribe');
  await press(page.getByRole('dialog'), 'Unsubscribe');
  await entry(page, 'Summer fête').waitFor({ state: 'detached' });
});
