/* The fields of a contact that the pages show.  Only those that have changed are written back. */
import { t } from '../../i18n.ts';
import { type Component, escapeText, type Line, paramOf, partsOf, unescapeText, withParams } from '../content.ts';
import { partsOfLine } from './cards.ts';
import { photoOf, setPhoto } from './photo.tsx';

export const LISTS = ['EMAIL', 'TEL', 'ADR', 'URL'] as const;
const TYPES = ['cell', 'fax', 'work', 'home'];

export type ListName = (typeof LISTS)[number];

/* One of several addresses or numbers. */
export interface Item {
  name: ListName;
  type: string; // one of TYPES, or empty
  parts: string[]; // of an ADR, its seven; else one
  line?: Line; // from which it was read
}

export interface Fields {
  given: string;
  family: string;
  company: string;
  jobTitle: string;
  birthday: string; // "1815-12-10", or as it is written
  notes: string;
  photo: string;
  items: Item[];
}

export function typeNames(): Record<string, string> {
  return { '': t('type|Other'), cell: t('type|Mobile'), fax: t('type|Fax'), work: t('type|Work'), home: t('type|Home') };
}

export function listNames(): Record<ListName, string> {
  return { EMAIL: t('Email address'), TEL: t('Phone'), ADR: t('Postal address'), URL: t('Website') };
}

function itemOf(line: Line): Item {
  const types = paramOf(line, 'TYPE').toLowerCase().split(',');
  const parts = line.name === 'ADR' ? partsOfLine(line.value) : [unescapeText(line.value).replace(/^(?:tel|mailto):/i, '')];

  return {
    name: line.name as ListName,
    type: TYPES.find((type) => types.includes(type)) ?? '',
    parts,
    line,
  };
}

/* Apple's programs give an item a label of any words. */
export function labelOf({ type, line }: Item, card: Component): string {
  const label = line?.group && card.all('X-ABLABEL').find(({ group }) => group === line.group);

  return label && !label.value.startsWith('_$!<') ? unescapeText(label.value) : type ? (typeNames()[type] ?? '') : '';
}

export function readFields(card: Component): Fields {
  const [family = '', given = ''] = partsOfLine(card.first('N')?.value);
  const [company = ''] = partsOfLine(card.first('ORG')?.value);
  const shown = card.text('FN').trim();

  return {
    given: given || family || shown === company ? given : shown,
    family,
    company,
    jobTitle: card.text('TITLE'),
    birthday: card.text('BDAY').replace(/^(\d{4})-?(\d\d)-?(\d\d).*/, '$1-$2-$3'),
    notes: card.text('NOTE'),
    photo: photoOf(card),
    items: LISTS.flatMap((name) => card.all(name).map(itemOf)),
  };
}

/* Returns a structured value with other texts for its first parts.  A part that says the same stays as it is written: it may be
 * a list. */
function withTexts(value: string, count: number, texts: string[]): string {
  const old = partsOf(value, ';');

  return Array.from({ length: Math.max(count, old.length) }, (_, i) => {
    const [part = '', text] = [old[i], texts[i]];

    return text === undefined || text === unescapeText(part) ? part : escapeText(text.trim());
  }).join(';');
}

function setParts(card: Component, name: string, count: number, texts: string[]): void {
  card.setFirst(name, withTexts(card.first(name)?.value ?? '', count, texts));
}

/* Types that the editor does not offer stay, such as "pref" and "voice". */
function withType(line: Line | undefined, params: string, was: string, is: string): string {
  const others = paramOf(line, 'TYPE')
    .split(',')
    .filter((type) => type && ![was, is].includes(type.toLowerCase()));

  return withParams(params, { TYPE: '' }) + [is, ...others].map((type) => withParams('', { TYPE: type })).join('');
}

