/* What depends on the sender: warnings, remote images, and leaving a list. */
import { check, same } from './browser.mjs';
import { browseMail, row, shown } from './mail.mjs';

await browseMail(async (page, context) => {
  const card = page.getByRole('article');
  const dialog = page.getByRole('dialog');
  const button = (name) => card.getByRole('button', { name });
  const loaded = new Set();

  async function open(subject) {
    await row(page, subject).click();
    await page.getByRole('heading', { name: subject }).waitFor();
  }

  const hasImage = () =>
    page.waitForFunction(
      () => document.querySelector('iframe.html')?.contentDocument?.querySelector('img')?.naturalWidth === 1,
    );

  await context.route('https://images.example.net/**', (route) => {
    loaded.add(new URL(route.request().url()).pathname);
    return route.fulfill({
      contentType: 'image/svg+xml',
      body: '<svg xmlns="http://www.w3.org/2000/svg" width="1" height="1"/>',
    });
  });

  await open('first');
  await button('Show images').waitFor();
  same(loaded.size, 0, 'the images that load unasked');
  await Promise.all([
    page.waitForResponse((response) => response.request().postData()?.includes('Preferences/set')),
    button('Always show from this sender').click(),
  ]);
  await hasImage();
  await page.reload();
  await open('second');
  await hasImage();

  await open('forged');
  await card.getByRole('alert').getByText('may be forged').waitFor();
  await button('Show images').waitFor();
  same(await button('Always show').count(), 0, 'the offer to trust a forged sender');
  same([...loaded].join(), '/first.gif,/second.gif', 'the images');

  await open('second');
  await button('Block again').click();
  await open('first');
  await shown(page).getByText('Sale').waitFor();
  await button('Show images').waitFor();
  same(await card.getByRole('alert').count(), 0, 'warnings about an honest sender');

  await open('urgent');
  await card.getByRole('alert').getByText('is the name of a colleague (bob@example.org)').waitFor();
  await check(page, 'a warning');

  await open('weekly');
  await button('Unsubscribe').click();
  await dialog.getByRole('button', { name: 'Unsubscribe' }).click();
  await card.getByText('You have unsubscribed').waitFor();

  await open('daily');
  await button('Unsubscribe').click();
  await dialog.getByRole('button', { name: 'Unsubscribe' }).click();
  await dialog.getByRole('alert').getByText('HTTP status 500').waitFor();
  await dialog.getByRole('link', { name: 'Unsubscribe at localhost' }).waitFor();
  await dialog.getByRole('button', { name: 'Unsubscribe by mail' }).click();
  same(await page.getByRole('textbox', { name: 'Subject' }).inputValue(), 'leave now', 'the request by mail');
});
