/* The JMAP requests that fill the cache (store.ts), each in as few round trips as possible. */
import { RequestError } from '../node.ts';
import { call, session } from './jmap.ts';
import type { EmailSummary, Filter, GetResponse, Id, Mailbox, QueryResponse, Thread } from './types.ts';

export const PAGE_ROWS = 40;
export const BATCH_MAX = 500; // objects per /get or /set

const SNOOZE = 'urn:posthorn:jmap:snooze';
const SUMMARY = ['threadId', 'mailboxIds', 'keywords', 'from', 'to', 'subject', 'receivedAt', 'hasAttachment', 'size'];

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

export interface Conversations {
  threads: Thread[];
  emails: EmailSummary[];
}

/* A part of a list.  A head is the newest matching Email of its conversation. */
export interface Heads {
  query: QueryResponse;
  heads: EmailSummary[];
}

export type Page = Heads & Conversations;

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

/* The calls for some heads.  `index`: the position of the first in its request.  With the property `snoozed`, they are in the
 * order of listTimeOf. */
function headCalls(index: number, accountId: Id, query: object, wanted: string[]): Pair<'Email/query', 'Email/get'> {
  const properties = wanted.filter((name) => name !== 'snoozed' || session.get()?.capabilities[SNOOZE]); // an older node
  const sort = [{ property: properties.includes('snoozed') ? 'snoozedUntil' : 'receivedAt', isAscending: false }];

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

type PageCalls = readonly [...ReturnType<typeof headCalls>, ...ReturnType<typeof threadCalls>];

function pageCalls(index: number, accountId: Id, query: object, properties: string[] = []): PageCalls {
  return [
    ...headCalls(index, accountId, { limit: PAGE_ROWS, ...query }, [...SUMMARY, 'preview', ...properties]),
    ...threadCalls(index + 2, accountId, { '#ids': resultOf(index + 1, 'Email/get', '/list/*/threadId') }),
  ];
}

function pageOf(
  query: QueryResponse,
  heads: GetResponse<EmailSummary>,
  threads: GetResponse<Thread>,
  emails: GetResponse<EmailSummary>,
): Page {
  return { query, heads: heads.list, threads: threads.list, emails: emails.list };
}

/* True if the threads of a request have more Emails than one /get returns. */
function isTooLarge(error: unknown): boolean {
  return error instanceof RequestError && error.answer.type === 'requestTooLarge';
}

export async function fetchSummaries(accountId: Id, ids: Id[]): Promise<EmailSummary[]> {
  const emails: EmailSummary[] = [];

  await inBatches(ids, async (batch) => {
    const [{ list }] = await call(['Email/get', { accountId, ids: batch, properties: SUMMARY }]);
    emails.push(...list);
  });
  return emails;
}

async function fetchLongThreads(accountId: Id, ids: Id[]): Promise<Conversations> {
  const [{ list: threads }] = await call(['Thread/get', { accountId, ids }]);
  const emailIds = threads.flatMap((thread) => thread.emailIds);

  return { threads, emails: await fetchSummaries(accountId, emailIds) };
}

/* Fetches up to BATCH_MAX threads with all their Emails. */
export async function fetchThreads(accountId: Id, ids: Id[]): Promise<Conversations> {
  try {
    const [threads, emails] = await call(...threadCalls(0, accountId, { ids }));
    return { threads: threads.list, emails: emails.list };
  } catch (error) {
    if (isTooLarge(error)) return fetchLongThreads(accountId, ids);
    throw error;
  }
}

/* `properties`: further ones of the heads. */
export async function fetchPage(accountId: Id, filter: Filter, position: number, properties?: string[]): Promise<Page> {
  const calls = pageCalls(0, accountId, { filter, position }, properties);

  try {
    return pageOf(...(await call(...calls)));
  } catch (error) {
    if (!isTooLarge(error)) throw error;
  }
  const [query, { list: heads }] = await call(calls[0], calls[1]);
  const threadIds = heads.map(({ threadId }) => threadId);

  return { query, heads, ...(await fetchLongThreads(accountId, threadIds)) };
}

/* Fetches up to BATCH_MAX heads, with only threadId, receivedAt and `properties`. */
export async function fetchBareHeads(
  accountId: Id,
  filter: Filter,
  position: number,
  properties: string[] = [],
): Promise<Heads> {
  const range = { filter, position, limit: BATCH_MAX };
  const [query, { list: heads }] = await call(...headCalls(0, accountId, range, ['threadId', 'receivedAt', ...properties]));

  return { query, heads };
}

/* Fetches all mailboxes and the first page of the inbox in one request.  A result reference can replace only a whole argument,
 * so Core/echo wraps the id of the inbox in a filter. */
export async function fetchInbox(accountId: Id): Promise<{ mailboxes: Mailbox[]; page: Page }> {
  const [{ list: mailboxes }, , , ...page] = await call(
    ['Mailbox/get', {}],
    ['Mailbox/query', { filter: { role: 'inbox' } }],
    ['Core/echo', { accountId: undefined, '#inMailbox': resultOf(1, 'Mailbox/query', '/ids/0') }],
    ...pageCalls(3, accountId, { '#filter': resultOf(2, 'Core/echo', '') }, ['snoozed']),
  );

  return { mailboxes, page: pageOf(...page) };
}

export async function fetchSnippets(accountId: Id, filter: Filter, emailIds: Id[]): Promise<Snippet[]> {
  const [{ list }] = await call(['SearchSnippet/get', { accountId, filter, emailIds }]);

  return list;
}
