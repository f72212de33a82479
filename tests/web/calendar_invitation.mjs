/* Messages whose sender is not proved change the calendar only when the user says so. */
import { check, please, same } from './browser.mjs';
import { press } from './calendar.mjs';
import { browseMail, row } from './mail.mjs';

await browseMail(
  async (page) => {
    const card = page.locator('.invitation');

    async function open(subject, text) {
      await row(page, subject).click();
      await page.getByRole('heading', { name: subject }).waitFor();
      await card.getByText(text).waitFor();
    }

    await open('First', 'Budget review');
    await check(page, 'an invitation with a conflict');
    await press(card, 'Accept');
    await card.getByText('The event is in “Calendar”.').waitFor();
    await card.getByText('You accepted.').waitFor();
    await please('check with 02 0900-1000 ACCEPTED');
    await open('Forged', 'may be forged');
    same(await card.getByRole('button', { name: 'Update my calendar' }).count(), 0, 'offers for a forged update');
    await open('Second', 'does not have this change yet');
    await press(card, 'Update my calendar');
    await card.getByText('The event is in “Calendar”.').waitFor();
    await please('check with 02 1300-1400 NEEDS-ACTION');
    await open('First', 'out of date');
    same(await card.getByRole('button').count(), 0, 'buttons of an outdated invitation');
    await open('Last', 'does not have this change yet');
    await press(card, 'Update my calendar');
    await card.getByText('as cancelled').waitFor();
    await open('Ticket', 'You are free');
    await press(card, 'Add to my calendar');
    await card.getByText('The event is in “Calendar”.').waitFor();
  },
  { timezoneId: 'Europe/Berlin' },
);
