/* Keeps the saved mail current: fetches the newest of the inbox, follows changes made elsewhere, and evicts the oldest. */
import { hasSavedLogin } from '../../device_storage.ts';
import { RequestError, unreachable } from '../../node.ts';
import { observable } from '../../observable.ts';
import { DISPLAYED_MAX, fetchEmail } from '../body.ts';
import { call, loadSession, ownAccountId } from '../jmap.ts';
import { inBatches, SUMMARY } from '../queries.ts';
import type { Id } from '../types.ts';
import { transact } from './database.ts';
import { emailState, forgetBody, forgetEmail, type SavedEmail, savingError } from './saved_mail.ts';

declare module '../types.ts' {
  interface Responses {
    'Email/changes': { newState: string; hasMoreChanges: boolean; created: Id[]; updated: Id[]; destroyed: Id[] };
  }
}

const NEWEST = 50; // messages of the inbox
const BODIES_MAX = 500; // per account
const EMAILS_MAX = 2000;
const DEBOUNCE_MS = 2000;

/* How many messages open offline; undefined until the first sync has finished. */
export const savedCount = observable<number | undefined>(undefined);

async function savedEmails(accountId: Id): Promise<SavedEmail[]> {
  return (await transact('readonly', (t) => t.getAll<SavedEmail>('Email', accountId))) ?? [];
}

/* Returns the ids that have changed since `sinceState`; undefined: that is unknown. */
async function changedSince(accountId: Id, sinceState: string | undefined): Promise<Set<Id> | undefined> {
  if (!sinceState) return undefined;
  try {
    const [{ hasMoreChanges, created, updated, destroyed }] = await call(['Email/changes', { accountId, sinceState }]);
    return hasMoreChanges ? undefined : new Set([...created, ...updated, ...destroyed]);
  } catch (error) {
    if (error instanceof RequestError && error.answer.type === 'cannotCalculateChanges') return undefined;
    throw error;
  }
}

/* The responses are saved like any other, so deleted and purged mail leaves the device too. */
async function followChanges(accountId: Id): Promise<void> {
  const saved = await savedEmails(accountId);
  if (!saved.length) return;
  const [{ state }] = await call(['Email/get', { accountId, ids: [] }]);
  const changed = await changedSince(accountId, await transact('readonly', (t) => t.get<string>(['State', accountId, ''])));
  const ids = saved.map(({ id }) => id).filter((id) => changed?.has(id) ?? true);

  await inBatches(ids, (batch) => call(['Email/get', { accountId, ids: batch, properties: ['mailboxIds', 'keywords'] }]));
  if (!unreachable.get()) await transact('readwrite', async (t) => t.put(['State', accountId, ''], state));
}

async function fetchNewest(accountId: Id): Promise<void> {
  const [{ list: mailboxes }] = await call(['Mailbox/get', { accountId }]);
  const filter = { inMailbox: mailboxes.find(({ role }) => role === 'inbox')?.id };
  const sort = [{ property: 'receivedAt', isAscending: false }];
  const [{ ids }] = await call(['Email/query', { accountId, filter, sort, limit: NEWEST }]);
  const complete = new Set(
    (await savedEmails(accountId)).filter((one) => one.bodySavedAt && 'preview' in one).map(({ id }) => id),
  );
  const missing = ids.filter((id) => !complete.has(id));

  if (missing.length) await call(['Email/get', { accountId, ids: missing, properties: [...SUMMARY, 'preview'] }]);
  for (const id of missing) {
    // A message that was deleted meanwhile, or whose body a thin node lacks, must not stop the rest.
    if (hasSavedLogin() && !unreachable.get()) await fetchEmail({ accountId, id }, DISPLAYED_MAX).catch(() => {});
  }
}

/* Returns how many bodies are left. */
async function evict(accountId: Id): Promise<number> {
  const count = await transact('readwrite', async (t) => {
    const all = await t.getAll<SavedEmail>('Email', accountId);

    all.sort((a, b) => (b.bodySavedAt ?? 0) - (a.bodySavedAt ?? 0) || b.savedAt - a.savedAt);
    for (const email of all.slice(BODIES_MAX, EMAILS_MAX).filter(({ bodySavedAt }) => bodySavedAt)) {
      t.put(['Email', accountId, email.id], { ...email, bodySavedAt: undefined });
      forgetBody(t, accountId, email.id);
    }
    for (const { id } of all.slice(EMAILS_MAX)) forgetEmail(t, accountId, id);
    return all.slice(0, BODIES_MAX).filter(({ bodySavedAt }) => bodySavedAt).length;
  });

  return count ?? 0;
}

async function syncAll(): Promise<void> {
  const accounts = Object.keys((await loadSession()).accounts);
  let count = 0;

  await transact('readwrite', (t) => t.keepAccounts(accounts));
  for (const accountId of accounts) await followChanges(accountId);
  await fetchNewest(ownAccountId());
  for (const accountId of accounts) count += await evict(accountId);
  savedCount.set(count);
}

/* Saves what the app loads only at its start, which may be long ago. */
export async function saveSettings(): Promise<void> {
  await Promise.allSettled([call(['Identity/get', {}]), call(['Preferences/get', {}])]);
}

/* Pages take turns. */
export async function syncSavedMail(): Promise<void> {
  await navigator.locks.request('posthorn-sync', async () => {
    if (!hasSavedLogin() || unreachable.get()) return;
    savingError.set(undefined);
    await syncAll().catch((error) => unreachable.get() || savingError.set(error));
  });
}

const knownStates = new Map<string, string>();
let isPlanned = false;

emailState.subscribe((text) => {
  const [accountId = '', state = ''] = text.split(' ');

  if (knownStates.get(accountId) === state) return;
  knownStates.set(accountId, state);
  if (isPlanned) return;
  isPlanned = true;
  setTimeout(() => {
    isPlanned = false;
    syncSavedMail();
  }, DEBOUNCE_MS);
});
