/* Translation.  The English text is the key of the catalogues in locales/, so it must be a single-quoted literal.
 *
 *     t('Moved to {folder}.', { folder })
 *     t('folder|Archive')                      a context before "|" tells equal English texts apart
 *     plural('{n} message', '{n} messages', n)
 *     rich('Read the {manual} first.', { manual: <a href="…">{t('manual')}</a> })
 *
 * None of these works before loadCatalogue() has finished, so none may be called at the top level of a module. */
import type { ComponentChild } from 'preact';

export const LANGUAGES = { en: 'English', de: 'Deutsch', es: 'Español', fr: 'Français' } as const;
export type Language = keyof typeof LANGUAGES;

/* A plural has [one, other], under the English text for "other". */
type Catalogue = Record<string, string | string[]>;
type Literal<T extends string> = string extends T ? never : T;
type Values = Record<string, string | number>;

const CHOICE_KEY = 'posthorn-language';
const PLACEHOLDER = /\{(\w+)\}/g;
const CATALOGUES: Record<Language, () => Promise<{ default: Catalogue }>> = {
  en: async () => ({ default: {} }),
  de: () => import('./locales/de.json'),
  es: () => import('./locales/es.json'),
  fr: () => import('./locales/fr.json'),
};

export function isLanguage(code: unknown): code is Language {
  return typeof code === 'string' && Object.hasOwn(LANGUAGES, code);
}

/* Returns the user's choice; undefined: the browser's languages decide. */
export function chosenLanguage(): Language | undefined {
  const stored = localStorage.getItem(CHOICE_KEY);

  return isLanguage(stored) ? stored : undefined;
}

/* Remembers the choice on this device.  It takes effect when the page is loaded again. */
export function chooseLanguage(choice: Language | undefined): void {
  if (choice) localStorage.setItem(CHOICE_KEY, choice);
  else localStorage.removeItem(CHOICE_KEY);
}

const languageOf = (tag: string): string => tag.replace(/-.*/, '').toLowerCase();

export const language: Language = chosenLanguage() ?? navigator.languages.map(languageOf).find(isLanguage) ?? 'en';
/* For Intl: the language, with the browser's region if it has one for that language. */
export const locale: string = navigator.languages.find((tag) => languageOf(tag) === language) ?? language;

const numbers = new Intl.NumberFormat(locale);
const plurals = new Intl.PluralRules(locale);
let catalogue: Catalogue | undefined;

/* Falls back to English if the catalogue cannot be fetched. */
export async function loadCatalogue(): Promise<void> {
  const loaded = await CATALOGUES[language]().catch(() => undefined);

  catalogue = loaded?.default ?? {};
  document.documentElement.lang = loaded ? language : 'en';
}

/* Adds the texts of a part that is loaded on demand.  They stay English if that fails. */
export async function addCatalogue(sources: Partial<typeof CATALOGUES>): Promise<void> {
  const loaded = await sources[language]?.().catch(() => undefined);

  catalogue = { ...catalogue, ...loaded?.default };
}

function lookUp(key: string): string | string[] | undefined {
  if (!catalogue) throw new Error(`"${key}" is translated before the catalogue is loaded`);
  return catalogue[key];
}

function translate(key: string): string {
  const found = lookUp(key);

  return typeof found === 'string' ? found : key.replace(/^[a-z ]+\|/, '');
}

function interpolate(text: string, values: Values): string {
  return text.replace(PLACEHOLDER, (placeholder, name: string) => {
    const value = values[name] ?? placeholder;

    return typeof value === 'number' ? numbers.format(value) : value;
  });
}

export function t<T extends string>(text: Literal<T>, values: Values = {}): string {
  return interpolate(translate(text), values);
}

export function plural<T extends string>(one: Literal<T>, other: Literal<T>, n: number, values: Values = {}): string {
  const found = lookUp(other);
  const forms = Array.isArray(found) ? found : [one, other];

  return interpolate(forms[plurals.select(n) === 'one' ? 0 : 1] ?? other, { n, ...values });
}

/* As t(), for values that are elements. */
export function rich<T extends string>(text: Literal<T>, values: Record<string, ComponentChild>): ComponentChild[] {
  return translate(text)
    .split(PLACEHOLDER)
    .map((piece, i) => (i % 2 ? values[piece] : piece));
}
