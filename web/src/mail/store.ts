/* The client-side cache: the mailboxes of all accounts, and the parts of one conversation list that have been displayed.
 *
 * A list may have 100,000 conversations.  `list.total` gives its length; rows are fetched in pages as they become visible.  After
 * a change, the visible pages are fetched again, and the old rows stay until then.  A page whose threads are too long for one
 * request is shown from its heads, and the threads of its visible rows follow.  Actions wait for theirs (openThreads).
 *
 * Ids are derived from content, so the same Email or thread id can occur in several accounts.  Functions that take ids refer to
 * the account of the list, unless they are given another. */
import { me, messageOf } from '../node.ts';
import { observable } from '../observable.ts';
import { utcTime } from '../time.ts';
import { call, ownAccountId, session } from './jmap.ts';
import { route } from './location.ts';
import {
  type Conversations,
  fetchBareHeads,
  fetchMatchingIds,
  fetchPage,
  fetchSnippets,
  fetchSummaries,
  fetchThreads,
  type Heads,
  inBatches,
  type Listing,
  listTimeOf,
  PAGE_ROWS,
  type Page,
  type Snippet,
} from './queries.ts';
import type { EmailSummary, Filter, Id, Mailbox } from './types.ts';

export interface ListQuery extends Listing {
  filter?: Filter; // undefined: the list is empty
  mailbox?: Id; // set if the list is confined to one mailbox
  isSearch?: boolean;
  holds?: (email: EmailSummary) => boolean; // false for an Email that a change takes out of the list
}

export interface Row {
  emailId: Id; // the head
  threadId: Id;
  day: number; // the local midnight before it arrived, in ms since 1970
}

/* The Emails of a thread that a search has found. */
interface Matches {
  ids: Id[];
  asOf?: List['pages']; // they are up to date until refreshList() replaces this set
}

interface List extends ListQuery {
  rows: (Row | undefined)[]; // sparse
  pages: Set<number>; // those that are up to date
  snippets: Map<Id, Snippet>;
  matches: Map<Id, Matches>; // of a search, by thread
  total?: number; // undefined: not loaded yet
  error?: string;
  isIncomplete?: boolean;
  fetched?: Pick<List, 'rows' | 'total'>; // as they were before optimistic updates removed rows
}

/* Paths below `keywords` and `mailboxIds` (RFC 8620 5.3). */
export type Patch = Record<string, true | null>;

interface AccountCache {
  emails: Map<Id, EmailSummary>;
  threads: Map<Id, Id[]>; // Email ids, oldest first
  outdated: Set<Id>; // threads that a page has listed without their Emails
  unconfirmed: Set<Map<Id, Patch>>; // optimistic updates
}

/* The mailboxes of all accounts that have been loaded; undefined: none yet. */
export const mailboxes = observable<Mailbox[] | undefined>(undefined);
/* The keywords that have been found in the user's own account. */
export const keywordsInUse = observable<ReadonlySet<string>>(new Set());
/* Incremented whenever `list`, an Email or a thread changes. */
export const version = observable(0);

export let list = createList({ accountId: '' });

const caches = new Map<Id, AccountCache>();
let visible = { first: 0, last: 0 };
let changes: Promise<unknown> = Promise.resolve(); // the queue of pending changes
let epoch = 0; // counts completed changes; a response from an earlier epoch is stale

function createList(query: ListQuery): List {
  return { ...query, rows: [], pages: new Set(), snippets: new Map(), matches: new Map() };
}

function cacheOf(accountId: Id): AccountCache {
  const cache = caches.get(accountId) ?? { emails: new Map(), threads: new Map(), outdated: new Set(), unconfirmed: new Set() };

  caches.set(accountId, cache);
  return cache;
}

function notifyChange(): void {
  version.set(version.get() + 1);
}

/* Clears the cache, for the next user. */
export function resetStore(): void {
  caches.clear();
  list = createList({ accountId: '' });
  mailboxes.set(undefined);
  keywordsInUse.set(new Set());
}

/* Mailboxes. -------------------------------------------------------------------------------------------------------- */

/* Returns the mailboxes of an account, by default the user's own. */
export function mailboxesOf(accountId?: Id): Mailbox[] {
  return mailboxes.get()?.filter((mailbox) => mailbox.accountId === (accountId ?? ownAccountId())) ?? [];
}

export function mailboxOf(role: string, accountId?: Id): Mailbox | undefined {
  return mailboxes.get()?.find((mailbox) => mailbox.role === role && mailbox.accountId === (accountId ?? ownAccountId()));
}

export function findMailbox(id: Id | undefined, accountId = list.accountId): Mailbox | undefined {
  return mailboxes.get()?.find((mailbox) => mailbox.id === id && mailbox.accountId === accountId);
}

