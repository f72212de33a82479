/* Address completion: the user's address books, everyone they have written to, their colleagues, and those who have written to them. */
import { fold } from '../../format.ts';
import { addressBooks } from '../../groupware/collections.ts';
import { loadAllCards } from '../../groupware/contacts/cards.ts';
import { addressesOf, groupsOf } from '../../groupware/contacts/groups.ts';
import { me, onUserChange } from '../../node.ts';
import { observable } from '../../observable.ts';
import { type Colleague, loadColleagues, searchColleagues } from '../contacts.ts';
import { call } from '../jmap.ts';
import type { Address, Email, Filter } from '../types.ts';
import { distinct, isAddress } from './addresses.ts';

declare module '../types.ts' {
  interface Responses {
    'Recipient/query': { list: (Address & { count: number })[]; nextPosition: number | null };
  }
}

interface Contact extends Colleague {
  score: number;
  words: string; // folded, each after a space
}

/* A contact, or a group of contacts, which has no address of its own. */
export interface Suggestion {
  name: string | null;
  addresses: Address[];
  group?: { missing: number }; // members without an address
}

const SHOWN = 8;
const GROUPS_SHOWN = 3;
const RECENT = 250; // messages of the inbox
const FOUND_MAX = 20; // messages of a search
const SCORES = { card: 4, recipient: 3, colleague: 2, sender: 0.01 };

/* Changes whenever contacts are added. */
export const contactsVersion = observable(0);

const known = new Map<string, Contact>(); // by address in lower case
let inAddressBooks = new Map<string, Contact>(); // the same; apart, because a card can be changed or deleted
let groups: (Suggestion & { words: string })[] = [];
const searched = new Set<string>();
let isLoaded = false;

onUserChange(() => {
  isLoaded = false;
  known.clear();
  inAddressBooks.clear();
  groups = [];
  searched.clear();
});

function wordsOf(unfolded: string): string {
  const text = fold(unfolded);

  return ` ${[...new Set([...text.split(' '), ...text.split(/[\s.@_+<>"'(),-]+/)])].join(' ')}`;
}

async function readAddressBooks(): Promise<void> {
  const requester = me.get()?.user;
  const cards = await loadAllCards();
  const found = cards.flatMap(({ name, emails, card }) =>
    emails.filter(isAddress).map((email): [string, Contact] => {
      const words = wordsOf(`${name} ${email} ${card.text('NICKNAME')} ${card.text('ORG').replaceAll(';', ' ')}`);

      return [email.toLowerCase(), { name: name === email ? null : name, email, words, score: SCORES.card }];
    }),
  );

  if (requester !== me.get()?.user) return;
  inAddressBooks = new Map(found);
  groups = groupsOf(cards).map((group) => ({
    name: group.name,
    addresses: addressesOf(group),
    group: { missing: group.members.filter(({ emails }) => !emails.some(isAddress)).length },
    words: wordsOf(group.name),
  }));
  contactsVersion.set(contactsVersion.get() + 1);
}

addressBooks.listing.subscribe(({ all, error }) => isLoaded && all && !error && readAddressBooks().catch(() => {}));

/* A card names an address, unless it is a group's.  How often the user writes there still counts. */
function candidates(): Contact[] {
  const cards = [...inAddressBooks].map(([key, card]) => {
    const other = known.get(key);

    return other?.isGroup
      ? other
      : { ...card, words: card.words + (other?.words ?? ''), score: card.score + (other?.score ?? 0) };
  });

  return [...cards, ...[...known].flatMap(([key, contact]) => (inAddressBooks.has(key) ? [] : contact))];
}

/* The first name that is seen for an address stays, so the newest must come first.  But a group has only the name that the
 * node gives it: under that of a member who wrote as the group, mail for this person would reach all members. */
function add(addresses: (Colleague & { count?: number })[], score: number): void {
  for (const { name, email, isGroup, count = 1 } of addresses.filter((address) => isAddress(address.email))) {
    const old = known.get(email.toLowerCase());
    const kept = isGroup ? undefined : old;
    const words = wordsOf(`${kept?.words ?? ''} ${name ?? ''} ${email}`);
    const learned = { name: kept?.name || name, email: kept?.email ?? email, isGroup, words };

    known.set(email.toLowerCase(), { ...(kept?.isGroup ? kept : learned), score: (old?.score ?? 0) + score * count });
  }
  contactsVersion.set(contactsVersion.get() + 1);
}

