/* The contacts and groups of the address books, kept up to date by sync-collection (RFC 6578). */
import { fold } from '../../format.ts';
import { onUserChange } from '../../node.ts';
import { addressBooks, type Collection, withoutMailto } from '../collections.ts';
import { Component, escapeText, type Line, paramOf, parse, partsOf, unescapeText } from '../content.ts';
import { documentOf, escapeXml, findAll, hasStatus, prop, send, textOf, xml } from '../dav.ts';
import { resourceOf } from '../resources.ts';

export interface Contact {
  book: string; // hrefs
  href: string;
  etag?: string;
  card: Component; // without its photo
  uid: string;
  name: string;
  emails: string[]; // the preferred one first
  isGroup: boolean;
  words: string; // folded, for searching
}

interface Synced {
  token: string;
  contacts: Map<string, Contact>; // by href
}

const SEARCHED = ['FN', 'N', 'NICKNAME', 'ORG', 'TITLE', 'EMAIL', 'TEL', 'ADR', 'NOTE'];

const books = new Map<string, Promise<Synced>>();

onUserChange(() => books.clear());

export const partsOfLine = (value = ''): string[] => partsOf(value, ';').map(unescapeText);

export function newCard(name: string): Component {
  return new Component('VCARD')
    .add('VERSION', '3.0')
    .add('PRODID', '-//Posthorn//Webmail//EN')
    .add('UID', crypto.randomUUID())
    .add('FN', escapeText(name));
}

/* 1 is the most preferred (RFC 6350 5.3).  vCard 3.0 has only TYPE=pref. */
function rankOf(line: Line): number {
  return Number(paramOf(line, 'PREF')) || (/\bpref\b/i.test(paramOf(line, 'TYPE')) ? 1 : 101);
}

function contactOf(book: string, response: Element): Contact {
  const { href, etag, text } = resourceOf(response);
  const card = parse(text);
  const emails = card
    .all('EMAIL')
    .sort((a, b) => rankOf(a) - rankOf(b))
    .flatMap(({ value }) => withoutMailto(unescapeText(value)) || []);
  const [family = '', given = ''] = partsOfLine(card.first('N')?.value);
  const name =
    card.text('FN').trim() ||
    `${given} ${family}`.trim() ||
    partsOfLine(card.first('ORG')?.value)[0] ||
    emails[0] ||
    card.text('TEL');
  const digits = card.all('TEL').map(({ value }) => value.replace(/\D/g, ''));
  const texts = card.lines.filter((line) => SEARCHED.includes(line.name)).map(({ value }) => unescapeText(value));
  const isGroup = (card.word('KIND') || card.word('X-ADDRESSBOOKSERVER-KIND')) === 'GROUP';

  return {
    book,
    href,
    etag,
    card,
    uid: card.text('UID').trim(),
    name,
    emails,
    isGroup,
    words: fold([...texts, ...digits].join(' ')),
  };
}

async function sync(book: Collection, known?: Synced): Promise<Synced> {
  if (known?.token === book.version) return known;
  const question = `<d:sync-token>${escapeXml(known?.token ?? '')}</d:sync-token><d:sync-level>1</d:sync-level>`;
  const body = xml('d:sync-collection', question + prop('d:getetag', 'a:address-data'));
  const answer = await send('REPORT', `${book.href}?no-photos`, body).then(documentOf, (error) => {
    if (!known || !hasStatus(error, 403)) throw error; // else the node does not know the token
  });
  const contacts = new Map(known?.contacts);

  if (!answer) return sync(book);
  for (const response of findAll(answer, 'd:response'))
    if (textOf(response, 'a:address-data')) contacts.set(textOf(response, 'd:href'), contactOf(book.href, response));
    else contacts.delete(textOf(response, 'd:href'));
  return { token: textOf(answer, 'd:sync-token'), contacts };
}

async function contactsIn(book: Collection): Promise<Contact[]> {
  const loading = Promise.resolve(books.get(book.href))
    .catch(() => undefined)
    .then((known) => sync(book, known));

  books.set(book.href, loading);
  return [...(await loading).contacts.values()];
}

/* Returns the contacts and the groups, in no order. */
export async function loadCards(from: Collection[]): Promise<Contact[]> {
  return (await Promise.all(from.map(contactsIn))).flat();
}

/* The same for all address books but the directory. */
export async function loadAllCards(): Promise<Contact[]> {
  return loadCards((await addressBooks.load()).filter(({ isDirectory }) => !isDirectory));
}
