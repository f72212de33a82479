/* A message that the user has both sent and received is explained once. */
import { same } from './browser.mjs';
import { browseMail, row } from './mail.mjs';

await browseMail(async (page) => {
  const note = page.getByText('this is your copy');

  await row(page, 'To all of us').click();
  await note.first().waitFor();
  same(await note.count(), 1, 'notes');
});
