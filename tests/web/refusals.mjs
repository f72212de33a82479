/* The node's refusals and health checks are shown in German. */
import { readFileSync } from 'node:fs';

import { arrived, browse, facts, fill, open, same, submit } from './browser.mjs';

const de = JSON.parse(readFileSync(new URL('../../web/src/locales/de.json', import.meta.url), 'utf8'));

async function addExpiryRule(page) {
  const press = (name) => page.getByRole('button', { name: de[name] }).click();
  const choose = (text) => fill(page, { [de['Another folder']]: { choose: text } });

  await open(page, 'settings', 'retention');
  await press('Empty folders automatically');
  await choose(de['Enter a name…']);
  await fill(page, { [de['Name of the folder']]: 'Entwürfe', [de['Days in that folder']]: '90' });
  await press('Save');
  await page.getByText('Wählen Sie ihn aus der Liste.').waitFor();
  await choose('Entwürfe');
  await press('Save');
  await press('Shorten the time');
  await page.getByText('Entwürfe 90 Tage').waitFor();
}

await browse(
  async (page) => {
    const field = (name) => page.locator(`[name=${name}]`);
    const press = (name) => page.getByRole('button', { name: de[name], exact: true }).last().click();
    const alert = (text) => page.getByRole('alert').filter({ hasText: text });

    async function refused(button, text) {
      await press(button);
      await alert(text).waitFor();
      same(await alert(text).locator('[lang=en]').count(), 0, `English in "${await alert(text).innerText()}"`);
    }

    await arrived(page, de['Log in']);
    await field('user').fill(facts.user);
    await field('password').fill('falsch');
    await refused('Log in', 'Die Adresse oder das Passwort ist falsch.');
    await field('password').fill(facts.password);
    await press('Log in');

    await press('New folder');
    await page.getByRole('dialog').getByLabel(de.Name).fill('..');
    await refused('Create', 'Ein Ordnername darf nicht leer, „.“ oder „..“ sein.');
    await page.keyboard.press('Escape');

    await open(page, 'settings', 'password');
    for (const name of ['password', 'again']) await field(name).fill('lang\u0007genug');
    await refused('Change password', 'darf keine Steuerzeichen enthalten.');
    await press('Turn on');
    await field('code').fill('1');
    await refused('Turn on', 'Dieser Code ist falsch');

    await page.goto(facts.url);
    await press('Compose');
    const to = page.getByRole('combobox', { name: de.To, exact: true });
    await to.fill('niemand@example.org');
    await page.locator('.composer').getByLabel(de.Subject).fill('Hallo');
    await refused('Send', 'niemand@example.org: Diesen Empfänger gibt es nicht.');
    await page.getByRole('button', { name: de['Remove {name}'].replace('{name}', 'niemand@example.org') }).click();
    await to.fill(facts.user);
    await page
      .locator('.composer input[type=file]')
      .last()
      .setInputFiles({
        name: 'gross.bin',
        mimeType: 'application/octet-stream',
        buffer: Buffer.alloc(766_200, 200), // over the limit only together with the header and the text
      });
    await refused('Send', 'Die Nachricht ist zu groß');

    const admin = await page.context().newPage();
    await admin.goto(new URL('/admin/', facts.url).href);
    await admin.getByText('Es ist kein Backup eingerichtet').waitFor();
    same((await admin.locator('.findings [lang=en]').allTextContents()).join(), '', 'English in the health checks');
    await addExpiryRule(admin);
    await open(admin, 'users');
    const paste = (list) => submit(admin, de['Paste a list'], { [de['List of people']]: list }, de.Invite);

    await paste('eva@example.org\neva@example.org\nMax');
    await admin.getByText('Zeile 2: eva@example.org steht zweimal in der Liste. Zeile 3 hat keine Adresse.').waitFor();
    await paste('address;groups\neva@example.org;alle');
    await admin.getByText('Die Gruppe alle ist neu').waitFor();
    await submit(admin, de['Add with a password'], { [de['Email address']]: facts.user }, de.Add);
    await admin.getByText(`Den Benutzer ${facts.user} gibt es schon.`).waitFor();

    // A text that the catalogue does not have, as from a newer node.
    await admin.route('**/api/run', (route) => route.fulfill({ status: 400, json: { error: 'The moon is full.' } }));
    await admin.getByRole('button', { name: de.Add, exact: true }).click();
    const unknown = admin.getByRole('alert').filter({ hasText: 'Der Server meldet:' }).first();
    same(await unknown.locator('[lang=en]').innerText(), 'The moon is full.', 'the unknown text');
  },
  { locale: 'de-DE' },
);
