/* One user shares a folder from its menu; the other sees it at once, with exactly those rights. */
import { check, facts, login, please, same } from './browser.mjs';
import { answer, browseMail, choose, folder, row } from './mail.mjs';

await browseMail(async (owner, context) => {
  const colleague = await (await context.browser().newContext({ ignoreHTTPSErrors: true, locale: 'en-GB' })).newPage();
  const section = colleague.getByRole('group', { name: facts.user });
  const dialog = owner.getByRole('dialog', { name: 'Share “Plans”' });
  const address = dialog.getByRole('combobox', { name: 'Colleague' });
  const level = dialog.getByRole('combobox', { name: `Access of ${facts.other}` });
  const deleteButton = colleague.getByRole('button', { name: 'Delete', exact: true }).first();

  colleague.setDefaultTimeout(60_000);
  await colleague.goto(facts.url);
  await login(colleague, facts.other, facts.password_of_other);

  await folder(owner, 'Plans').hover();
  await choose(owner, 'Options for Plans', 'Share…');
  await dialog.getByText('This folder is not shared with anyone yet.').waitFor();
  await address.fill('nobody@example.org');
  await answer(owner, 'Share');
  await dialog.getByRole('alert').filter({ hasText: 'No colleague has the address' }).waitFor();
  await address.fill('B');
  await dialog.getByRole('option', { name: facts.other }).waitFor();
  await check(owner, 'completion');
  await address.press('Enter');
  await answer(owner, 'Share');
  await level.waitFor();
  await check(owner, 'a shared folder');
  await please('check rights with lrs');

  await section.getByRole('link', { name: 'Plans' }).click();
  same(await section.getByRole('link').count(), 1, 'shared folders');
  await row(colleague, 'the budget').click();
  await colleague.getByText('Ten horns.').last().waitFor();
  await section.getByRole('link', { name: 'Plans' }).filter({ hasNotText: 'unread' }).waitFor();
  same(await deleteButton.count(), 0, 'Delete buttons');
  await colleague.keyboard.press('#');

  await level.selectOption('Write');
  await deleteButton.waitFor();
  await please('check rights with lrswite');
  await Promise.all([
    colleague.waitForResponse((response) => response.request().postData()?.includes('"keywords/$flagged"') ?? false),
    colleague.keyboard.press('s'),
  ]);

  await answer(owner, `Remove ${facts.other}`);
  await level.waitFor({ state: 'detached' });
  await section.waitFor({ state: 'detached' });
  await colleague.getByText('Ten horns.').first().waitFor({ state: 'detached' });
});
