/* The language is a preference, so that it follows the user.  Each device also remembers it, for the login page (i18n.ts). */
import { chooseLanguage, chosenLanguage, isLanguage } from '../i18n.ts';
import { preferences } from './preferences.ts';

/* The value of the preference that leaves the choice to each browser. */
export const BROWSER_LANGUAGE = 'auto';

/* Reloads the page if the user has chosen another language than this device remembers. */
export function followLanguage(): void {
  const preferred = preferences.get().language;
  const choice = isLanguage(preferred) ? preferred : undefined;

  if (preferred === undefined || choice === chosenLanguage()) return;
  chooseLanguage(choice);
  location.reload();
}