function writeValue({ name, parts, line }: Item): string {
  const text = parts[0]?.trim() ?? '';

  if (name === 'ADR') return withTexts(line?.value ?? '', 7, parts);
  if (name === 'TEL' && /^tel:/i.test(line?.value ?? '')) return `tel:${text.replace(/\s+/g, '-')}`;
  return name === 'URL' ? text.replace(/\s/g, '') : escapeText(text);
}

function writeItem(card: Component, item: Item, was?: Item): void {
  const { name, type, parts, line } = item;
  let { value = '', params = '' } = line ?? {};

  if (parts.join() !== was?.parts.join()) [value, params] = [writeValue(item), withParams(params, { LABEL: '' })]; // it repeats the address
  if (type !== was?.type) params = withType(line, params, was?.type ?? '', type);
  if (line) card.change(line, { value, params });
  else card.add(name, value, params);
}

/* vCard 4 writes a date without hyphens, and anything else as text. */
function writeBirthday(card: Component, text: string): void {
  const isDate = /^(?:\d{4}-|--)\d\d-?\d\d$/.test(text);
  const line = card.first('BDAY');
  const isNew = card.word('VERSION') === '4.0';
  const value = isNew && isDate ? text.replace(/(?<=\d)-/g, '') : escapeText(text);
  const omitsYear = text.startsWith(`${paramOf(line, 'X-APPLE-OMIT-YEAR')}-`);
  const params = withParams(line?.params ?? '', {
    VALUE: isNew && !isDate ? 'text' : '',
    ...(!omitsYear && { 'X-APPLE-OMIT-YEAR': '' }),
  });

  if (line) card.change(line, text ? { value, params } : undefined);
  else card.set('BDAY', value, params);
}

export function displayName({ given, family, company, items }: Fields): string {
  return (
    `${given.trim()} ${family.trim()}`.trim() || company.trim() || (items.find(({ parts }) => parts[0]?.trim())?.parts[0] ?? '')
  );
}

/* Keeps the titles, the middle names and the order that the name has. */
function renamed(shown: string, was: Fields, is: Fields): string {
  const canReplace = (part: 'given' | 'family'): boolean => was[part] === is[part] || shown.split(was[part]).length === 2;

  if (!was.given || !was.family || !canReplace('given') || !canReplace('family')) return displayName(is);
  const pieces = shown.split(was.given).map((piece) => piece.replace(was.family, () => is.family.trim()));

  return pieces.join(is.given.trim()).replace(/\s+/g, ' ').trim() || displayName(is);
}

export function writeFields(card: Component, was: Fields, is: Fields): void {
  const isUntouched = (item: Item): boolean => was.items.includes(item); // an address may have only a LABEL
  const items = is.items.filter((item) => isUntouched(item) || item.parts.join('').trim());
  const lacksName = !card.first('N') && card.word('VERSION') !== '4.0'; // 3.0 requires it

  if (is.given !== was.given || is.family !== was.family || lacksName) setParts(card, 'N', 5, [is.family, is.given]);
  if (displayName(is) !== displayName(was) || !card.text('FN'))
    card.setFirst('FN', escapeText(renamed(card.text('FN'), was, is)));
  if (is.company !== was.company) setParts(card, 'ORG', 1, [is.company]);
  if (is.jobTitle !== was.jobTitle) card.setFirst('TITLE', escapeText(is.jobTitle.trim()));
  if (is.notes !== was.notes) card.setFirst('NOTE', escapeText(is.notes));
  if (is.birthday !== was.birthday) writeBirthday(card, is.birthday.trim());
  if (is.photo !== was.photo) setPhoto(card, is.photo);
  for (const { line } of was.items)
    if (line && !items.some((item) => item.line === line))
      card.lines = card.lines.filter((other) => other !== line && !(line.group && other.group === line.group));
  for (const item of items) writeItem(card, item, item.line && was.items.find(({ line }) => line === item.line));
  card.set('REV', new Date().toISOString().replace(/[-:]|\.\d+/g, ''));
}