export function setMailboxes(accountId: Id, loaded: Mailbox[]): void {
  mailboxes.set([...(mailboxes.get() ?? []).filter((mailbox) => mailbox.accountId !== accountId), ...loaded]);
}

let mailboxRequests = 0;
const newestResponses = new Map<Id, number>(); // by account: the number of the request

/* Loads the mailboxes of an account, by default the user's own. */
export async function loadMailboxes(ofAccount?: Id): Promise<void> {
  const user = me.get()?.user;
  const request = ++mailboxRequests;
  const [{ list: loaded }] = await call(['Mailbox/get', ofAccount ? { accountId: ofAccount } : {}]);

  if (me.get()?.user !== user) return;
  const accountId = ofAccount ?? ownAccountId();
  if (request < (newestResponses.get(accountId) ?? 0)) return;
  newestResponses.set(accountId, request);
  setMailboxes(accountId, loaded);
}

/* Conversations. ---------------------------------------------------------------------------------------------------- */

function patched(email: EmailSummary, patch: Patch = {}): EmailSummary {
  const result = { ...email, keywords: { ...email.keywords }, mailboxIds: { ...email.mailboxIds } };

  for (const [path, value] of Object.entries(patch)) {
    const [set, member] = targetOf(result, path);
    if (value) set[member] = value;
    else delete set[member];
  }
  return result;
}

/* Returns the set and the member that a path of a Patch refers to. */
function targetOf(email: EmailSummary, path: string): [set: Record<string, true>, member: string] {
  const [property, member = ''] = path.split('/');

  return [property === 'keywords' ? email.keywords : email.mailboxIds, member.replaceAll('~1', '/').replaceAll('~0', '~')];
}

export function currentValue(email: EmailSummary, path: string): true | null {
  const [set, member] = targetOf(email, path);

  return set[member] === true || null;
}

export function noteKeywords(keywords: string[]): void {
  const known = keywordsInUse.get();

  if (keywords.some((keyword) => !known.has(keyword))) keywordsInUse.set(new Set([...known, ...keywords]));
}

function keepEmails(cache: AccountCache, emails: EmailSummary[]): void {
  for (const email of emails) {
    let merged = { ...cache.emails.get(email.id), ...email };
    for (const patches of cache.unconfirmed) merged = patched(merged, patches.get(email.id));
    cache.emails.set(email.id, merged);
  }
  if (session.get() && cache === caches.get(ownAccountId()))
    noteKeywords(emails.flatMap(({ keywords }) => Object.keys(keywords)));
}

function keepThreads(cache: AccountCache, { threads, emails }: Conversations): void {
  keepEmails(cache, emails);
  for (const { id, emailIds } of threads) {
    cache.threads.set(id, emailIds);
    cache.outdated.delete(id);
  }
}

/* Fetches threads, whether they are cached or not. */
export async function loadThreads(ids: Id[], accountId = list.accountId): Promise<void> {
  const cache = cacheOf(accountId);

  await inBatches(ids, async (batch) => {
    let begun: number;
    let loaded: Conversations;

    do {
      begun = epoch;
      loaded = await fetchThreads(accountId, batch);
    } while (begun !== epoch);
    for (const id of batch) {
      cache.threads.delete(id);
      cache.outdated.delete(id);
    }
    keepThreads(cache, loaded);
  });
  notifyChange();
}

/* Fetches the threads that are not cached, or are outdated. */
export async function openThreads(ids: Id[], accountId = list.accountId): Promise<void> {
  const { threads, outdated } = cacheOf(accountId);
  const missing = ids.filter((id) => !threads.has(id) || outdated.has(id));

  if (missing.length) await loadThreads(missing, accountId);
}

export function findEmail(id: Id, accountId = list.accountId): EmailSummary | undefined {
  return cacheOf(accountId).emails.get(id);
}

/* Returns the cached Emails of a thread, oldest first. */
export function emailsOf(thread: Id, accountId = list.accountId): EmailSummary[] {
  const { threads, emails } = cacheOf(accountId);

  return (threads.get(thread) ?? []).flatMap((id) => emails.get(id) ?? []);
}

/* The matches of a search. ------------------------------------------------------------------------------------------ */

/* Until loadMatches has asked for the others, the head is the only known match of its thread. */
function noteMatches({ isSearch, matches }: List, heads: EmailSummary[]): void {
  if (!isSearch) return;
  for (const { id, threadId } of heads) {
    const known = matches.get(threadId)?.ids ?? [];

    if (!known.includes(id)) matches.set(threadId, { ids: threadId === route.get().thread ? [...known, id] : [id] });
  }
}

