/* Turns a message in Outbox back into a draft. */
import { forgetUndo } from '../actions.ts';
import { untruncated } from '../body.ts';
import { callSet } from '../jmap.ts';
import type { Submission } from '../queued.ts';
import { changeMail } from '../store.ts';
import type { Email } from '../types.ts';
import { distinct } from './addresses.ts';
import { prepareUnmark } from './answered.ts';
import { specialMailboxes } from './mailboxes.ts';
import { cancelSubmission, reopen, showCancelled } from './outbox.ts';
import { resume } from './responses.ts';
import { removeVersion } from './stale.ts';
import { localDrafts } from './state.ts';

/* The copy in Drafts comes first, because the node empties Outbox as soon as the submission is cancelled.  Returns as
 * cancelSubmission. */
async function moveToDrafts({ accountId, id }: Email, submission: Submission): Promise<boolean> {
  const { drafts } = await specialMailboxes(accountId);
  const update = (patch: object): Promise<unknown> => callSet('Email/set', { accountId, update: { [id]: patch } });

  await update({ [`mailboxIds/${drafts}`]: true });
  const isSure = await cancelSubmission(accountId, submission.id).catch(async (error) => {
    await update({ [`mailboxIds/${drafts}`]: null });
    throw error;
  });

  await update({ mailboxIds: { [drafts]: true }, 'keywords/$draft': true });
  return isSure;
}

export async function cancelAndEdit(shown: Email, submission: Submission): Promise<void> {
  const email = await untruncated(shown);
  const { accountId, id, to, cc } = email;
  const recipients = submission.envelope.rcptTo.map((recipient) => ({ name: null, email: recipient.email }));
  const bcc = distinct(recipients, [...(to ?? []), ...(cc ?? [])]); // the queued copy has no Bcc field

  showCancelled(await changeMail(() => moveToDrafts(email, submission)));
  forgetUndo();
  const unmark = await prepareUnmark(email).catch(() => undefined); // the draft must open either way

  await resume({ ...email, bcc });
  const draft = localDrafts.get().find(({ state, stored }) => state === 'open' && stored?.id === id);

  if (draft) reopen(draft);
  if (submission.emailId !== id) await removeVersion({ accountId, id: submission.emailId }); // it may be in Sent
  await unmark?.();
}
