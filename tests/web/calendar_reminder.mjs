/* Eleven minutes pass while the user reads mail.  The reminder is snoozed, and then dismissed. */
import { browse, check, facts, login } from './browser.mjs';

facts.url = new URL('/mail/', facts.url).href;
await browse(async (page) => {
  await page.clock.install();
  await login(page);
  await page.waitForResponse(async (response) => {
    await page.clock.runFor(20_000);
    return response.request().method() === 'REPORT';
  });
  await page.clock.fastForward('11:00');
  const reminders = page.getByRole('complementary', { name: 'Reminders' });

  await reminders.getByRole('link', { name: 'Tea' }).click();
  await page.locator('.ec-event', { hasText: 'Tea' }).waitFor();
  await check(page, 'a reminder');
  await reminders.getByRole('button', { name: 'Again in 5 minutes' }).click();
  await reminders.waitFor({ state: 'detached' });
  await page.clock.fastForward('05:30');
  await reminders.getByRole('button', { name: 'Dismiss' }).click();
  await reminders.waitFor({ state: 'detached' });
});
