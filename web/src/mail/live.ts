/* Keeps the store filled while a user is logged in: follows the route, and the changes that the node reports. */
import { prefetchChunks } from '../lazy.ts';
import { type Me, me, messageOf } from '../node.ts';
import { observable } from '../observable.ts';
import { forgetUndo } from './actions.ts';
import { loadInMail } from './apps.tsx';
import { bulkChanges } from './bulk.ts';
import { watchChanges } from './changes.ts';
import { otherAccountIds } from './folders/tree.ts';
import { loadSanitizer } from './html.ts';
import { loadSession, ownAccountId, session } from './jmap.ts';
import { discoverLabels } from './labels/discovery.ts';
import { followLanguage } from './language.ts';
import { orderOf } from './list/order.ts';
import { route } from './location.ts';
import { loadPreferences, preferences } from './preferences.ts';
import { fetchInbox, type Page } from './queries.ts';
import { loadQuota, quota } from './quota.ts';
import { highlightedTerms } from './reader/highlight.tsx';
import { currentSearch, endSearch, search } from './search/state.ts';
import { selectNone, setCursor } from './selection.ts';
import {
  type ListQuery,
  list,
  loadMailboxes,
  loadThreads,
  mailboxes,
  openList,
  refreshList,
  resetStore,
  setMailboxes,
  version,
} from './store.ts';
import type { Id } from './types.ts';
import { queryOf, viewOf } from './view.ts';

/* For each account whose mailboxes have been requested: why that failed, or '' if it did not.  The key '' is the user's own. */
export const accountErrors = observable<Record<Id, string>>({});

const PAINT_MS = 50;

const ignore = (): void => {}; // for background requests: the next change repeats them

/* Loads the mailboxes of an account, by default the user's own, and records the outcome. */
export async function loadAccount(accountId?: Id): Promise<void> {
  const error = await loadMailboxes(accountId).then(() => '', messageOf);

  accountErrors.set({ ...accountErrors.get(), [accountId ?? '']: error });
}

function wantedQuery(): ListQuery {
  const view = viewOf(route.get());

  if (!view) return { accountId: route.get().accountId ?? ownAccountId() };
  const query = queryOf(view);
  const { filter: terms, namesFolder } = currentSearch(view.accountId);
  if (!terms) return query;
  if (search.get().everywhere || namesFolder) return { accountId: view.accountId, filter: terms, isSearch: true };
  return { ...query, filter: query.filter && { operator: 'AND', conditions: [query.filter, terms] }, isSearch: true };
}

function withOrder(query: ListQuery): ListQuery {
  const view = viewOf(route.get());

  return { ...query, order: view && orderOf(view, query.isSearch) };
}

const identityOf = ({ accountId, filter, order }: ListQuery): string => JSON.stringify([accountId, filter, order]);

/* Opens the list that the route and the search call for, unless it is open.  `inbox`: its first page, if that is at hand. */
function followRoute(inbox?: Page): void {
  if (!mailboxes.get() || !session.get()) return;
  const query = withOrder(wantedQuery());
  const { accountId, view } = route.get();

  if (identityOf(query) === identityOf(list)) return;
  openList(query, accountId || view || query.isSearch || query.order ? undefined : inbox);
  highlightedTerms.set(currentSearch(query.accountId).highlights);
  selectNone();
  setCursor(0);
}

/* Loads the accounts that are new in the session, and forgets those that have left it. */
function followSession(): void {
  const accounts = session.get()?.accounts;

  if (!accounts) return;
  for (const accountId of new Set(mailboxes.get()?.map((mailbox) => mailbox.accountId)))
    if (!accounts[accountId]) setMailboxes(accountId, []);
  for (const accountId of otherAccountIds())
    if (!mailboxes.get()?.some((mailbox) => mailbox.accountId === accountId)) loadAccount(accountId);
}

async function refreshAccount(accountId: Id): Promise<void> {
  const isOwn = accountId === ownAccountId();
  const { thread } = route.get();

  if (accountId === list.accountId) refreshList();
  await Promise.allSettled([
    loadAccount(isOwn ? undefined : accountId),
    accountId === list.accountId && thread && loadThreads([thread]),
    isOwn && loadQuota(),
  ]);
}

/* Refreshes the accounts that change, one at a time, so that a burst of changes costs few requests. */
function followChanges(signal: AbortSignal): void {
  const stale = new Set<Id>();
  let isRefreshing = false;

  async function refreshStale(): Promise<void> {
    if (isRefreshing) return;
    isRefreshing = true;
    for (const accountId of stale) {
      if (bulkChanges.get() || signal.aborted) break;
      stale.delete(accountId);
      await refreshAccount(accountId);
    }
    isRefreshing = false;
  }

  function onChange(accountId: Id, types: string[]): void {
    if (signal.aborted) return;
    if (types.includes('Preferences') && accountId === ownAccountId()) loadPreferences().catch(ignore);
    stale.add(accountId);
    refreshStale();
  }

  function onBulkChange(): void {
    stale.add(list.accountId);
    refreshStale();
  }

  const stops = [watchChanges(onChange), bulkChanges.subscribe(onBulkChange)];
  onAbort(signal, stops);
}

function onAbort(signal: AbortSignal, stops: (() => void)[]): void {
  for (const stop of stops) signal.addEventListener('abort', stop);
}

/* Starts the work that must not delay the first list, once that has been painted. */
function afterFirstList(signal: AbortSignal): void {
  const unsubscribe = version.subscribe(() => {
    if (list.total === undefined && !list.error) return;
    unsubscribe();
    setTimeout(start, PAINT_MS);
  });

  function start(): void {
    if (signal.aborted) return;
    followSession();
    followChanges(signal);
    prefetchChunks();
    loadSanitizer().catch(ignore); // retried for the first message that needs it
    loadInMail().then(({ watchReminders }) => watchReminders(signal), ignore);
    discoverLabels(signal).catch(ignore);
    onAbort(signal, [session.subscribe(followSession)]);
  }

  onAbort(signal, [unsubscribe]);
}

/* Resolves to undefined if the route begins elsewhere. */
async function preloadInbox(): Promise<Awaited<ReturnType<typeof fetchInbox>> | undefined> {
  const { accountId, view } = route.get();

  return accountId || view ? undefined : loadSession().then(() => fetchInbox(ownAccountId()));
}

/* A login that could not open a sealed mailbox gets a new token when it has recovered the key. */
function retryAfterRecovery(person: Me | null | undefined): void {
  if (!person?.token || !accountErrors.get()['']) return;
  loadPreferences().then(followLanguage).catch(ignore);
  loadAccount();
}

async function load(signal: AbortSignal): Promise<void> {
  const preloading = preloadInbox().catch(() => undefined); // the plain requests below report the cause

  loadPreferences().then(followLanguage).catch(ignore);
  const inbox = await preloading;
  if (signal.aborted) return;
  afterFirstList(signal);
  if (inbox) setMailboxes(ownAccountId(), inbox.mailboxes);
  followRoute(inbox?.page);
  onAbort(
    signal,
    [route, search, mailboxes, preferences].map(({ subscribe }) => subscribe(() => followRoute())),
  );
  onAbort(signal, [me.subscribe(retryAfterRecovery)]);
  if (!inbox) await loadAccount();
}

/* Starts loading the user's mail.  Returns a function that stops, and forgets it: the next user must never see it. */
export function startMail(): () => void {
  const stop = new AbortController();

  load(stop.signal);
  return () => {
    stop.abort();
    resetStore();
    selectNone();
    forgetUndo();
    endSearch();
    preferences.set({});
    quota.set(undefined);
    accountErrors.set({});
  };
}
