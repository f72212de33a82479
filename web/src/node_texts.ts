/* Texts that come from the node, which writes English, in the user's language.  node_catalogue.ts does the work, and is loaded
 * only once it is needed, or the page is idle. */
import { date } from './format.ts';
import { language, t } from './i18n.ts';

/* English within a translation stands between these two, Unicode's left-to-right isolate. */
export const ENGLISH = /\u2066([^\u2069]*)\u2069/;

export function asEnglish(text: string): string {
  return language === 'en' ? text : `\u2066${text}\u2069`;
}

/* The node writes times in UTC. */
export function withLocalTimes(text: string): string {
  return text.replace(/\b\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ/g, (time) => (Date.parse(time) ? date(time) : time));
}

let translate: ((line: string) => string | undefined) | undefined;

/* Await this before the functions below.  If it fails, they treat every text as unknown. */
export async function loadNodeTexts(): Promise<void> {
  translate ??= await import('./node_catalogue.ts').then(({ loadTranslator }) => loadTranslator()).catch(() => undefined);
}

/* Translates a part of a sentence.  An unknown one follows the meaning of `name`, the name of a health check, if that is known. */
export function nodePhrase(text: string, name = ''): string {
  return withLocalTimes(translate?.(text) ?? [translate?.(name), asEnglish(text)].filter(Boolean).join(': '));
}

/* Translates a refusal, line by line.  An unknown line follows a lead-in: the meaning of `type`, the type of a JMAP error, if
 * that is known.  `tidy` prepares such a line for display. */
export function nodeRefusal(text: string, type = '', tidy = (line: string) => line): string {
  function sentence(line: string): string {
    const known = translate?.(line);

    if (known) return `${known}.`;
    if (language === 'en') return tidy(line);
    return [translate?.(type)?.concat('.'), line && t('The server reports: {text}', { text: asEnglish(tidy(line)) })]
      .join(' ')
      .trim();
  }

  return withLocalTimes(text.split('\n').map(sentence).join('\n'));
}

/* Makes a sentence of a phrase.  A name or a path at the start keeps its case. */
export function asSentence(phrase: string): string {
  return `${phrase.replace(/^(?!\S*[@._]\w)./, (first) => first.toUpperCase())}.`;
}
