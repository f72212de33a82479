/* Submits drafts, after a short delay for undo or at a scheduled time.
 *
 * (O1) The node holds the message, so it is sent even if the page is closed.
 * (O2) An unanswered request is retried, on any node, until it is answered.  It names the same Email, and an Email is sent to
 *      each recipient only once (node/delivery/submit_dedup.h).
 * (O3) A cancelled message gets a new Message-ID; otherwise the node would treat it as a duplicate.
 * (O4) A draft that was sent elsewhere is not submitted (sent_elsewhere.ts).  A retry (O2) would find itself, and does not ask. */

import { delay } from '../../concurrency.ts';
import { date } from '../../format.ts';
import { t } from '../../i18n.ts';
import { messageOf, RequestError } from '../../node.ts';
import { showError, showToast } from '../../notices.tsx';
import { utcTime } from '../../time.ts';
import { setUndo } from '../actions.ts';
import { loadIdentities } from '../identities.ts';
import { call, callSet } from '../jmap.ts';
import { sentText } from '../laptop.ts';
import { showUnconfirmedCancel } from '../queued.ts';
import type { Id, SetResponse } from '../types.ts';
import { findOriginal, markAnswered, unmarkAnswered } from './answered.ts';
import { rememberRecipients } from './completion.ts';
import { checkOwner, editDraft, hasErrorType, isLost, saveDraft } from './drafts.ts';
import { finishUploads } from './files.ts';
import { specialMailboxes } from './mailboxes.ts';
import { identityOf, senderOf } from './mime.ts';
import { stopIfSentElsewhere, variantOf } from './sent_elsewhere.ts';
import { markSent, removeVersion } from './stale.ts';
import { dropDraft, findDraft, updateDraft } from './state.ts';
import type { Answered, Draft, SendError } from './types.ts';

declare module '../types.ts' {
  interface Responses {
    'EmailSubmission/set': SetResponse;
  }
}

const HOLD_S = 10; // the undo window
const RETRY_MS = 3000;

/* Returns the patch that moves an Email from Drafts to Sent, or back. */
async function filingPatch(accountId: Id, isSent: boolean): Promise<object> {
  const { drafts, sent } = await specialMailboxes(accountId);

  return {
    [`mailboxIds/${drafts}`]: !isSent || null,
    [`mailboxIds/${sent}`]: isSent || null,
    'keywords/$draft': !isSent || null,
  };
}

async function submit(draft: Draft): Promise<Id | undefined> {
  const { accountId, until, to, cc, bcc } = draft;
  const envelope = {
    mailFrom: { email: senderOf(draft).email, parameters: until ? { HOLDUNTIL: until } : { HOLDFOR: String(HOLD_S) } },
    rcptTo: [...new Set([...to, ...cc, ...bcc].map(({ email }) => email))].map((email) => ({ email })),
  };

  checkOwner(draft);
  await loadIdentities(accountId);
  const { created } = await callSet('EmailSubmission/set', {
    accountId,
    create: { message: { identityId: identityOf(draft)?.id, emailId: draft.stored?.id, envelope } },
    onSuccessUpdateEmail: until ? null : { '#message': await filingPatch(accountId, true) },
  });

  return created?.message?.id;
}

/* Returns the message that has got its keyword by this draft. */
async function finishSending(draft: Draft): Promise<Answered | undefined> {
  const { answers, inReplyTo, forwardedId, until, stored, to, cc, bcc } = draft;

  rememberRecipients([...to, ...cc, ...bcc]);
  if (stored && !until) markSent(stored);
  try {
    return await markAnswered(answers ?? (stored && (inReplyTo || forwardedId) ? await findOriginal(stored) : undefined));
  } finally {
    // It is in Outbox, and the node moves it to Sent after delivery.
    if (stored && until) await removeVersion(stored).catch(() => {}); // it is removed later
  }
}

function sendErrorOf(error: unknown): SendError {
  const refused = error instanceof RequestError && error.answer.invalidRecipients;

  return { text: messageOf(error), recipients: Array.isArray(refused) ? refused.map(String) : [] };
}

