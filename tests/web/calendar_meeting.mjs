/* Ada looks at Bob's busy times, finds a time for him and a room, and invites them.  He accepts in his mail; she sees that at once,
 * moves the meeting, and cancels it. */
import { facts, fill, login, please, same } from './browser.mjs';
import { browseCalendar, DESKTOP, dialog, drag, entry, pointAt, press, save, visit } from './calendar.mjs';
import { row } from './mail.mjs';

await browseCalendar(async (page, context) => {
  await press(page, 'Show a colleague or a room');
  await page.getByLabel('Colleague', { exact: true }).fill(facts.guest);
  await press(page.getByRole('dialog'), 'Show');
  await entry(page, `${facts.guest}, 10:00–12:00, Wednesday`).waitFor();
  await visit(page, 'calendar/day.2040-07-03');
  await entry(page, `${facts.guest}, 14:00–15:30, Tuesday`).waitFor();
  await drag(page, await pointAt(page, 1, 13.5), await pointAt(page, 1, 14.25));

  const editor = dialog(page, 'New event');
  const bob = editor.getByRole('list', { name: 'Availability' }).getByRole('listitem').filter({ hasText: facts.guest });
  await bob.getByText('busy').waitFor();
  await press(editor, 'Find the next free time');
  await bob.getByText('free').waitFor();
  same(await editor.getByLabel('Start time').inputValue(), '15:30', 'the free time');
  await fill(editor, { Title: 'Kick-off', Room: { choose: 'Great hall (free)' } });
  same(await editor.getByLabel('Location').inputValue(), 'Great hall', 'the location');
  await save(page, editor);
  await entry(page, 'Kick-off').click();
  const guests = dialog(page, 'Kick-off').getByRole('listitem');
  await guests.filter({ hasText: facts.room }).getByText('accepted').waitFor();

  const options = {
    ...DESKTOP,
    ignoreHTTPSErrors: true,
    locale: 'en-GB',
    timezoneId: 'Europe/London',
    serviceWorkers: 'block',
  };
  const other = await (await context.browser().newContext(options)).newPage();
  await other.goto(facts.url);
  await login(other, facts.guest, facts.guestPassword);
  await row(other, 'Kick-off').click();
  await other.getByText('The event is in “Calendar”.').waitFor();
  await press(other, 'Accept');
  await guests.filter({ hasText: facts.guest }).getByText('accepted').waitFor();
  await please('check answers');
  await other.getByRole('link', { name: 'Show the day' }).click();
  await other.locator('button[aria-label="Kick-off, 14:30–15:30, Tuesday, 3 July 2040"]').waitFor();

  await press(page, 'Delete');
  await press(dialog(page, 'Delete “Kick-off”?'), 'Delete');
  await other.locator('button[aria-label$=cancelled]').waitFor();
});
