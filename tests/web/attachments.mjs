/* Helpers for the tiles and the viewer of attachments. */
import { readFile } from 'node:fs/promises';

export function tile(within, name) {
  return within.getByRole('list', { name: 'Attachments' }).getByRole('button', { name });
}

export function viewer(page, name) {
  return page.getByRole('dialog', { name, exact: true });
}

/* Waits until an image has been decoded. */
export async function decoded(image) {
  await image.evaluate((element) => element.decode());
}

/* Clicks a link, and returns "NAME: CONTENT" of the download. */
export async function download(page, link) {
  const [file] = await Promise.all([page.waitForEvent('download'), link.click()]);

  return `${file.suggestedFilename()}: ${await readFile(await file.path(), 'utf8')}`;
}