export function reopen({ id, messageId, cancelledIds = [] }: Draft, sendError?: SendError): void {
  if (!sendError) updateDraft(id, { cancelledIds: [...cancelledIds, messageId] });
  updateDraft(id, { state: 'open', isMinimized: false, submission: undefined, until: undefined, sendError });
  editDraft(id, { messageId: variantOf(messageId) }); // (O3)
  saveDraft(id).catch(() => {}); // the composer shows the error
}

/* False: it is cancelled on this node, but another one may still send it. */
export async function cancelSubmission(accountId: Id, submission: Id): Promise<boolean> {
  try {
    await callSet('EmailSubmission/set', { accountId, update: { [submission]: { undoStatus: 'canceled' } } });
    return true;
  } catch (error) {
    if (error instanceof RequestError && error.answer.mayStillBeSent) return false;
    throw error;
  }
}

export function showCancelled(isSure: boolean): void {
  if (isSure) showToast(t('Sending was cancelled.'));
  else showUnconfirmedCancel();
}

/* Returns as cancelSubmission. */
async function cancel({ accountId, submission = '', until, stored }: Draft): Promise<boolean> {
  const isSure = await cancelSubmission(accountId, submission);

  if (stored && !until) await call(['Email/set', { accountId, update: { [stored.id]: await filingPatch(accountId, false) } }]);
  return isSure;
}

/* `finished`: as finishSending, which Undo must not overtake. */
function offerUndo(draft: Draft, finished: Promise<Answered | undefined>): void {
  const { id, until, subject } = draft;
  const withdraw = setUndo(undo);
  const expiry = setTimeout(
    () => {
      withdraw();
      dropDraft(id);
    },
    (HOLD_S + 2) * 1000,
  );

  async function undo(): Promise<void> {
    withdraw();
    clearTimeout(expiry);
    try {
      const isSure = await cancel(draft);
      const marked = await finished;

      reopen(draft);
      showCancelled(isSure);
      await unmarkAnswered(marked, draft.messageId).catch(() => {}); // the message is cancelled either way
    } catch (error) {
      showError(
        t('“{subject}” could not be cancelled: {reason}', { subject: subject || t('No subject'), reason: messageOf(error) }),
      );
      await dropDraft(id);
    }
  }

  showToast(until ? t('Scheduled: the message stays in Outbox until {time}.', { time: date(until) }) : sentText(), {
    name: t('Undo'),
    work: undo,
    validMs: HOLD_S * 1000,
  });
}

/* Returns the draft, unless the user has resumed editing it. */
function stillSending(id: string): Draft | undefined {
  const draft = findDraft(id);

  return draft?.state === 'sending' ? draft : undefined;
}

async function trySending(pending: Draft): Promise<void> {
  const { id, isSubmitted } = pending;

  try {
    checkOwner(pending);
    await finishUploads(id);
    if (!isSubmitted) await stopIfSentElsewhere(pending); // (O4)
    if (!stillSending(id)) return;
    await saveDraft(id);
    const saved = stillSending(id);

    if (!saved) return;
    updateDraft(id, { isSubmitted: true });
    updateDraft(id, { submission: await submit(saved), state: 'sent', sendError: undefined });
  } catch (error) {
    const isBusy = hasErrorType(error, 'serverUnavailable'); // the node has not accepted the message
    const draft = stillSending(id);

    if (!draft) return;
    if (!isBusy && !isLost(error)) return reopen(draft, sendErrorOf(error));
    updateDraft(id, { sendError: sendErrorOf(error), ...(isBusy && { isSubmitted }) });
    await delay(RETRY_MS);
  }
}

const running = new Set<string>();

/* Retries the submission until the node accepts or rejects it. */
export async function resumeSend(id: string): Promise<void> {
  if (running.has(id)) return;
  running.add(id);
  for (let draft = stillSending(id); draft; draft = stillSending(id)) await trySending(draft);
  running.delete(id);
  const draft = findDraft(id);

  if (draft?.state !== 'sent') return;
  offerUndo(
    draft,
    finishSending(draft).catch(() => undefined), // the message is submitted either way
  );
}

/* `until`: the time to send it at; undefined: now. */
export function send(id: string, until?: Date): void {
  editDraft(id, {}); // a new version has the current date
  updateDraft(id, {
    state: 'sending',
    isSubmitted: false,
    sendError: undefined,
    until: until && utcTime(until),
  });
  resumeSend(id);
}