/* Adds what `source` yields, unless the user has logged out meanwhile. */
async function addFrom(source: Promise<Address[]>, score: number): Promise<void> {
  const requester = me.get()?.user;
  const addresses = await source;

  if (requester === me.get()?.user) add(addresses, score);
}

async function addressesIn(filter: Filter, limit: number, fields: ('from' | 'to' | 'cc')[]): Promise<Address[]> {
  const [, { list }] = await call(
    ['Email/query', { filter, limit, sort: [{ property: 'receivedAt', isAscending: false }] }],
    ['Email/get', { '#ids': { resultOf: '0', name: 'Email/query', path: '/ids' }, properties: fields }],
  );

  return list.flatMap((email: Email) => fields.flatMap((field) => email[field] ?? []));
}

async function recentSenders(): Promise<Address[]> {
  const [{ list }] = await call(['Mailbox/get', { properties: ['role'] }]);
  const inbox = list.find(({ role }) => role === 'inbox');

  return inbox ? addressesIn({ inMailbox: inbox.id }, RECENT, ['from']) : [];
}

async function addRecipients(position: number): Promise<void> {
  const requester = me.get()?.user;
  const [{ list, nextPosition }] = await call(['Recipient/query', { position }]);

  if (requester !== me.get()?.user) return;
  add(list, SCORES.recipient);
  if (nextPosition !== null) await addRecipients(nextPosition);
}

/* Loads the contacts, once per user.  Completion is a convenience, so a failure only makes the next call try again. */
export async function loadContacts(): Promise<void> {
  if (isLoaded) return;
  isLoaded = true;
  readAddressBooks().catch(() => {}); // the next change tries again
  try {
    await Promise.all([addRecipients(0), addFrom(loadColleagues(), SCORES.colleague), addFrom(recentSenders(), SCORES.sender)]);
  } catch {
    isLoaded = false;
  }
}

export function rememberRecipients(addresses: Address[]): void {
  add(addresses, SCORES.recipient);
}

/* Returns the best contacts that have a word beginning with each typed word, and then such groups.  Those in `chosen` are left out. */
export function matchContacts(typed: string, chosen: Address[]): Suggestion[] {
  const wanted = fold(typed).match(/[^\s,"<>]+/g) ?? [];
  const except = new Set(chosen.map(({ email }) => email.toLowerCase()));
  const isMatch = ({ words }: { words: string }): boolean => wanted.every((word) => words.includes(` ${word}`));

  if (!wanted.length) return [];
  const lists = groups.filter((group) => isMatch(group) && distinct(group.addresses, chosen).length > 0).slice(0, GROUPS_SHOWN);
  const people = candidates()
    .filter((contact) => isMatch(contact) && !except.has(contact.email.toLowerCase()))
    .sort((a, b) => b.score - a.score)
    .slice(0, SHOWN - lists.length);

  return [...people.map(({ name, email }) => ({ name, addresses: [{ name, email }] })), ...lists];
}

/* Asks the node for contacts that loadContacts() does not get: colleagues in a large domain, and people in older mail. */
export async function searchContacts(typed: string): Promise<void> {
  const text = typed.trim().toLowerCase();
  const filter: Filter = { operator: 'OR', conditions: [{ from: text }, { to: text }, { cc: text }] };
  const isNew = ({ email, isGroup }: Colleague): boolean => isGroup || !known.has(email.toLowerCase());

  if (text.length < 2 || searched.has(text)) return;
  searched.add(text);
  try {
    await addFrom(
      searchColleagues(fold(text).replace(/\s.*/, '')).then((found) => found.filter(isNew)),
      SCORES.colleague,
    );
    if (!matchContacts(text, []).length) await addFrom(addressesIn(filter, FOUND_MAX, ['from', 'to', 'cc']), SCORES.sender);
  } catch {
    searched.delete(text);
  }
}
