/* Helpers for the scripts that write mail. */
import { row } from './mail.mjs';

/* Returns the open composer, its parts, and what a user does with it. */
export function composerOf(page) {
  const composer = page.locator('.composer:not(.minimized)');
  const button = (name) => composer.getByRole('button', { name, exact: true });
  const text = composer.getByRole('textbox', { name: 'Text' });

  return {
    composer,
    button,
    text,
    to: composer.getByRole('combobox', { name: 'To' }),
    subject: composer.getByLabel('Subject'),
    saved: composer.getByText('Saved', { exact: true }),
    chips: (field) => composer.getByRole('list', { name: `${field}: selected`, exact: true }).getByRole('listitem'),

    async compose() {
      await page.getByRole('button', { name: 'Compose', exact: true }).click();
      await text.waitFor();
    },

    /* Opens a conversation, and presses one of its buttons that open the composer. */
    async answer(subject, name) {
      await row(page, subject).first().click();
      await page.getByRole('heading', { name: subject, level: 1 }).waitFor();
      await page.getByRole('button', { name, exact: true }).first().click();
      await text.waitFor();
    },

    /* Waits until a node has accepted the message.  `confirm`: the button that answers the composer's question. */
    async send(confirm) {
      const submitted = page.waitForResponse((response) => response.request().postData()?.includes('"EmailSubmission/set"'));

      await button('Send').click();
      if (confirm) await page.getByRole('dialog').getByRole('button', { name: confirm }).click();
      await submitted;
      await page.locator('.pending-send').waitFor({ state: 'detached' });
    },
  };
}

/* Pastes or drops data, { type: text }, and files, [{ name, type, base64 }]. */
export function transfer(target, kind, data, files = []) {
  return target.evaluate(
    (element, [name, texts, contents]) => {
      const dataTransfer = new DataTransfer();
      const options = { bubbles: true, cancelable: true, dataTransfer, clipboardData: dataTransfer };

      for (const [type, text] of Object.entries(texts)) dataTransfer.setData(type, text);
      for (const file of contents)
        dataTransfer.items.add(new File([Uint8Array.from(atob(file.base64), (byte) => byte.charCodeAt(0))], file.name, file));
      element.dispatchEvent(name === 'paste' ? new ClipboardEvent(name, options) : new DragEvent(name, options));
    },
    [kind, data, files],
  );
}

/* Waits until the editor shows this image. */
export async function showsImage(text, alt) {
  await text.locator(`img[alt="${alt}"][src^="blob:"]`).evaluate((image) => image.decode());
}
