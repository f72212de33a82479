/* A user reads, searches, moves, deletes and restores messages with the mouse. */
import { same } from './browser.mjs';
import { browseMail, choose, folder, row, shown, status } from './mail.mjs';

await browseMail(async (page) => {
  const conversation = page.getByRole('region', { name: 'Conversation', exact: true });

  // Read: a short quote is shown, HTML shows its images, and the folder counts the unread messages.
  await row(page, 'the horn').click();
  await conversation.getByText('The second answer').waitFor();
  await conversation.locator('blockquote').getByText('an older line').last().waitFor();
  await row(page, 'with a picture').click();
  await page.waitForFunction(
    () => document.querySelector('iframe.html')?.contentDocument.querySelector('img')?.naturalWidth === 1,
  );
  same(await shown(page).locator('img').getAttribute('alt'), 'a dot', 'the picture within the message');
  await page.waitForFunction(() => document.querySelector('.tile img')?.naturalWidth === 1);
  same(await conversation.getByRole('list', { name: 'Attachments' }).getByRole('listitem').count(), 2, 'the attachments');
  const [file] = await Promise.all([
    page.waitForEvent('download'),
    conversation.getByRole('link', { name: 'notes.txt' }).click(),
  ]);
  same(file.suggestedFilename(), 'notes.txt', 'the attachment');
  await folder(page, 'Inbox').filter({ hasText: '3 unread' }).waitFor();

  // Search while typing.
  await page.getByRole('searchbox').pressSequentially('from:ben subject:horn');
  await status(page, '1 conversation');
  same(await page.getByRole('option').count(), 1, 'what was found');
  await page.getByRole('searchbox').fill('has:attachment');
  await row(page, 'with a picture').waitFor();
  await status(page, '1 conversation');
  await page.getByRole('searchbox').fill('');
  await row(page, 'one').waitFor();

  // Move: two conversations are dropped on a new folder, and one move is undone.
  await page.getByRole('button', { name: 'New folder' }).click();
  await page.getByRole('dialog').getByLabel('Name').fill('Work');
  await page.getByRole('button', { name: 'Create' }).click();
  await folder(page, 'Work').waitFor();
  await row(page, 'one').locator('.pick').click();
  await row(page, 'two').click({ modifiers: ['Control'] });
  await status(page, '2 selected');
  await row(page, 'two').dragTo(folder(page, 'Work'));
  await status(page, '2 conversations moved to Work.');
  await row(page, 'one').waitFor({ state: 'detached' });
  await row(page, 'three').dragTo(folder(page, 'Work'));
  await status(page, '1 conversation moved to Work.');
  await page.getByRole('button', { name: 'Undo' }).click();
  await row(page, 'three').waitFor();

  // Delete, and restore from the trash.
  await row(page, 'the horn').click();
  await page.getByRole('button', { name: 'Delete', exact: true }).click();
  await status(page, '1 conversation moved to Trash.');
  await folder(page, 'Trash').click();
  await page.getByRole('heading', { name: 'Trash' }).waitFor();
  await row(page, 'the horn').click();
  await page.getByRole('button', { name: 'Move to Inbox' }).click();
  await row(page, 'the horn').waitFor({ state: 'detached' });
  await folder(page, 'Inbox').click();
  await row(page, 'the horn').waitFor();

  // Rename the folder.
  await folder(page, 'Work').click();
  await choose(page, 'Options for Work', 'Rename…');
  await page.getByLabel('New name').fill('Office');
  await page.getByRole('button', { name: 'Rename', exact: true }).click();
  await folder(page, 'Office').waitFor();
  await row(page, 'one').waitFor();
});
