/* Looks up the node's texts in locales/node/.  A key there is a string literal of the C sources, with its printf conversions;
 * web/catalogues checks that it still exists, and describes the keys of assembled texts.
 * A translation has no final period, and may leave out arguments.
 *
 *     "there is no user %s": "Den Benutzer {1} gibt es nicht"          {1}: the first argument, unchanged
 *     "the last backup failed: %s": "… fehlgeschlagen: {text1}"        {text1}: the same, if it is a text of the node too
 *     "stored in %.*s": "abgelegt in {folder1}"                        {folder1}: the same, as the pages name that folder
 *
 * The key for a line of output lacks its "note: ", final period and line end.  A key that begins or ends with a blank, or
 * begins with a comma, is part of a sentence, whose rest counts as an argument.
 *
 * The types of JMAP errors and the names of health checks are keys too: they give the cause if the text itself is unknown.
 * So are the messages of strerror().
 * en.json has only the texts that the pages word differently from the node. */
import { folderName } from './format.ts';
import { type Language, language } from './i18n.ts';
import { asEnglish } from './node_texts.ts';

const CATALOGUES: Record<Language, () => Promise<{ default: Record<string, string> }>> = {
  en: () => import('./locales/node/en.json'),
  de: () => import('./locales/node/de.json'),
  es: () => import('./locales/node/es.json'),
  fr: () => import('./locales/node/fr.json'),
};
const CONVERSION = /%(?:\.\*)?(?:ll|z)?([sud])/;
const PLACEHOLDER = /\{(text|folder)?(\d)\}/g;
const SMTP_CODE = /^([45]\d\d )?[45]\.\d+\.\d+ /;
const LINE_MAX = 1000; // characters; no text of the node is longer, and matching is not linear

/* The HTTP API capitalizes a text, and adds a period. */
function patternOf(format: string): RegExp {
  const pieces = format
    .replace(/^(?=,? )|(?<= )$/g, '%s')
    .split(CONVERSION)
    .map((piece, i) => {
      if (i % 2) return piece === 's' ? '(.*?)' : '(-?\\d+)';
      return piece.replaceAll('%%', '%').replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');
    });

  return new RegExp(`^${pieces.join('')}\\.?$`, 'i');
}

/* Returns a function that translates one line, or returns undefined if the line is unknown. */
export async function loadTranslator(): Promise<(line: string) => string | undefined> {
  const entries = Object.entries((await CATALOGUES[language]()).default)
    .sort(([a], [b]) => b.length - a.length) // the more specific of two formats comes first
    .map(([format, translation]) => ({ pattern: patternOf(format), translation }));

  function lookUp(text: string): string | undefined {
    for (const { pattern, translation } of entries) {
      const values = pattern.exec(text);

      if (values)
        return translation.replace(PLACEHOLDER, (_, kind, n) => {
          const value = values[n] ?? '';

          if (kind === 'folder') return folderName(value);
          return kind && value ? (translate(value) ?? asEnglish(value)) : value;
        });
    }
    return undefined;
  }

  /* A known text may follow the code of an SMTP reply, or what it is about: "eve@example.org: 550 5.1.1 no such user". */
  function translate(line: string): string | undefined {
    if (line.length > LINE_MAX) return undefined;
    const known = SMTP_CODE.test(line) ? (lookUp(line.replace(SMTP_CODE, '')) ?? lookUp(line)) : lookUp(line);
    const [, subject, rest] = /^(.+?): (.+)$/.exec(line) ?? [];
    const cause = !known && rest && translate(rest);

    return cause ? `${subject}: ${cause}` : known;
  }

  return translate;
}
