/* A user attaches a large file, which the node reads only after it has checked the session; then another one, after the
 * session has ended. */
import { please } from './browser.mjs';
import { browseMail } from './mail.mjs';

const SIZE = 20 << 20;

await browseMail(async (page) => {
  const letter = page.locator('.composer');

  /* The file is made in the page: it would take long to pass it there. */
  async function attach(name, bytes) {
    const dataTransfer = await page.evaluateHandle(
      ([called, size]) => {
        const data = new DataTransfer();

        data.items.add(new File([new Uint8Array(size).fill(7)], called, { type: 'application/pdf' }));
        return data;
      },
      [name, bytes],
    );

    await letter.dispatchEvent('drop', { dataTransfer });
  }

  await page.getByRole('button', { name: 'Compose', exact: true }).click();
  await letter.getByLabel('Subject').fill('Large');
  await attach('first.pdf', SIZE);
  await please('wait for the draft');

  // The session ends once the upload has begun: if the page heard of that first, it would offer no composer.
  await page.route(
    '**/jmap/upload/**',
    async (route) => {
      await please('end the session');
      await route.continue();
    },
    { times: 1 },
  );
  const upload = page.waitForResponse((response) => response.url().includes('/jmap/upload/'));
  await attach('second.pdf', SIZE * 0.75); // together they fit into a message
  if ((await upload).status() !== 401) throw new Error('the upload was not refused');
  await page.getByRole('button', { name: 'Log in' }).waitFor();
});
