/* Removes old versions of drafts.  After a failover, the current node may not have a version yet, and the first node may have
 * stored one that reappears when that node returns.  So the browser remembers them for a day. */
import { failoverOrigin } from '../../failover.ts';
import { DAY_MS } from '../../time.ts';
import { sendingAccounts } from '../identities.ts';
import { call, ownAccountId } from '../jmap.ts';
import type { Id } from '../types.ts';
import { specialMailboxes } from './mailboxes.ts';
import type { EmailRef } from './types.ts';

interface StaleVersion {
  accountId?: Id; // undefined: the user's own
  until: number;
  comesBack: boolean;
  isSent: boolean; // it only leaves Drafts
}

const KEY = 'posthorn old drafts';

function read(): [Id, StaleVersion][] {
  return Object.entries(JSON.parse(localStorage.getItem(KEY) ?? '{}'));
}

function write(versions: [Id, StaleVersion][]): void {
  localStorage.setItem(KEY, JSON.stringify(Object.fromEntries(versions.filter(([, { until }]) => until > Date.now()))));
}

function remember({ accountId, id }: EmailRef, isSent: boolean): void {
  write([...read(), [id, { accountId, until: Date.now() + DAY_MS, comesBack: Boolean(failoverOrigin()), isSent }]]);
}

async function removeFromAccount(accountId: Id): Promise<void> {
  const versions = read().filter(([, version]) => (version.accountId ?? ownAccountId()) === accountId);

  if (!versions.length) return;
  const { drafts } = await specialMailboxes(accountId);
  const destroy = versions.filter(([, { isSent }]) => !isSent).map(([id]) => id);
  const sent = versions.filter(([, { isSent }]) => isSent).map(([id]) => [id, { [`mailboxIds/${drafts}`]: null }]);
  const [{ notDestroyed }] = await call(['Email/set', { accountId, destroy, update: Object.fromEntries(sent) }]);

  write(read().filter(([id, { comesBack }]) => comesBack || !destroy.includes(id) || notDestroyed?.[id]));
}

/* Removes the old versions that the node has by now. */
export async function removeStaleVersions(): Promise<void> {
  for (const accountId of sendingAccounts()) await removeFromAccount(accountId);
}

/* Removes a stored draft, even if it has not been replicated to the current node yet. */
export async function removeVersion(email: EmailRef): Promise<void> {
  remember(email, false);
  await removeFromAccount(email.accountId);
}

/* Records that an Email was sent, so that it is removed from Drafts if it reappears there. */
export function markSent(email: EmailRef): void {
  if (failoverOrigin()) remember(email, true);
}
