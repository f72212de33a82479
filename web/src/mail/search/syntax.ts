/* Parses the search syntax into a JMAP filter (RFC 8621 4.4.1).  As in Gmail, OR binds tighter than the blank between terms:
 *
 *     query = *choice       choice = term *("OR" term)       term = ["-" / "NOT"] ("(" query ")" / [operator ":"] value)
 *     value = word / DQUOTE phrase DQUOTE / "/" pattern "/"
 *
 * What is not understood is searched for as text, and reported.  Patterns are checked by the server, whose
 * search/syntax.c has the same grammar for the command line. */
import { utcTime } from '../../time.ts';
import type { Filter, Id } from '../types.ts';

/* Resolves the names that a user types. */
export interface Names {
  folderIds(name: string): Id[];
  keywordOf(label: string): string | undefined;
  me: string;
}

export interface Problem {
  operator: string;
  value?: string; // the operator is known, but this value is not valid for it
}

export interface ParsedSearch {
  filter?: Filter; // undefined: there are no terms
  highlights: string[];
  problems: Problem[];
  namesFolder: boolean; // it has "in:"
  hasPattern: boolean; // only the server can answer it
}

const NESTING_MAX = 4; // of parentheses; deeper ones are ignored, since the server limits the depth of a filter
const SIZE_UNITS = 'kmg';

const STATES = new Map<string, Filter>([
  ['unread', { notKeyword: '$seen' }],
  ['read', { hasKeyword: '$seen' }],
  ['answered', { hasKeyword: '$answered' }],
  ['unanswered', { notKeyword: '$answered' }],
  ['draft', { hasKeyword: '$draft' }],
  ['starred', { hasKeyword: '$flagged' }],
  ['flagged', { hasKeyword: '$flagged' }],
  ['important', { hasKeyword: '$flagged' }],
]);

/* Quotes a value, so that the server takes it as one phrase. */
const phrase = (text: string): string => `"${text.replace(/["\\]/g, '\\$&')}"`;

function combine(operator: 'AND' | 'OR', conditions: Filter[]): Filter | undefined {
  return conditions.length > 1 ? { operator, conditions } : conditions[0];
}

/* "2026-12-24", "2026/12/24", "24.12.2026", "2026-12", "2026" → the start of that period in local time */
function parseDay(text: string): string | undefined {
  const fields = text.match(/^(\d{4})(?:[-/](\d{1,2})(?:[-/](\d{1,2}))?)?$/)?.slice(1);
  const [year, month = '1', day = '1'] =
    fields ??
    text
      .match(/^(\d{1,2})\.(\d{1,2})\.(\d{4})$/)
      ?.slice(1)
      .reverse() ??
    [];
  const start = new Date(Number(year), Number(month) - 1, Number(day));

  return start.getMonth() === Number(month) - 1 ? utcTime(start) : undefined;
}

/* "5M", "1,5 MB", "200kb", "1000" → bytes */
function parseSize(text: string): number | undefined {
  const [, amount, unit] = text.toLowerCase().match(/^(\d{1,12}(?:[.,]\d+)?) ?(?:([kmg])i?)?[bo]?$/) ?? [];
  const bytes = Math.round(Number(amount?.replace(',', '.')) * 1024 ** (unit ? SIZE_UNITS.indexOf(unit) + 1 : 0));

  return Number.isSafeInteger(bytes) ? bytes : undefined;
}

function condition(name: string, value: string | number | undefined): Filter | undefined {
  return value === undefined ? undefined : { [name]: value };
}

function address(names: Names, text: string, ...fields: string[]): Filter | undefined {
  const wanted = phrase(text.toLowerCase() === 'me' ? names.me : text);

  return combine(
    'OR',
    fields.map((field) => ({ [field]: wanted })),
  );
}

function folders(text: string, names: Names): Filter | undefined {
  if (/^(anywhere|all)$/i.test(text) && !names.folderIds(text).length) return {};
  return combine(
    'OR',
    names.folderIds(text).map((inMailbox) => ({ inMailbox })),
  );
}

/* Each returns the condition for a value, or undefined if the value is not valid. */
const OPERATORS = new Map<string, (text: string, names: Names) => Filter | undefined>([
  ['from', (text, names) => address(names, text, 'from')],
  ['to', (text, names) => address(names, text, 'to', 'cc')],
  ['cc', (text, names) => address(names, text, 'cc')],
  ['bcc', (text, names) => address(names, text, 'bcc')],
  ['subject', (text) => ({ subject: phrase(text) })],
  ['body', (text) => ({ body: phrase(text) })],
  ['filename', (text) => ({ attachmentName: phrase(text.replace(/^\*+|\*+$/g, '')) })],
  ['in', folders],
  ['label', (text, names) => condition('hasKeyword', names.keywordOf(text))],
  ['has', (text) => (/^(attachments?|files?)$/i.test(text) ? { hasAttachment: true } : undefined)],
  ['is', (text) => STATES.get(text.toLowerCase())],
  ['larger', (text) => condition('minSize', parseSize(text))],
  ['smaller', (text) => condition('maxSize', parseSize(text))],
  ['before', (text) => condition('before', parseDay(text))],
  ['after', (text) => condition('after', parseDay(text))],
  ['since', (text) => condition('after', parseDay(text))],
]);
/* The conditions that a pattern is tried on, by operator. */
const PATTERN_CONDITIONS = new Map([
  ['', ['textRegex']],
  ['from', ['fromRegex']],
  ['to', ['toRegex', 'ccRegex']],
  ['cc', ['ccRegex']],
  ['bcc', ['bccRegex']],
  ['subject', ['subjectRegex']],
  ['body', ['bodyRegex']],
  ['filename', ['attachmentNameRegex']],
]);
const HIGHLIGHTED = ['from', 'to', 'cc', 'subject', 'body'];

