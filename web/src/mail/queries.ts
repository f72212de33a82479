/* The JMAP requests that fill the cache (store.ts), each in as few round trips as possible. */

import { IMPORTANCE_FIELDS } from './importance.ts';
import { call, callWithOptional } from './jmap.ts';
import { isByDate, type Order } from './list/order.ts';
import type { EmailSummary, Filter, GetResponse, Id, Mailbox, QueryResponse, Thread } from './types.ts';

export const PAGE_ROWS = 40;
export const BATCH_MAX = 500; // objects per /get or /set
const QUERY_MAX = 20_000; // ids per Email/query

export const SUMMARY = [
  'threadId',
  'mailboxIds',
  'keywords',
  'from',
  'to',
  'subject',
  'messageId',
  'receivedAt',
  'hasAttachment',
  'size',
  ...IMPORTANCE_FIELDS,
];

/* HTML-escaped text, with <mark> around the hits (RFC 8621 5); null: no hit. */
export interface Snippet {
  emailId: Id;
  subject: string | null;
  preview: string | null;
}

declare module './types.ts' {
  interface Responses {
    'Core/echo': object;
    'Mailbox/query': QueryResponse;
    'SearchSnippet/get': { list: Snippet[] };
  }
}

export interface Listing {
  accountId: Id;
  order?: Order;
  properties?: string[]; // further ones that its rows show
}

export interface Conversations {
  threads: Thread[];
  emails: EmailSummary[];
}

/* A part of a list.  A head is the first matching Email of its conversation, in the order of the list. */
export interface Heads {
  query: QueryResponse;
  heads: EmailSummary[];
}

export interface Page extends Heads, Conversations {
  outdated: Id[]; // the threads that it lacks, because they have more Emails together than one /get returns
}

/* Calls `work` on `all`, in batches of BATCH_MAX. */
export async function inBatches<T>(all: readonly T[], work: (batch: T[]) => Promise<unknown>): Promise<void> {
  for (let i = 0; i < all.length; i += BATCH_MAX) await work(all.slice(i, i + BATCH_MAX));
}

/* A result reference (RFC 8620 3.7) to call number `index` of the same request. */
function resultOf(index: number, name: string, path: string): object {
  return { resultOf: String(index), name, path };
}

type Pair<A, B> = readonly [readonly [A, object], readonly [B, object]];

/* Returns the time by which a head is sorted: when it arrived or, in the inbox, when it returned from Snoozed. */
export function listTimeOf({ receivedAt, snoozed }: EmailSummary): string {
  return snoozed && snoozed.until > receivedAt ? snoozed.until : receivedAt;
}

interface HeadQuery {
  order?: Order;
  [argument: string]: unknown;
}

/* The calls for some heads.  `index`: the position of the first in its request.  With the property `snoozed`, their date is that
 * of listTimeOf. */
function headCalls(
  index: number,
  accountId: Id,
  { order, ...query }: HeadQuery,
  properties: string[],
): Pair<'Email/query', 'Email/get'> {
  const newestFirst = { property: properties.includes('snoozed') ? 'snoozedUntil' : 'receivedAt', isAscending: false };
  const sort = isByDate(order) ? [{ ...newestFirst, isAscending: order?.isAscending ?? false }] : [order, newestFirst];

  return [
    ['Email/query', { accountId, sort, collapseThreads: true, calculateTotal: true, ...query }],
    ['Email/get', { accountId, '#ids': resultOf(index, 'Email/query', '/ids'), properties }],
  ];
}

function threadCalls(index: number, accountId: Id, ids: object): Pair<'Thread/get', 'Email/get'> {
  return [
    ['Thread/get', { accountId, ...ids }],
    ['Email/get', { accountId, '#ids': resultOf(index, 'Thread/get', '/list/*/emailIds'), properties: SUMMARY }],
  ];
}

type PageCalls = [[...ReturnType<typeof headCalls>, readonly ['Thread/get', object]], readonly ['Email/get', object]];

