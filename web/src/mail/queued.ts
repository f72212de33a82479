/* The submissions behind the messages in Outbox, which say when each is sent and who has it so far. */
import { useCallback, useEffect } from 'preact/hooks';

import { t } from '../i18n.ts';
import { useQuery } from '../node.ts';
import { showError } from '../notices.tsx';
import { isQueued } from './folders/tree.ts';
import { call } from './jmap.ts';
import { inBatches } from './queries.ts';
import { mailboxes } from './store.ts';
import type { EmailSummary, GetResponse, Id, QueryResponse } from './types.ts';

export interface Submission {
  id: Id;
  emailId: Id; // the Email that was submitted
  outboxEmailId: Id | null; // its copy in Outbox
  sendAt: string;
  envelope: { rcptTo: { email: string }[] };
}

export interface Delivery {
  address: string;
  delivered: 'queued' | 'yes' | 'unknown' | 'no'; // "unknown": another server has accepted it
  smtpReply: string;
}

declare module './types.ts' {
  interface Responses {
    'EmailSubmission/query': QueryResponse;
    'EmailSubmission/get': GetResponse<Submission>;
    'Outbox/cancel': { mayStillBeSent: Id[] };
    'Outbox/status': { deliveryStatus: Record<Id, Record<string, Omit<Delivery, 'address'>>> };
  }
}

interface Queued {
  submission?: Submission; // if it can still be cancelled; mail that came by SMTP has none
  deliveries: Delivery[];
}

type Outbox = (emailId: Id) => Queued;

const loading = new Map<Id, Promise<Outbox>>(); // by account: the rows of a list share a request

async function fetchPending(accountId: Id): Promise<Submission[]> {
  const [{ ids }] = await call(['EmailSubmission/query', { accountId, filter: { undoStatus: 'pending' } }]);
  const pending: Submission[] = [];

  await inBatches(ids, async (batch) => {
    pending.push(...(await call(['EmailSubmission/get', { accountId, ids: batch }]))[0].list);
  });
  return pending;
}

async function fetchOutbox(accountId: Id): Promise<Outbox> {
  const [pending, [status]] = await Promise.all([fetchPending(accountId), call(['Outbox/status', { accountId }])]);

  return (emailId) => ({
    submission: pending.find(({ outboxEmailId }) => outboxEmailId === emailId),
    deliveries: Object.entries(status.deliveryStatus[emailId] ?? {}).map(([address, state]) => ({ address, ...state })),
  });
}

export function loadOutbox(accountId: Id): Promise<Outbox> {
  const outbox = loading.get(accountId) ?? fetchOutbox(accountId).finally(() => loading.delete(accountId));

  loading.set(accountId, outbox);
  return outbox;
}

/* Follows the delivery of an Email in Outbox. */
export function useQueued(email: EmailSummary | undefined): Queued {
  const { accountId, id } = email && isQueued(email) ? email : {};
  const [outbox, , reload] = useQuery(
    useCallback(async () => (accountId ? loadOutbox(accountId) : undefined), [accountId, id]),
  );

  useEffect(() => (id ? mailboxes.subscribe(reload) : undefined), [reload]); // they are reloaded after each change
  return id && outbox ? outbox(id) : { deliveries: [] };
}

export function showUnconfirmedCancel(): void {
  showError(t('The message may still be sent, because a server cannot be reached. You will get a mail about the outcome.'));
}

/* For Emails that have left Outbox.  False: a node may still send one of them. */
export async function confirmStopped(accountId: Id, emailIds: Id[]): Promise<boolean> {
  const [{ mayStillBeSent }] = await call(['Outbox/cancel', { accountId, emailIds }]);

  return !mayStillBeSent.length;
}

export const isSent = ({ delivered }: Delivery): boolean => delivered === 'yes' || delivered === 'unknown';

/* Returns why a delivery has not succeeded.  The node makes up a reply code of 250 for a recipient that is still queued. */
export function reasonOf(delivery: Delivery): string {
  return isSent(delivery) ? '' : delivery.smtpReply.replace(/^250 (?:2\.0\.0 .*)?/, '');
}

export function isScheduled({ sendAt }: Submission): boolean {
  return Date.parse(sendAt) > Date.now();
}
