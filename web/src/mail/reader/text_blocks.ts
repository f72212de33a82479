/* The structure of a plain text message: paragraphs, nested quotes and links. */

export type Direction = 'ltr' | 'rtl';

export interface Quote {
  blocks: Block[];
  text: string;
  direction?: Direction;
  isHistory?: boolean; // the earlier messages, below the new text
}

/* A string is a paragraph, with the line ends of its lines and of the empty lines after it. */
export type Block = string | Quote;

const DEPTH_MAX = 10; // deeper quotes keep their ">"
const QUOTE_MARK = /^ {0,2}> ?/;
const LONG_QUOTE_LINES = 8;
const LINE_LENGTH = 80;

const RTL_LETTER = /(?=\p{L})[\u0590-\u08ff\ufb1d-\ufdff\ufe70-\ufeff\u{10800}-\u{10fff}\u{1e800}-\u{1efff}]/u;
const LTR_LETTER = new RegExp(`(?!${RTL_LETTER.source})\\p{L}`, 'u');

/* Returns the direction of the first letter, as dir="auto" does. */
function directionOf(text: string): Direction | undefined {
  const letter = text.match(/\p{L}/u)?.[0];

  return letter === undefined ? undefined : RTL_LETTER.test(letter) ? 'rtl' : 'ltr';
}

/* A wrapped line may begin with a foreign word, so only a line without a letter of the paragraph's direction ends it. */
function changesDirection(paragraph: Direction | undefined, line: string): boolean {
  if (!paragraph || !directionOf(line)) return false;
  return !(paragraph === 'rtl' ? RTL_LETTER : LTR_LETTER).test(line);
}

function paragraphsOf(lines: string[]): string[] {
  const paragraphs: string[] = [];
  let direction: Direction | undefined;
  let hasEnded = true;

  for (const line of lines) {
    const isEmpty = !line.trim();

    if (!paragraphs.length || (!isEmpty && (hasEnded || changesDirection(direction, line)))) {
      paragraphs.push('');
      direction = undefined;
    }
    paragraphs[paragraphs.length - 1] += `${line}\n`;
    direction ??= directionOf(line);
    hasEnded = isEmpty;
  }
  return paragraphs;
}

function quoteOf(marked: string[], depth: number): Quote {
  const lines = marked.map((line) => line.replace(QUOTE_MARK, ''));
  const text = lines.join('\n');

  return { blocks: blocksOfLines(lines, depth), text, direction: directionOf(text) };
}

function blocksOfLines(lines: string[], depth: number): Block[] {
  const runs: { isQuote: boolean; lines: string[] }[] = [];

  for (const line of lines) {
    const isQuote = depth < DEPTH_MAX && QUOTE_MARK.test(line);

    if (runs.at(-1)?.isQuote !== isQuote) runs.push({ isQuote, lines: [] });
    runs.at(-1)?.lines.push(line);
  }
  return runs.flatMap<Block>((run) => (run.isQuote ? quoteOf(run.lines, depth + 1) : paragraphsOf(run.lines)));
}

/* Outlook and others put the earlier message below a separator, without quote marks. */
const ORIGINAL_MESSAGE =
  /^ {0,2}(?:-{4,8} ?(?:Original Message|Ursprüngliche Nachricht|Message d'origine|Mensaje original) ?-{4,8}|_{20,80}(?=\n(?:From|Von|De) ?:)) *$/im;

/* The header fields with which Outlook introduces the earlier message, in the common languages. */
export const OUTLOOK_FIELDS =
  /^(?:From|Von|De|Van|Da|Från|Fra|Od)\s?:.*\n(?:.+\n)?(?:Sent|Date|Gesendet|Datum|Envoyé|Enviad[oa](?: el| em)?|Fecha|Verzonden|Inviato|Data|Skickat|Sendt|Wysłano)\s?:.*\n(?:To|An|À|Para|Aan|A|Till?|Do)\s?:/;
const HISTORY = new RegExp(`${ORIGINAL_MESSAGE.source}|(?<=\\n\\s?\\n)${OUTLOOK_FIELDS.source}`, 'im');

export function blocksOf(source: string): Block[] {
  const text = source.replace(/\r\n?/g, '\n').replace(/^\n+/, '').trimEnd();
  const at = text.search(HISTORY);

  if (at <= 0) return blocksOfLines(text.split('\n'), 0);
  const earlier = text.slice(at);
  return [
    ...blocksOfLines(text.slice(0, at - 1).split('\n'), 0),
    { blocks: blocksOfLines(earlier.split('\n'), 1), text: earlier, isHistory: true },
  ];
}

export function isLongQuote(text: string): boolean {
  const lines = text.split('\n').filter((line) => line.trim());

  return lines.reduce((sum, line) => sum + Math.ceil(line.length / LINE_LENGTH), 0) > LONG_QUOTE_LINES;
}

/* Links. ------------------------------------------------------------------------------------------------------------ */

export interface Link {
  text: string;
  href: string;
}

/* A URL also ends at the "](" of a Markdown link, and at CJK punctuation, which no space follows. */
const WEB_URL = /\b(?:https?:\/\/|www\.)(?:(?!\]\()[^\s<>"、。，；！？（）「」『』【】])+/u;
/* Accents and inner apostrophes belong to an address, since the rest of it would be another person's.  Letters of other scripts
 * do not: Chinese has no space before or after one. */
const LABEL = String.raw`\p{Script=Latin}\u0300-\u036f\d\-`;
const ADDRESS = String.raw`(?<![${LABEL}_.+])[${LABEL}_.+][${LABEL}_.+&'’]{0,63}@[${LABEL}]{1,63}(?:\.[${LABEL}]{1,63}){1,8}`;
const LINK = new RegExp(`${WEB_URL.source}|${ADDRESS}`, 'giu');
const TRAILING_MAX = 8; // punctuation marks after a URL

/* Removes the punctuation of the sentence, but not the ")" of "https://example.org/Horn_(instrument)". */
function withoutPunctuation(url: string): string {
  let rest = url;
  const isUnmatched = (open: string, close: string): boolean =>
    rest.endsWith(close) && rest.split(close).length > rest.split(open).length;

  for (let i = 0; i < TRAILING_MAX; i++) {
    if (/[.,;:!?'}*»”’]/.test(rest.slice(-1)) || isUnmatched('(', ')') || isUnmatched('[', ']')) rest = rest.slice(0, -1);
  }
  return rest;
}

function hrefOf(text: string): string {
  if (/^https?:/i.test(text)) return text;
  return /^www\.(?![^/?#]*@)/i.test(text) ? `http://${text}` : `mailto:${text.replaceAll('’', "'")}`;
}

export function splitLinks(paragraph: string): (string | Link)[] {
  const pieces: (string | Link)[] = [];
  let end = 0;

  for (const { index, 0: match } of paragraph.matchAll(LINK)) {
    const text = withoutPunctuation(match);

    pieces.push(paragraph.slice(end, index), { text, href: hrefOf(text) });
    end = index + text.length;
  }
  return [...pieces, paragraph.slice(end)];
}
