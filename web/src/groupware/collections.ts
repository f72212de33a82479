/* The calendars and address books that the user may read. */
import { t } from '../i18n.ts';
import { collectionChanges } from '../mail/changes.ts';
import { me, messageOf, onUserChange } from '../node.ts';
import { type Observable, observable } from '../observable.ts';
import { ask, find, findAll, prop, textOf, xml } from './dav.ts';

export interface Collection {
  href: string;
  leaf: string; // its name in the owner's URLs, decoded
  name: string;
  colour: string;
  version: string; // changes with its contents
  owner: string; // the address, which differs from the account's key after a rename
  isCalendar: boolean;
  isOwn: boolean;
  isDefault: boolean;
  isDirectory: boolean;
  isBirthdays: boolean; // made by the node from the contacts
  isSubscription: boolean;
  isRestored: boolean; // its entries are copies from the past
  isWritable: boolean;
  countsAsBusy: boolean;
  element: Element; // its other properties
}

export interface Principal {
  key: string;
  name: string;
  addresses: string[]; // the main one first
  calendars: string; // hrefs
  contacts: string;
  outbox: string;
}

export interface Listing {
  all?: Collection[]; // undefined: not loaded yet
  error?: string;
}

export const COLOURS = ['#00849c', '#3d7dd8', '#8a5cd0', '#c94f8c', '#d4533b', '#d88a00', '#4b9b3f', '#6b7a82'] as const;
export const SUBSCRIBED = 'Subscribed%20'; // begins the last segment of a subscription
const RESTORED = 'Restored%20';

const PROPERTIES = prop(
  ...[
    'd:displayname',
    'd:resourcetype',
    'd:owner',
    'd:current-user-privilege-set',
    'd:invite',
    's:email-address-set',
    's:getctag',
    'i:calendar-color',
  ],
  ...['c:supported-calendar-component-set', 'c:schedule-calendar-transp'],
  ...['c:default-alarm-vevent-datetime', 'c:default-alarm-vevent-date'],
  ...['p:source', 'p:fetched', 'p:fetch-error', 'p:published', 'p:published-busy'],
);

export const keyOf = (href: string): string => decodeURIComponent(href.split('/')[3] ?? '');
export const withoutMailto = (uri: string): string => uri.trim().replace(/^mailto:/i, '');

/* The user. --------------------------------------------------------------------------------------------------------- */

let loadingPrincipal: Promise<Principal> | undefined;
let known: Principal | undefined;

async function fetchPrincipal(): Promise<Principal> {
  const [root] = await ask('PROPFIND', '/dav/', xml('d:propfind', prop('d:current-user-principal')), 0);
  const href = textOf(root, 'd:current-user-principal');
  const homes = ['c:calendar-home-set', 'a:addressbook-home-set', 'c:schedule-outbox-URL'];
  const wanted = prop('d:displayname', 'c:calendar-user-address-set', ...homes);
  const [found] = await ask('PROPFIND', href, xml('d:propfind', wanted), 0);
  const [calendars = '', contacts = '', outbox = ''] = homes.map((name) => textOf(found, name));
  const uris = findAll(find(found, 'c:calendar-user-address-set'), 'd:href');
  const addresses = uris.map(({ textContent }) => withoutMailto(textContent ?? ''));

  return { key: keyOf(href), name: textOf(found, 'd:displayname'), addresses, calendars, contacts, outbox };
}

async function loadPrincipal(): Promise<Principal> {
  loadingPrincipal ??= fetchPrincipal();
  try {
    known = await loadingPrincipal;
    return known;
  } catch (error) {
    loadingPrincipal = undefined;
    throw error;
  }
}

/* Known once any collections have been listed. */
export function principal(): Principal {
  if (!known) throw new Error('the principal is not loaded');
  return known;
}

onUserChange(() => {
  loadingPrincipal = undefined;
});

/* The lists. -------------------------------------------------------------------------------------------------------- */

/* The node's names for the collections that everybody has are English. */
function translate(name: string, isStandard: boolean): string {
  const names: Record<string, string> = { Calendar: t('Calendar'), Contacts: t('Contacts'), Birthdays: t('Birthdays') };

  return isStandard ? name.replace(/^\w+(?=$| \()/, (word) => (Object.hasOwn(names, word) && names[word]) || word) : name;
}

function collectionOf(element: Element, index: number): Collection {
  const href = textOf(element, 'd:href');
  const segment = href.split('/')[4] ?? '';
  const leaf = segment.replace(/^[^,]*@[^,]*,/, '');
  const key = keyOf(textOf(element, 'd:owner'));
  const isDefault = /(?:^|@[^,]*,)default$/.test(segment);
  const isDirectory = Boolean(find(element, 'a:directory'));
  const isWritable = Boolean(find(element, 'd:write'));
  const isBirthdays = segment === 'birthdays' && !isWritable;

  return {
    href,
    leaf: decodeURIComponent(leaf),
    name: isDirectory ? t('Colleagues') : translate(textOf(element, 'd:displayname'), isDefault || isBirthdays),
    colour: textOf(element, 'i:calendar-color').match(/^#[\da-f]{6}/i)?.[0] ?? COLOURS[index % COLOURS.length] ?? '',
    version: textOf(element, 's:getctag'),
    owner: textOf(element, 's:email-address') || key,
    isCalendar: Boolean(find(element, 'c:calendar')),
    isOwn: key === principal().key && !isDirectory,
    isDefault,
    isDirectory,
    isBirthdays,
    isSubscription: leaf.startsWith(SUBSCRIBED),
    isRestored: leaf.startsWith(RESTORED),
    isWritable,
    countsAsBusy: !find(element, 'c:transparent'),
    element,
  };
}

/* A list of tasks is not shown. */
function isShown(element: Element): boolean {
  const takesEvents = findAll(element, 'c:comp').some((kind) => kind.getAttribute('name') === 'VEVENT');

  return Boolean(find(element, 'a:addressbook') || (find(element, 'c:calendar') && takesEvents));
}

export class HomeSet {
  readonly listing: Observable<Listing> = observable({});
  private loading?: Promise<Collection[]>;

  constructor(private readonly kind: 'calendars' | 'contacts') {
    collectionChanges.subscribe(() => this.loading && this.reload().catch(() => {})); // the listing has the error
    onUserChange(() => {
      this.loading = undefined;
      this.listing.set({});
    });
  }

  private async fetch(): Promise<Collection[]> {
    const found = await ask('PROPFIND', await this.href(), xml('d:propfind', PROPERTIES));

    return found.filter(isShown).map(collectionOf);
  }

  async href(): Promise<string> {
    return (await loadPrincipal())[this.kind];
  }

  async reload(): Promise<Collection[]> {
    const loading = this.fetch();
    const user = me.get()?.user;
    const show = (listing: Listing): unknown =>
      this.loading === loading && me.get()?.user === user && this.listing.set(listing);

    this.loading = loading;
    try {
      show({ all: await loading });
    } catch (error) {
      show({ ...this.listing.get(), error: messageOf(error) });
    }
    return loading;
  }

  /* Asks the node only the first time, or after a failure.  From then on, the listing follows its changes. */
  load(): Promise<Collection[]> {
    return this.loading && !this.listing.get().error ? this.loading : this.reload();
  }
}

export const calendars = new HomeSet('calendars');
export const addressBooks = new HomeSet('contacts');

/* Shows the user's own change, without waiting for the event stream. */
export async function noteChange(href: string): Promise<void> {
  await (href.startsWith('/dav/calendars/') ? calendars : addressBooks).reload().catch(() => {}); // the listing has the error
}
