/* A user writes to two recipients with an attachment, undoes the send, sends again, and replies to a message. */
import { check, facts, please, same } from './browser.mjs';
import { browseMail, folder, row } from './mail.mjs';

await browseMail(async (page) => {
  const letter = page.locator('.composer');
  const to = letter.getByRole('combobox', { name: 'To' });
  const text = letter.getByRole('textbox', { name: 'Text' });
  const saved = letter.getByText('Saved', { exact: true });

  // Cleo has written before, so her name is completed.  The rest uses the keyboard.
  await page.getByRole('button', { name: 'Compose', exact: true }).click();
  await letter.getByRole('button', { name: 'Plain text' }).click();
  await letter.locator('textarea').waitFor();
  await to.pressSequentially('cle');
  await letter.getByRole('option', { name: /Cleo/ }).waitFor(); // her row in the inbox is an option, too
  await page.keyboard.press('Enter');
  await page.keyboard.type(`${facts.other},`);
  await letter.getByRole('button', { name: `Remove ${facts.other}` }).waitFor();
  await letter.getByLabel('Subject').fill('Plans');
  await text.fill('Hello both,\n\nsee you there.\n');
  const [picker] = await Promise.all([
    page.waitForEvent('filechooser'),
    letter.getByRole('button', { name: 'Attach files' }).click(),
  ]);
  await picker.setFiles({ name: 'plan.txt', mimeType: 'text/plain', buffer: Buffer.from('the plan') });
  await saved.waitFor();
  await check(page, 'a letter');

  // Closing the page loses nothing, not even changes that the node does not have yet.
  await text.fill('Hello both,\n\nsee you there, or here.\n');
  await page.reload();
  await text.waitFor();
  same(await text.inputValue(), 'Hello both,\n\nsee you there, or here.\n', 'the text');
  await saved.waitFor();

  // Undo the send, and send again.
  await letter.getByRole('button', { name: 'Send', exact: true }).click();
  await page.getByRole('button', { name: 'Undo' }).click();
  await text.waitFor();
  await page.getByText('Sending was cancelled.').waitFor();
  await please('see that nothing came');
  await text.focus();
  await page.keyboard.press('Control+Enter');
  await page.getByText('Sent.', { exact: true }).waitFor();
  await folder(page, 'Sent').click();
  await row(page, 'see you there, or here').waitFor();
  await folder(page, 'Drafts').click();
  await page.getByText('0 conversations').waitFor();

  // A reply with an attachment that is dragged in.
  await folder(page, 'Inbox').click();
  await row(page, 'A question').click();
  await page.getByRole('button', { name: 'Reply', exact: true }).click();
  await text.locator('blockquote').getByText('Do you come?').waitFor();
  await page.keyboard.type('I do.');
  const files = await page.evaluateHandle(() => {
    const data = new DataTransfer();
    data.items.add(new File(['my way'], 'way.txt', { type: 'text/plain' }));
    return data;
  });
  await letter.dispatchEvent('drop', { dataTransfer: files });
  await letter.getByText('way.txt').waitFor();
  await page.setViewportSize({ width: 360, height: 740 });
  await page.emulateMedia({ colorScheme: 'dark' });
  await check(page, 'an answer, on a phone in the dark');
  await page.setViewportSize({ width: 1200, height: 850 });

  // The node accepts the message, but its response is lost: the page retries.
  await page.evaluate(() => {
    const ask = window.fetch;
    window.asked = 0;
    window.fetch = async (url, options) => {
      const answer = await ask(url, options);
      if (!options.body?.includes?.('"EmailSubmission/set"') || window.asked++ > 0) return answer;
      throw new TypeError('no answer');
    };
  });
  await letter.getByRole('button', { name: 'Send', exact: true }).click();
  await page.waitForFunction(() => window.asked > 1); // "Sent." may still be there for the first message
  await page.locator('.pending-send').waitFor({ state: 'detached' });
  await page.getByText('Sent.', { exact: true }).waitFor();
  same(await page.evaluate(() => window.asked), 2, 'how often it was asked to send');

  // Scheduled send: the message stays in Outbox.
  await page.getByRole('button', { name: 'Compose', exact: true }).click();
  await to.pressSequentially(`${facts.other},`);
  await letter.getByLabel('Subject').fill('For tomorrow');
  await letter.getByRole('button', { name: 'Send later…' }).click();
  await page.getByRole('button', { name: 'Schedule' }).click();
  await page.getByText('Scheduled: the message stays in Outbox until').waitFor();
  await folder(page, 'Outbox').click();
  await row(page, 'For tomorrow').getByText('Scheduled for').waitFor();

  // It can be cancelled, edited and scheduled again.
  await row(page, 'For tomorrow').click();
  await page.getByRole('button', { name: 'Cancel sending and edit' }).click();
  await letter.getByRole('button', { name: `Remove ${facts.other}` }).waitFor();
  await row(page, 'For tomorrow').waitFor({ state: 'detached' });
  await letter.getByLabel('Subject').fill('For another day');
  await letter.getByRole('button', { name: 'Send later…' }).click();
  await page.getByRole('button', { name: 'Schedule' }).click();

  // Archiving it asks first, says that it was cancelled, and offers no undo.
  await row(page, 'For another day').click();
  await page.locator('.message-banner').getByText('Scheduled for').waitFor();
  await page.getByRole('button', { name: 'Archive', exact: true }).first().click();
  await page.getByRole('button', { name: 'Stop sending' }).click();
  await page.getByText('moved to Archive. Sending was stopped.').waitFor();
  same(await page.getByRole('button', { name: 'Undo', exact: true }).count(), 0, 'offers to undo a cancellation');

  // A signature appears below the next message.
  await page.goto(`${facts.url}#settings/signatures`);
  const own = page.getByRole('form', { name: facts.user });
  await own.getByRole('textbox', { name: 'Signature' }).fill('Ada\nAnalytical Engines');
  await own.getByRole('button', { name: 'Save' }).click();
  await page.getByText(`Saved for ${facts.user}.`).waitFor();
  await page.goto(facts.url);
  await page.getByRole('heading', { name: 'Inbox' }).waitFor();
  await page.getByRole('button', { name: 'Compose', exact: true }).click();
  await letter.getByRole('button', { name: 'Plain text' }).click();
  same(await letter.locator('textarea').inputValue(), '\n\n-- \nAda\nAnalytical Engines', 'the signature');
});