/* JMAP has no condition for a thread, so the time of arrival narrows a search down to these Emails. */
function periodOf(emails: EmailSummary[]): Filter {
  const times = emails.map(({ receivedAt }) => Date.parse(receivedAt)).sort((a, b) => a - b);

  return { after: utcTime(new Date(times[0] ?? 0)), before: utcTime(new Date((times.at(-1) ?? 0) + 1000)) };
}

/* Finds out which Emails of these cached threads a search matches.  A thread that matches no more keeps its last matches, since
 * it may still be selected.  The open one loses none: reading it takes its messages out of "is:unread". */
export async function loadMatches(threads: Id[]): Promise<void> {
  const { accountId, filter, isSearch, matches, pages } = list;
  const unsure = threads.filter((id) => matches.get(id)?.asOf !== pages && emailsOf(id, accountId).length > 1);

  if (!isSearch || !filter || !unsure.length) return;
  const period = periodOf(unsure.flatMap((id) => emailsOf(id, accountId)));
  const found = new Set(await fetchMatchingIds(accountId, { operator: 'AND', conditions: [period, filter] }));

  for (const thread of unsure) {
    const known = matches.get(thread)?.ids ?? [];
    const isKept = (id: Id): boolean => thread === route.get().thread && known.includes(id);
    const ids = emailsOf(thread, accountId).flatMap(({ id }) => (found.has(id) || isKept(id) ? id : []));

    matches.set(thread, { ids: ids.length ? ids : known, asOf: pages });
  }
  notifyChange();
}

/* The list. --------------------------------------------------------------------------------------------------------- */

function keepRows(position: number, { query, heads }: Heads): void {
  const byId = new Map(heads.map((head) => [head.id, head]));

  noteMatches(list, heads);
  list.total = query.total;
  list.isIncomplete = query.isIncomplete;
  list.rows.length = Math.min(list.rows.length, query.total);
  query.ids.forEach((emailId, i) => {
    const head = byId.get(emailId);
    list.rows[position + i] = head && {
      emailId,
      threadId: head.threadId,
      day: new Date(listTimeOf(head)).setHours(0, 0, 0, 0),
    };
  });
}

/* Removes the rows that optimistic updates have taken out of the list. */
function dropLeavers(): void {
  const { holds, total } = list;
  const { outdated } = cacheOf(list.accountId);

  if (!holds || total === undefined) return;
  list.fetched ??= { rows: list.rows, total };
  const rows: List['rows'] = [];
  let dropped = 0;
  list.rows.forEach((row, index) => {
    const emails = row && !outdated.has(row.threadId) ? emailsOf(row.threadId) : [];
    if (emails.length && !emails.some(holds)) dropped++;
    else rows[index - dropped] = row;
  });
  list.rows = rows;
  list.total = total - dropped;
}

function keepPage(number: number, page: Page): void {
  const cache = cacheOf(list.accountId);

  keepEmails(cache, page.heads);
  keepThreads(cache, page);
  for (const id of page.outdated) cache.outdated.add(id);
  keepRows(number * PAGE_ROWS, page);
  list.fetched = undefined;
  if (cache.unconfirmed.size) dropLeavers();
  list.pages.add(number);
  list.error = undefined;
  notifyChange();
}

async function loadSnippets({ accountId, filter, snippets }: List, emailIds: Id[]): Promise<void> {
  const missing = emailIds.filter((id) => !snippets.has(id));

  if (!filter || !missing.length) return;
  for (const snippet of await fetchSnippets(accountId, filter, missing)) snippets.set(snippet.emailId, snippet);
  notifyChange();
}

/* Returns the first visible page that is not up to date.  An empty list has one page, because mail may have arrived. */
function missingPage({ pages, total = 0 }: List): number | undefined {
  const lastRow = Math.max(0, Math.min(visible.last, total - 1));

  for (let page = Math.floor(Math.min(visible.first, lastRow) / PAGE_ROWS); page * PAGE_ROWS <= lastRow; page++)
    if (!pages.has(page)) return page;
  return undefined;
}

function outdatedVisibleThreads({ accountId, rows }: List): Id[] {
  const { outdated } = cacheOf(accountId);

  return rows.slice(visible.first, visible.last + 1).flatMap((row) => (row && outdated.has(row.threadId) ? row.threadId : []));
}

async function loadPage(target: List, filter: Filter, number: number): Promise<void> {
  const { pages } = target; // refreshList() replaces the set
  const begun = epoch;
  const page = await fetchPage(target, filter, number * PAGE_ROWS);

  if (target !== list || begun !== epoch) return;
  keepPage(number, page);
  if (pages !== target.pages) target.pages.delete(number);
  if (!target.isSearch) return;
  loadSnippets(target, page.query.ids).catch(() => {}); // the rows show their previews instead
  loadMatches(page.threads.map(({ id }) => id)).catch(() => {}); // an action asks again
}

