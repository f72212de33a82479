/* The addresses that the user can send as (RFC 8621 6), in their own account and in those delegated to them. */
import { me, onUserChange } from '../node.ts';
import { observable } from '../observable.ts';
import { loadColleagues } from './contacts.ts';
import { call, loadSession, ownAccountId, session } from './jmap.ts';
import { mailboxOf } from './store.ts';
import type { Address, Email, Id, Identity } from './types.ts';

declare module './types.ts' {
  interface Responses {
    'Subaddress/parse': { details: string[] };
  }
}

const SUBMISSION = 'urn:ietf:params:jmap:submission';
const ENVELOPE_FIELDS = ['header:Delivered-To:all', 'header:X-Original-To:all', 'header:Received:all'] as const;

type EnvelopeFields = Partial<Record<(typeof ENVELOPE_FIELDS)[number], string[]>>;

/* Those of all accounts that have been loaded.  The first of each account has the account's own address. */
export const identities = observable<Identity[]>([]);

onUserChange(() => identities.set([]));

/* Returns the accounts that the user can send from.  An account that only shares some folders is not among them. */
export function sendingAccounts(): Id[] {
  const accounts = Object.entries(session.get()?.accounts ?? {});

  return accounts.filter(([, { accountCapabilities }]) => SUBMISSION in accountCapabilities).map(([id]) => id);
}

/* Returns the account that answers mail in `accountId`: that one if the user can send from it, else the user's own. */
export function sendingAccountFor(accountId?: Id): Id {
  return sendingAccounts().find((id) => id === accountId) ?? ownAccountId();
}

export function identitiesOf(accountId: Id): Identity[] {
  return identities.get().filter((identity) => identity.accountId === accountId);
}

export async function reloadIdentities(accountId: Id): Promise<Identity[]> {
  const requester = me.get()?.user;
  const [{ list }] = await call(['Identity/get', { accountId }]);

  if (requester === me.get()?.user)
    identities.set([...identities.get().filter((other) => other.accountId !== accountId), ...list]);
  return list;
}

/* Returns the identities of sendingAccountFor(accountId).  Only the first call asks the node. */
export async function loadIdentities(accountId?: Id): Promise<Identity[]> {
  await loadSession();
  const account = sendingAccountFor(accountId);
  const known = identitiesOf(account);

  return known.length ? known : reloadIdentities(account);
}

export const isSameAddress = (a: string, b: string): boolean => a.normalize().toLowerCase() === b.normalize().toLowerCase();

/* By address, as the node reads it: only the node knows the delimiters, and whether mary-ann is a user or a subaddress. */
const details = new Map<string, string>();

/* "ada+shop@example.org" → "+shop" */
const detailOf = (address: string): string => details.get(address) ?? address.match(/\+[^@]*(?=@)/)?.[0] ?? '';
const withoutDetail = (address: string): string => address.replace(`${detailOf(address)}@`, '@');

/* Asks the node about those of `candidates` that may be subaddresses in the domain of an identity. */
async function loadDetails(among: Identity[], candidates: string[]): Promise<void> {
  const domainOf = (address: string): string => address.replace(/.*@/, '');
  const addresses = candidates.filter(
    (address) => /[\W_].*@/.test(address) && among.some(({ email }) => isSameAddress(domainOf(email), domainOf(address))),
  );

  if (addresses.length === 0) return;
  const [parsed] = await call(['Subaddress/parse', { accountId: among[0]?.accountId, addresses }]).catch(() => []);

  if (parsed) for (const [i, address] of addresses.entries()) details.set(address, parsed.details[i] ?? '');
}

/* Returns the identity that has `address`, with or without a +detail. */
export function findIdentity(among: Identity[], address: string): Identity | undefined {
  const named = (wanted: string): Identity | undefined => among.find(({ email }) => isSameAddress(email, wanted));

  return named(address) ?? named(withoutDetail(address));
}