/* A known operator may have a blank after its colon.  Keyboards and autocorrection supply typographic quotes. */
const OPERATOR = `(?:(?<known>${[...OPERATORS.keys()].join('|')}):\\s*|(?<unknown>[a-z][a-z_-]+):(?!//))?`;
const CLOSING_SLASH = String.raw`/i?(?![^\s)])`; // "/usr/bin" is no pattern, and neither is "a / b / c"
const PATTERN = String.raw`/(?! (?:[^/]* )?/)(?<pattern>(?:\\.|(?!${CLOSING_SLASH})[^\\])+)${CLOSING_SLASH}`;
const VALUE = `(?:${PATTERN}|["“„«](?<quoted>[^"“”»]*)["“”»]?|(?<bare>[^\\s()]+))`;
const TOKEN = new RegExp(`(?<minus>-(?=\\S))?(?:(?<parenthesis>[()])|${OPERATOR}${VALUE})`, 'giu');

type Token = Partial<Record<'minus' | 'parenthesis' | 'known' | 'unknown' | 'pattern' | 'quoted' | 'bare', string>>;

interface Parser extends ParsedSearch {
  tokens: Token[];
  names: Names;
}

function isWord(token: Token | undefined, word: string): boolean {
  return token?.bare === word && !token.known && !token.unknown && !token.minus;
}

function readPattern(parser: Parser, { known, unknown, pattern }: Token): Filter | undefined {
  const conditions = PATTERN_CONDITIONS.get((known ?? unknown ?? '').toLowerCase());

  if (!pattern || !conditions) return undefined;
  parser.hasPattern = true;
  return combine(
    'OR',
    conditions.map((name) => ({ [name]: pattern })),
  );
}

function readCondition(parser: Parser, token: Token, isNegated: boolean): Filter | undefined {
  const { known, unknown, pattern, quoted, bare } = token;
  const value = pattern ? `/${pattern}/` : (quoted ?? bare ?? '').trim();
  const operator = known?.toLowerCase() ?? '';
  const filter = value ? OPERATORS.get(operator)?.(value, parser.names) : undefined;
  const text = filter || !(known || unknown) ? value : `${known ?? unknown}:${value}`;

  if (!value || OPERATORS.has(text.toLowerCase().match(/^(\w+):$/)?.[1] ?? '')) return undefined; // still being typed
  if (unknown) parser.problems.push({ operator: unknown });
  if (known && !filter) parser.problems.push({ operator, value });
  if (!isNegated && (!filter || HIGHLIGHTED.includes(operator))) parser.highlights.push(text);
  if (filter && operator === 'in') parser.namesFolder = true;
  return filter ?? { text: phrase(text) };
}

function readTerm(parser: Parser, depth: number, isInNegation: boolean): Filter | undefined {
  const hasNot = parser.tokens.length > 1 && isWord(parser.tokens[0], 'NOT') && parser.tokens.shift() !== undefined;
  const token = parser.tokens.shift() ?? {};
  const isNegated = hasNot !== Boolean(token.minus);
  const filter =
    token.parenthesis === '(' && depth < NESTING_MAX
      ? readQuery(parser, depth + 1, isNegated !== isInNegation)
      : (readPattern(parser, token) ?? readCondition(parser, token, isNegated !== isInNegation));

  return filter && isNegated ? { operator: 'NOT', conditions: [filter] } : filter;
}

/* Reads up to the end, or past the parenthesis that closes this level. */
function readQuery(parser: Parser, depth: number, isInNegation: boolean): Filter | undefined {
  const { tokens } = parser;
  const choices: Filter[][] = [];
  let continuesChoice = false;

  while (tokens.length && !(depth > 0 && tokens[0]?.parenthesis === ')')) {
    if (isWord(tokens[0], 'OR') || isWord(tokens[0], 'AND')) {
      continuesChoice = tokens.shift()?.bare === 'OR';
      continue;
    }
    const term = readTerm(parser, depth, isInNegation);
    const last = choices.at(-1);
    if (term && continuesChoice && last) last.push(term);
    else if (term) choices.push([term]);
    continuesChoice = false;
  }
  tokens.shift();
  return combine(
    'AND',
    choices.map((choice) => combine('OR', choice) ?? {}),
  );
}

export function parseSearch(text: string, names: Names): ParsedSearch {
  const tokens = [...text.normalize().matchAll(TOKEN)].map(({ groups }) => groups ?? {});
  const parser: Parser = { tokens, names, highlights: [], problems: [], namesFolder: false, hasPattern: false };
  const filter = readQuery(parser, 0, false);
  const { highlights, problems, namesFolder, hasPattern } = parser;

  return { filter, highlights, problems, namesFolder, hasPattern };
}