/* The last call, for the Emails of the threads, is apart: it may be too large. */
function pageCalls(index: number, accountId: Id, query: HeadQuery, properties: string[] = []): PageCalls {
  const heads = headCalls(index, accountId, { limit: PAGE_ROWS, ...query }, [...SUMMARY, 'preview', ...properties]);
  const [threads, emails] = threadCalls(index + 2, accountId, { '#ids': resultOf(index + 1, 'Email/get', '/list/*/threadId') });

  return [[...heads, threads], emails];
}

function pageOf(
  query: QueryResponse,
  { list: heads }: GetResponse<EmailSummary>,
  { list: threads }: GetResponse<Thread>,
  emails: GetResponse<EmailSummary> | undefined,
): Page {
  const isComplete = ({ emailIds }: Thread): boolean => emails !== undefined || emailIds.length === 1; // only its head
  const outdated = threads.filter((thread) => !isComplete(thread)).map(({ id }) => id);

  return { query, heads, threads: threads.filter(isComplete), emails: emails?.list ?? [], outdated };
}

export async function fetchSummaries(accountId: Id, ids: Id[]): Promise<EmailSummary[]> {
  const emails: EmailSummary[] = [];

  await inBatches(ids, async (batch) => {
    const [{ list }] = await call(['Email/get', { accountId, ids: batch, properties: SUMMARY }]);
    emails.push(...list);
  });
  return emails;
}

/* Fetches up to BATCH_MAX threads with all their Emails. */
export async function fetchThreads(accountId: Id, ids: Id[]): Promise<Conversations> {
  const [threadCall, emailCall] = threadCalls(0, accountId, { ids });
  const [{ list: threads }, emails] = await callWithOptional([threadCall], emailCall);
  const emailIds = threads.flatMap((thread) => thread.emailIds);

  return { threads, emails: emails?.list ?? (await fetchSummaries(accountId, emailIds)) };
}

export async function fetchPage({ accountId, order, properties }: Listing, filter: Filter, position: number): Promise<Page> {
  return pageOf(...(await callWithOptional(...pageCalls(0, accountId, { filter, order, position }, properties))));
}

/* Fetches up to BATCH_MAX heads, with only threadId, receivedAt and `properties`. */
export async function fetchBareHeads(
  { accountId, order, properties = [] }: Listing,
  filter: Filter,
  position: number,
): Promise<Heads> {
  const range = { filter, order, position, limit: BATCH_MAX };
  const [query, { list: heads }] = await call(...headCalls(0, accountId, range, ['threadId', 'receivedAt', ...properties]));

  return { query, heads };
}

/* Fetches the ids of all Emails that match, however many. */
export async function fetchMatchingIds(accountId: Id, filter: Filter): Promise<Id[]> {
  const all: Id[] = [];

  for (;;) {
    const [{ ids, total }] = await call([
      'Email/query',
      { accountId, filter, position: all.length, limit: QUERY_MAX, calculateTotal: true },
    ]);
    all.push(...ids);
    if (!ids.length || all.length >= total) return all;
  }
}

/* Fetches all mailboxes and the first page of the inbox in one request.  A result reference can replace only a whole argument,
 * so Core/echo wraps the id of the inbox in a filter. */
export async function fetchInbox(accountId: Id): Promise<{ mailboxes: Mailbox[]; page: Page }> {
  const [calls, emailCall] = pageCalls(3, accountId, { '#filter': resultOf(2, 'Core/echo', '') }, ['snoozed']);
  const [{ list: mailboxes }, , , ...page] = await callWithOptional(
    [
      ['Mailbox/get', {}],
      ['Mailbox/query', { filter: { role: 'inbox' } }],
      ['Core/echo', { accountId: undefined, '#inMailbox': resultOf(1, 'Mailbox/query', '/ids/0') }],
      ...calls,
    ],
    emailCall,
  );

  return { mailboxes, page: pageOf(...page) };
}

export async function fetchSnippets(accountId: Id, filter: Filter, emailIds: Id[]): Promise<Snippet[]> {
  const [{ list }] = await call(['SearchSnippet/get', { accountId, filter, emailIds }]);

  return list;
}
