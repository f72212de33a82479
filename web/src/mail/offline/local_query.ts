/* Email/query and result references (RFC 8621 4.4, RFC 8620 3.7) over the mail that is saved on this device. */
import { fold } from '../../format.ts';
import type { Address, Email, EmailSummary, Filter, Id, QueryResponse } from '../types.ts';

export type Arguments = Record<string, unknown>;
export type Invocation = [name: string, args: Arguments, callId: string];

type Saved = EmailSummary & Partial<Pick<Email, 'cc' | 'bcc'>>;

interface Comparator {
  property: string;
  isAscending?: boolean;
}

export interface QueryArguments {
  filter?: Filter | null;
  sort?: Comparator[] | null;
  collapseThreads?: boolean;
  position?: number;
  limit?: number | null;
}

/* A call needs something that only the node has. */
export class NotSaved extends Error {}

const textOf = (addresses?: Address[] | null): string =>
  addresses?.map((one) => `${one.name ?? ''} ${one.email}`).join(' ') ?? '';

function contains(text: string | null | undefined, words: unknown): boolean {
  const folded = fold(text ?? '');

  return fold(String(words))
    .split(/[\s"]+/)
    .every((word) => folded.includes(word));
}

const CONDITIONS: Record<string, (email: Saved, value: unknown, thread: Saved[]) => boolean> = {
  inMailbox: (email, id) => String(id) in email.mailboxIds,
  inMailboxOtherThan: (email, ids) => Object.keys(email.mailboxIds).some((id) => Array.isArray(ids) && !ids.includes(id)),
  hasKeyword: (email, keyword) => String(keyword) in email.keywords,
  notKeyword: (email, keyword) => !(String(keyword) in email.keywords),
  someInThreadHaveKeyword: (_, keyword, thread) => thread.some((email) => String(keyword) in email.keywords),
  noneInThreadHaveKeyword: (_, keyword, thread) => !thread.some((email) => String(keyword) in email.keywords),
  allInThreadHaveKeyword: (_, keyword, thread) => thread.every((email) => String(keyword) in email.keywords),
  before: (email, time) => Date.parse(email.receivedAt) < Date.parse(String(time)),
  after: (email, time) => Date.parse(email.receivedAt) >= Date.parse(String(time)),
  minSize: (email, size) => email.size >= Number(size),
  maxSize: (email, size) => email.size < Number(size),
  hasAttachment: (email, wanted) => email.hasAttachment === wanted,
  from: (email, words) => contains(textOf(email.from), words),
  to: (email, words) => contains(textOf(email.to), words),
  cc: (email, words) => contains(textOf(email.cc), words),
  subject: (email, words) => contains(email.subject, words),
  text: (email, words) => contains([textOf(email.from), textOf(email.to), email.subject, email.preview].join(' '), words),
};

function isOperator(filter: Filter): filter is Extract<Filter, { conditions: Filter[] }> {
  return 'operator' in filter;
}

function matches(filter: Filter, email: Saved, thread: Saved[]): boolean {
  if (isOperator(filter)) {
    const results = filter.conditions.map((condition) => matches(condition, email, thread));
    return filter.operator === 'AND' ? !results.includes(false) : results.includes(true) === (filter.operator === 'OR');
  }
  return Object.entries(filter).every(([name, value]) => {
    const condition = CONDITIONS[name];

    if (value === undefined) return true;
    if (!condition) throw new NotSaved(name);
    return condition(email, value, thread);
  });
}

/* Groups the Emails by thread, the oldest first. */
export function threadsOf(emails: Saved[]): Map<Id, Saved[]> {
  const threads = new Map<Id, Saved[]>();

  for (const email of emails.toSorted((a, b) => Date.parse(a.receivedAt) - Date.parse(b.receivedAt))) {
    threads.set(email.threadId, [...(threads.get(email.threadId) ?? []), email]);
  }
  return threads;
}

const SORT_KEYS: Record<string, (email: Saved) => number | string> = {
  receivedAt: ({ receivedAt }) => Date.parse(receivedAt),
  snoozedUntil: ({ receivedAt, snoozed }) => Date.parse(snoozed?.until ?? receivedAt),
  size: ({ size }) => size,
  from: ({ from }) => fold(textOf(from).trim()),
  to: ({ to }) => fold(textOf(to).trim()),
  subject: ({ subject }) => fold(subject ?? '').replace(/^(?:(?:re|fwd?): *)+/, ''),
};

function comparatorOf({ property, isAscending = true }: Comparator): (a: Saved, b: Saved) => number {
  const keyOf = SORT_KEYS[property];

  if (!keyOf) throw new NotSaved(property);
  return (a, b) => (Number(keyOf(a) > keyOf(b)) - Number(keyOf(a) < keyOf(b))) * (isAscending ? 1 : -1);
}

export function queryEmails(emails: Saved[], query: QueryArguments): QueryResponse & { position: number } {
  const { filter, sort, collapseThreads, position = 0, limit } = query;
  const comparators = (sort ?? [{ property: 'receivedAt', isAscending: false }]).map(comparatorOf);
  const threads = threadsOf(emails);
  const shown = new Set<Id>();

  if (position < 0 || 'anchor' in query) throw new NotSaved('position');
  const ids = emails
    .filter((email) => matches(filter ?? {}, email, threads.get(email.threadId) ?? []))
    .sort((a, b) => comparators.reduce((order, compare) => order || compare(a, b), 0))
    .filter(({ threadId }) => !collapseThreads || (!shown.has(threadId) && shown.add(threadId)))
    .map(({ id }) => id);
  return { ids: ids.slice(position, position + (limit ?? ids.length)), position, total: ids.length };
}

function follow(value: unknown, [step, ...rest]: string[]): unknown {
  if (step === undefined) return value;
  if (step === '*' && Array.isArray(value)) return value.flatMap((item) => follow(item, rest));
  return follow(Reflect.get(Object(value), step), rest);
}

/* Replaces each "#name" argument with the part of an earlier response that it refers to. */
export function resolveReferences(args: Arguments, responses: Invocation[]): Arguments {
  const entries = Object.entries(args).map(([name, value]) => {
    if (!name.startsWith('#')) return [name, value];
    const { resultOf, path }: { resultOf: string; path: string } = Object(value);

    return [name.slice(1), follow(responses.find(([, , id]) => id === resultOf)?.[1], path.split('/').slice(1))];
  });

  return Object.fromEntries(entries);
}
