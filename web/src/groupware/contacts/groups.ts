/* Groups of contacts.  Apple's programs and vCard 4 have a card for each group, which lists its members; Thunderbird and Google
 * name the groups in each contact's CATEGORIES.  Both are shown and edited, and a new group is a card. */
import { distinct, isAddress } from '../../mail/compose/addresses.ts';
import type { Address } from '../../mail/types.ts';
import { type Collection, withoutMailto } from '../collections.ts';
import { type Component, escapeText, parse, partsOf, unescapeText } from '../content.ts';
import { fetchResource, newResource, remove, save } from '../resources.ts';
import { type Contact, newCard } from './cards.ts';

export interface Group {
  id: string;
  name: string;
  card?: Contact; // undefined: it is a category
  members: Contact[];
}

const MEMBERS = ['MEMBER', 'X-ADDRESSBOOKSERVER-MEMBER'];

const bareUid = (uri: string): string =>
  uri
    .trim()
    .replace(/^urn:uuid:/i, '')
    .toLowerCase();

export function categoriesOf(card: Component): string[] {
  return card.all('CATEGORIES').flatMap(({ value }) => partsOf(value, ',').flatMap((name) => unescapeText(name).trim() || []));
}

export function setCategories(card: Component, names: string[]): void {
  const [was, is] = [categoriesOf(card), names].map((list) => [...new Set(list)].map(escapeText).join());

  if (is !== was) card.set('CATEGORIES', is ?? '', card.first('CATEGORIES')?.params);
}

export function groupsOf(all: Contact[]): Group[] {
  const people = all.filter(({ isGroup }) => !isGroup);
  const byUid = new Map(people.map((contact) => [`${contact.book}${bareUid(contact.uid)}`, contact]));
  const named = people.flatMap((contact) => categoriesOf(contact.card).map((name) => ({ name, contact })));
  const cards = all
    .filter(({ isGroup }) => isGroup)
    .map((card): Group => {
      const lines = MEMBERS.flatMap((name) => card.card.all(name));

      return {
        id: card.href,
        name: card.name,
        card,
        members: lines.flatMap(({ value }) => byUid.get(card.book + bareUid(value)) ?? []),
      };
    });
  const categories = [...Map.groupBy(named, ({ name }) => name)].map(
    ([name, list]): Group => ({ id: `category:${name}`, name, members: list.map(({ contact }) => contact) }),
  );

  return [...cards, ...categories].sort((a, b) => a.name.localeCompare(b.name));
}

/* Returns an address of each member that has one.  A group of vCard 4 may also list bare addresses. */
export function addressesOf({ card, members }: Group): Address[] {
  const listed = MEMBERS.flatMap((name) => card?.card.all(name) ?? []).filter(({ value }) => /^mailto:/i.test(value));
  const all = [
    ...members.map(({ name, emails }) => ({ name, email: emails.find(isAddress) ?? '' })),
    ...listed.map(({ value }) => ({ name: null, email: withoutMailto(value) })),
  ];

  return distinct(all.filter(({ email }) => isAddress(email)));
}

async function changeCard(href: string, change: (card: Component) => void): Promise<void> {
  const resource = await fetchResource(href);
  const card = parse(resource.text);

  change(card);
  await save(resource, card);
}

export async function createGroup(book: Collection, name: string): Promise<void> {
  const card = newCard(name)
    .add('N', `${escapeText(name)};;;;`)
    .add('X-ADDRESSBOOKSERVER-KIND', 'group');

  await save(newResource(book, card.text('UID')), card);
}

/* For a group that is a card. */
export async function setMember(group: Contact, uid: string, isMember: boolean): Promise<void> {
  await changeCard(group.href, (card) => {
    card.lines = card.lines.filter(({ name, value }) => !MEMBERS.includes(name) || bareUid(value) !== bareUid(uid));
    if (isMember)
      card.add(card.first('KIND') ? 'MEMBER' : 'X-ADDRESSBOOKSERVER-MEMBER', `urn:uuid:${uid.replace(/^urn:uuid:/i, '')}`);
  });
}

/* Without a name, deletes the group.  Its members stay. */
export async function renameGroup({ card, name: old, members }: Group, name?: string): Promise<void> {
  if (card && name)
    await changeCard(card.href, (stored) => stored.setFirst('FN', escapeText(name)).setFirst('N', `${escapeText(name)};;;;`));
  else if (card) await remove(card.href);
  else
    for (const { href } of members)
      await changeCard(href, (stored) =>
        setCategories(
          stored,
          categoriesOf(stored).flatMap((one) => (one === old ? (name ?? []) : one)),
        ),
      );
}
