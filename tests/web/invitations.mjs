/* A user in New York answers an invitation from Berlin, and changes the answer. */
import { check, same } from './browser.mjs';
import { browseMail, row } from './mail.mjs';

await browseMail(
  async (page) => {
    async function openCard(name) {
      await row(page, name).click();
      return page.getByRole('region', { name, exact: true }).and(page.locator('.invitation'));
    }

    let card = await openCard('Planung für Juli');
    await card.getByText(/3 July 2040.*10:00.*11:00/).waitFor();
    await card.getByText('Updated invitation').waitFor();
    await card.getByText('Every week on Tuesday, 4 times').waitFor();
    await page.getByRole('link', { name: 'Download invite.ics' }).waitFor();
    await card.getByRole('button', { name: 'Accept' }).click();
    await card.getByText('You accepted.').waitFor();
    await check(page, 'an invitation');
    await page.reload();
    await card.getByRole('button', { name: 'Accept', pressed: true }).waitFor();
    await card.getByRole('button', { name: 'Decline' }).click();
    await card.getByText('You declined.').waitFor();

    for (const [name, text] of [
      ['Called off', 'This event has been cancelled.'],
      ['Answered', 'Cleo has declined the invitation.'],
    ]) {
      card = await openCard(name);
      await card.getByText(text).waitFor();
      same(await card.getByRole('button').count(), 0, `${name}: buttons`);
    }

    card = await openCard('Orphaned');
    await card.getByRole('button', { name: 'Maybe' }).click();
    await card.getByRole('alert').getByText('nobody@example.org').waitFor();
    same(await card.getByRole('button', { pressed: true }).count(), 0, 'an answer that was refused');
  },
  { timezoneId: 'America/New_York' },
);
