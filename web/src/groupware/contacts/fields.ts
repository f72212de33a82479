/* The fields of a contact that the pages show.  Only those that have changed are written back. */
import { t } from '../../i18n.ts';
import { type Component, escapeText, type Line, paramOf, partsOf, unescapeText, withParams } from '../content.ts';
import { partsOfLine } from './cards.ts';
import { photoOf, setPhoto } from './photo.tsx';

export const LISTS = ['EMAIL', 'TEL', 'ADR', 'URL'] as const;
export type ListName = (typeof LISTS)[number];

/* One of several addresses or numbers. */
export interface Item {
  name: ListName;
  type: string; // a key of typeNames()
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
    type: Object.keys(typeNames()).find((type) => type && types.includes(type)) ?? '',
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

/* Replaces the first parts of a structured value. */
function setParts(card: Component, name: string, count: number, first: string[]): void {
  const line = card.first(name);
  const old = partsOf(line?.value ?? '', ';');
  const value = Array.from({ length: Math.max(count, old.length) }, (_, i) =>
    i < first.length ? escapeText(first[i]?.trim() ?? '') : (old[i] ?? ''),
  );

  if (line) card.change(line, value.join(';') ? { value: value.join(';') } : undefined);
  else card.set(name, value.join(';'));
}

function writeItem(card: Component, { name, type, parts, line }: Item, was?: Item): void {
  const isUri = paramOf(line, 'VALUE').toLowerCase() === 'uri' && name === 'TEL';
  const texts = Array.from({ length: name === 'ADR' ? 7 : 1 }, (_, i) => parts[i]?.trim() ?? '');
  const value = name === 'URL' ? texts.join().replace(/\s/g, '') : texts.map(escapeText).join(';');
  let changes: Partial<Line> = {};

  if (parts.join() !== was?.parts.join())
    changes = { value, params: withParams(line?.params ?? '', { LABEL: '', ...(isUri && { VALUE: '' }) }) };
  if (type !== was?.type) changes = { ...changes, params: withParams(changes.params ?? line?.params ?? '', { TYPE: type }) };
  if (line) card.change(line, changes);
  else card.add(name, value, changes.params);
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
  const items = is.items.filter(({ parts }) => parts.join('').trim());

  if (is.given !== was.given || is.family !== was.family || !card.first('N')) setParts(card, 'N', 5, [is.family, is.given]);
  if (displayName(is) !== displayName(was) || !card.text('FN')) card.set('FN', escapeText(renamed(card.text('FN'), was, is)));
  if (is.company !== was.company) setParts(card, 'ORG', 1, [is.company]);
  if (is.jobTitle !== was.jobTitle) card.set('TITLE', escapeText(is.jobTitle.trim()));
  if (is.notes !== was.notes) card.set('NOTE', escapeText(is.notes));
  if (is.birthday !== was.birthday)
    card.set('BDAY', card.word('VERSION') === '4.0' ? is.birthday.replaceAll('-', '') : is.birthday);
  if (is.photo !== was.photo) setPhoto(card, is.photo);
  for (const { line } of was.items)
    if (line && !items.some((item) => item.line === line))
      card.lines = card.lines.filter((other) => other !== line && !(line.group && other.group === line.group));
  for (const item of items) writeItem(card, item, item.line && was.items.find(({ line }) => line === item.line));
  card.set('REV', new Date().toISOString().replace(/[-:]|\.\d+/g, ''));
}
