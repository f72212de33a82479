/* The texts, the first day of the week and the clock are those of the browser's locale. */
import { browse, facts, same } from './browser.mjs';
import { DESKTOP, visit } from './calendar.mjs';

const [newEvent, firstDay, hour, contacts] = {
  'en-US': ['New event', /Sun/, /^1:00\sPM$/, '3 contacts'],
  'de-DE': ['Neuer Termin', /Mo/, /^13:00$/, '3 Kontakte'],
  'es-ES': ['Nuevo evento', /lun/, /^13:00$/, '3 contactos'],
  'fr-FR': ['Nouvel événement', /lun/, /^13:00$/, 'Tous les contacts'],
}[facts.locale];

facts.url = new URL('/mail/', facts.url).href;
await browse(
  async (page) => {
    await page.evaluate(
      (body) => fetch('/api/login', { method: 'POST', headers: { 'Content-Type': 'application/json' }, body }),
      JSON.stringify({ user: facts.user, password: facts.password }),
    );
    await page.reload();
    await visit(page, 'calendar/week.2040-07-04');
    await page.getByRole('button', { name: newEvent }).waitFor();
    await page.locator('.ec-slot', { hasText: hour }).waitFor();
    same(firstDay.test(await page.locator('.ec-col-head').first().innerText()), true, 'the first day');
    await visit(page, 'contacts');
    await page.getByText(contacts).first().waitFor();
  },
  { ...DESKTOP, locale: facts.locale },
);
