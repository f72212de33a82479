/* Changes to all Emails that match a filter, which may be 100,000 and more. */
import { t } from '../i18n.ts';
import { hideToast, showToast } from '../notices.tsx';
import { observable } from '../observable.ts';
import { call, checkSet } from './jmap.ts';
import { BATCH_MAX, fetchMatchingIds, inBatches } from './queries.ts';
import { changeMail, type Patch } from './store.ts';
import type { Filter, Id, Mailbox } from './types.ts';

/* How many bulk changes are running.  The page does not follow the node's changes meanwhile: each batch is one. */
export const bulkChanges = observable(0);

type Step = [filter: Filter, patch: Patch | 'destroy'];

async function changeBatch(accountId: Id, ids: Id[], patch: Step[1]): Promise<void> {
  const change = patch === 'destroy' ? { destroy: ids } : { update: Object.fromEntries(ids.map((id) => [id, patch])) };
  const [{ notUpdated, notDestroyed }] = await call(['Email/set', { accountId, ...change }]);
  const errors = Object.entries({ ...notUpdated, ...notDestroyed }).filter(([, { type }]) => type !== 'notFound');

  checkSet({ notUpdated: Object.fromEntries(errors) });
}

function warnOfLeaving(event: Event): void {
  event.preventDefault();
}

/* Changes the Emails that match now, so that mail that arrives meanwhile is left alone. */
export async function changeAll(accountId: Id, ...steps: Step[]): Promise<void> {
  bulkChanges.set(bulkChanges.get() + 1);
  addEventListener('beforeunload', warnOfLeaving);
  try {
    // Queued behind the user's pending changes, which may add matches.
    const matches = await changeMail(() => Promise.all(steps.map(([filter]) => fetchMatchingIds(accountId, filter))));
    const total = matches.reduce((sum, ids) => sum + ids.length, 0);
    let done = 0;

    for (const [i, [, patch]] of steps.entries())
      await inBatches(matches[i] ?? [], async (ids) => {
        if (total > BATCH_MAX) showToast(t('Working… {done} of {total} messages', { done, total }));
        await changeBatch(accountId, ids, patch);
        done += ids.length;
      });
  } finally {
    hideToast();
    bulkChanges.set(bulkChanges.get() - 1);
    if (!bulkChanges.get()) removeEventListener('beforeunload', warnOfLeaving);
  }
}

/* Removes all Emails from a folder.  Those that are also in another folder stay there. */
export function emptyFolder({ accountId, id }: Mailbox): Promise<void> {
  const elsewhere = { inMailboxOtherThan: [id] };
  const onlyHere: Filter = { operator: 'AND', conditions: [{ inMailbox: id }, { operator: 'NOT', conditions: [elsewhere] }] };

  return changeAll(accountId, [onlyHere, 'destroy'], [{ inMailbox: id, ...elsewhere }, { [`mailboxIds/${id}`]: null }]);
}

export function markFolderRead({ accountId, id }: Mailbox): Promise<void> {
  return changeAll(accountId, [{ inMailbox: id, notKeyword: '$seen' }, { 'keywords/$seen': true }]);
}