const filling = new WeakSet<List>();

/* Fetches one page at a time, so that pages scrolled past quickly are skipped; then the threads that the pages lacked. */
async function fill(): Promise<void> {
  const target = list;

  if (filling.has(target) || !target.filter) return;
  filling.add(target);
  try {
    while (target === list) {
      const number = missingPage(target);
      const threads = outdatedVisibleThreads(target);

      if (number !== undefined) await loadPage(target, target.filter, number);
      else if (threads.length) await loadThreads(threads, target.accountId);
      else break;
    }
  } catch (error) {
    target.error = messageOf(error);
    notifyChange();
  } finally {
    filling.delete(target);
  }
}

/* `firstPage`: if it has been fetched already. */
export function openList(query: ListQuery, firstPage?: Page): void {
  list = createList(query);
  visible = { first: 0, last: 0 };
  if (!query.filter) list.total = 0;
  if (firstPage) keepPage(0, firstPage);
  else notifyChange();
  fill();
}

/* Sets the visible rows, and fetches them. */
export function setVisibleRange(first: number, last: number): void {
  visible = { first, last };
  fill();
}

export function refreshList(): void {
  list.pages = new Set();
  fill();
}

/* Returns the thread ids of a range of rows, which may extend beyond the viewport. */
export async function threadsInRange(first: number, last: number): Promise<Id[]> {
  const target = list;
  const ids: Id[] = [];

  while (target.filter && first + ids.length <= last) {
    const index = first + ids.length;
    const row = target.rows[index];

    if (row && target.pages.has(Math.floor(index / PAGE_ROWS))) {
      ids.push(row.threadId);
      continue;
    }
    const { query, heads } = await fetchBareHeads(target, target.filter, index);
    if (target !== list) return [];
    if (!heads.length) break;
    noteMatches(target, heads);
    for (const { threadId } of heads) cacheOf(target.accountId).outdated.add(threadId); // it may be cached from long ago
    const threadIds = new Map(heads.map(({ id, threadId }) => [id, threadId]));
    ids.push(...query.ids.slice(0, last - index + 1).flatMap((id) => threadIds.get(id) ?? []));
  }
  return ids;
}

/* Returns the thread id of a row; undefined: not loaded yet. */
export function threadAt(index: number): Id | undefined {
  return list.rows[index]?.threadId;
}

/* Returns -1 if the thread is in none of the loaded rows. */
export function indexOfThread(thread: Id): number {
  return list.rows.findIndex((row) => row?.threadId === thread);
}

/* Changes. ---------------------------------------------------------------------------------------------------------- */

/* Applies patches to the cache before the node confirms them.  One of the two functions must be called once that is decided;
 * the node's data then applies again.  A rollback needs no request, because the node may be unreachable. */
export function applyOptimistic(accountId: Id, patches: Map<Id, Patch>): { confirm: () => void; rollBack: () => void } {
  const { emails, unconfirmed } = cacheOf(accountId);
  const inverses = new Map<Id, Patch>();

  for (const [id, patch] of patches) {
    const email = emails.get(id);
    if (!email) continue;
    inverses.set(id, Object.fromEntries(Object.keys(patch).map((path) => [path, currentValue(email, path)])));
    emails.set(id, patched(email, patch));
  }
  unconfirmed.add(patches);
  dropLeavers();
  notifyChange();

  function rollBack(): void {
    unconfirmed.delete(patches);
    keepEmails(
      cacheOf(accountId),
      [...inverses].flatMap(([id, inverse]) => {
        const email = findEmail(id, accountId);
        return email ? patched(email, inverse) : [];
      }),
    );
    Object.assign(list, list.fetched);
    dropLeavers();
    notifyChange();
  }

  return { confirm: () => unconfirmed.delete(patches), rollBack };
}

/* Fetches Emails again whose cached state may be wrong. */
export async function refetchEmails(ids: Id[], accountId = list.accountId): Promise<void> {
  keepEmails(cacheOf(accountId), await fetchSummaries(accountId, ids));
  notifyChange();
}

/* Runs `work`, which changes mail on the node, after all earlier changes; then refreshes the list and its mailboxes. */
export async function changeMail<T>(work: () => Promise<T>): Promise<T> {
  const done = changes.then(work);

  changes = done.catch(() => {});
  try {
    return await done;
  } finally {
    epoch++;
    refreshList();
    if (list.accountId) loadMailboxes(list.accountId).catch(() => {}); // the page already shows that the node is unreachable
  }
}