/* Returns the identity "*@domain" that covers `address`. */
export function findWildcard(among: Identity[], address: string): Identity | undefined {
  return findIdentity(among, address.replace(/.*@/, '*@'));
}

/* True for the personal addresses of the user's own account, or of `accountId`.  A catch-all does not count, since it also covers
 * the colleagues.  Aliases are known once loadIdentities() has finished. */
export function isOwnAddress(address: string, accountId?: Id): boolean {
  if (!accountId && isSameAddress(withoutDetail(address), me.get()?.user ?? '')) return true;
  const identity = session.get() && findIdentity(identitiesOf(sendingAccountFor(accountId)), address);

  return Boolean(identity && !identity.isGroup);
}

/* Any member may write as a group, so only the folder tells that the user did. */
function isInOwnSent({ accountId, mailboxIds }: Email): boolean {
  return sendingAccountFor(accountId) === accountId && Boolean(mailboxIds[mailboxOf('sent', accountId)?.id ?? '']);
}

/* Returns the addresses that a message was delivered to, which To and Cc do not name for a Bcc or a mailing list. */
async function envelopeRecipients({ accountId, id }: Email): Promise<string[]> {
  const [{ list }] = await call(['Email/get', { accountId, ids: [id], properties: ENVELOPE_FIELDS }]);
  const [fields] = list as EnvelopeFields[];
  const [deliveredTo = [], originalTo = [], received = []] = ENVELOPE_FIELDS.map((name) => fields?.[name]);

  return [...originalTo, ...received.map((field) => field.match(/\sfor\s+(\S+@\S+)/)?.[1] ?? ''), ...deliveredTo].flatMap(
    (text) => text.match(/[^\s<>;]+@[^\s<>;]+/) ?? [],
  );
}

/* Returns the identity of the first of `addresses` that has one, with the +detail of that address. */
function firstIdentity(among: Identity[], addresses: string[]): Identity | undefined {
  for (const address of addresses) {
    const identity = findIdentity(among, address);

    if (identity && isSameAddress(identity.email, address)) return identity;
    if (identity) return { ...identity, email: identity.email.replace('@', () => `${detailOf(address)}@`) };
  }
  return undefined;
}

/* Returns the catch-all identity, as the first of `addresses` that it covers and that is not a colleague's. */
async function catchAllIdentity(among: Identity[], addresses: string[]): Promise<Identity | undefined> {
  for (const address of addresses) {
    const identity = findWildcard(among, address);

    if (identity && !(await loadColleagues()).some(({ email }) => isSameAddress(email, withoutDetail(address))))
      return { ...identity, email: address.toLowerCase() };
  }
  return undefined;
}

/* Returns the identity that answers `email`: the one that it was sent to or, for the user's own message, from.  Its `email` is
 * the address to send as, which may have a +detail or belong to a catch-all.  A group's only continues what the user wrote as it. */
export async function identityFor(email: Email): Promise<Identity | undefined> {
  const all = await loadIdentities(email.accountId);
  const addressesOf = (...lists: (Address[] | null | undefined)[]): string[] =>
    lists.flatMap((list) => list ?? []).map((address) => address.email);
  const recipients = addressesOf(email.to, email.cc, email.bcc);
  const authors = addressesOf(email.from);
  const personal = (addresses: string[]): string[] =>
    addresses.filter((address) => !(findIdentity(all, address) ?? findWildcard(all, address))?.isGroup);

  await loadDetails(all, [...authors, ...recipients]);
  const named = firstIdentity(all, [...(isInOwnSent(email) ? authors : personal(authors)), ...personal(recipients)]);

  if (named || all.length < 2) return named ?? all[0];
  // An alias leads to the account's own address, so a message may name both.
  const delivered = (await envelopeRecipients(email).catch(() => [])).filter((to) => !isSameAddress(to, all[0]?.email ?? ''));

  await loadDetails(all, delivered);
  return (
    firstIdentity(all, personal(delivered)) ?? (await catchAllIdentity(all, personal([...delivered, ...recipients]))) ?? all[0]
  );
}
