/* The office's administrator (tests/office) changes settings for all nodes.  `facts.settings` is { label: value }. */
import { browse, facts, login, open } from './browser.mjs';

await browse(async (page) => {
  const dialog = page.getByRole('dialog').last();

  await login(page);
  await open(page, 'settings');
  for (const [label, value] of Object.entries(facts.settings)) {
    await page.getByRole('button', { name: `Change: ${label}` }).click();
    await dialog.getByLabel('Value').fill(value);
    await dialog.getByRole('button', { name: 'Save' }).click();
    await page
      .getByRole('listitem')
      .filter({ hasText: `${label}: ${value}` })
      .getByText('set for all nodes')
      .waitFor();
  }
});
