/* A keyboard user logs in, adds a user, and opens that user's page. */
import { arrived, browse, facts, same } from './browser.mjs';

const KEYS_MAX = 60; // enough presses of Tab to reach everything on a page

await browse(async (page) => {
  /* Moves the focus until it reaches the element with this name. */
  async function reach(name) {
    for (let i = 0; i < KEYS_MAX; i++) {
      const there = await page.evaluate(() => {
        const { labels, textContent, ariaLabel } = document.activeElement;
        return ariaLabel ?? (labels?.[0] ?? { textContent }).textContent;
      });
      if (there.trim() === name) return;
      await page.keyboard.press('Tab');
    }
    throw new Error(`no key leads to ${name}`);
  }

  await arrived(page, 'Log in');
  await reach('Email address');
  await page.keyboard.type(facts.user);
  await reach('Password');
  await page.keyboard.type(facts.password);
  await page.keyboard.press('Enter');
  await page.getByRole('navigation').first().waitFor();
  await arrived(page, 'Overview');
  await reach('People');
  await page.keyboard.press('Enter');
  await page.locator('h1:focus').filter({ hasText: 'People' }).waitFor();
  await reach('Someone joins…');
  await page.keyboard.press('Enter');
  await reach('Email address');
  await page.keyboard.type('dora@example.org');
  await page.keyboard.press('Enter');
  await page.getByRole('link', { name: 'dora@example.org' }).waitFor();
  same(await page.locator(':focus').count(), 1, 'what has the focus');
  await reach('dora@example.org');
  await page.keyboard.press('Enter');
  await page.locator('h1:focus').filter({ hasText: 'dora@example.org' }).waitFor();
});
