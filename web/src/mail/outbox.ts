/* Submits drafts, after a short delay for undo or at a scheduled time.
 *
 * (O1) The node holds the message, so it is sent even if the page is closed.
 * (O2) An unanswered request is retried, on any node, until it is answered.  It names the same Email, and an Email is sent to
 *      each recipient only once (node/delivery/submit_dedup.h).
 * (O3) A cancelled message gets a new Message-ID; otherwise the node would treat it as a duplicate. */

import { date } from '../format.ts';
import { unreachable } from '../node.ts';
import { showError, showToast } from '../notices.tsx';
import {
  checkOwner,
  drop,
  find,
  identityOf,
  loadIdentities,
  localDrafts,
  markSent,
  remove,
  save,
  specialMailboxes,
  update,
  uploadFiles,
} from './drafts.ts';
import { call, checkSet } from './jmap.ts';

const HOLD_S = 10; // the undo window
const AGAIN_MS = 3000;

function parametersOf({ until }) {
  return until ? { HOLDUNTIL: until } : { HOLDFOR: String(HOLD_S) };
}

async function submit(id) {
  const letter = find(id);

  checkOwner(letter);
  const { drafts, sent } = await specialMailboxes();
  const rcptTo = [...new Set([...letter.to, ...letter.cc, ...letter.bcc].map(({ email }) => email))].map((email) => ({
    email,
  }));
  const identity = identityOf(letter);
  const [answer] = await call([
    'EmailSubmission/set',
    {
      create: {
        letter: {
          identityId: identity.id,
          emailId: letter.email,
          envelope: {
            mailFrom: { email: identity.email.includes('*') ? letter.user : identity.email, parameters: parametersOf(letter) },
            rcptTo,
          },
        },
      },
      ...(!letter.until && {
        onSuccessUpdateEmail: {
          '#letter': {
            [`mailboxIds/${drafts}`]: null,
            [`mailboxIds/${sent}`]: true,
            'keywords/$draft': null,
          },
        },
      }),
    },
  ]);

  return checkSet(answer).created.letter.id;
}

async function tidy({ answers, until, email }) {
  if (!until) markSent(email);
  else await remove(email); // it is in Outbox, and the node moves it to Sent after delivery
  if (answers) await call(['Email/set', { update: { [answers.id]: { [`keywords/${answers.keyword}`]: true } } }]);
}

/* Cancels the submission and reopens the draft. */
async function takeBack(id) {
  const { submission, until, email } = find(id);
  const { drafts, sent } = await specialMailboxes();

  checkSet((await call(['EmailSubmission/set', { update: { [submission]: { undoStatus: 'canceled' } } }]))[0]);
  if (!until) {
    await call([
      'Email/set',
      {
        update: {
          [email]: {
            [`mailboxIds/${sent}`]: null,
            [`mailboxIds/${drafts}`]: true,
            'keywords/$draft': true,
          },
        },
      },
    ]);
  }
  reopen(id);
}

/* Returns the `sendError` of a letter (drafts.ts) for a failed attempt to send it. */
function sendErrorOf({ message, answer }) {
  const recipients = answer?.invalidRecipients ?? [];
  const unnamed = recipients.filter((address) => !message.includes(address)); // older nodes give only the reason

  return { text: unnamed.length ? `${unnamed.join(', ')}: ${message}` : message, recipients };
}

function reopen(id, sendError) {
  update(id, {
    state: 'open',
    submission: undefined,
    until: undefined,
    said: undefined,
    sendError,
    messageId: find(id).messageId.replace(/^[^@]*/, crypto.randomUUID()),
  });
  save(id).catch(() => {});
}

function offerUndo(id) {
  const { until, subject } = find(id);
  const gone = setTimeout(() => drop(id), (HOLD_S + 2) * 1000);

  showToast(until ? `Scheduled: the message stays in Outbox until ${date(until)}.` : 'Sent.', {
    name: 'Undo',
    async work() {
      clearTimeout(gone);
      await takeBack(id).then(
        () => showToast('Sending was cancelled.'),
        (why) => {
          showError(new Error(`“${subject || 'No subject'}” could not be cancelled: ${why.message}`));
          drop(id);
        },
      );
    },
  });
}

const waiting = new Set();
const isSending = (id) => find(id)?.state === 'sending'; // false once the user resumes editing

/* Retries the submission until the node accepts or rejects it. */
export async function resumeSend(id) {
  if (waiting.has(id)) return;
  waiting.add(id);
  while (isSending(id)) {
    const { isAsked } = find(id);
    try {
      if (!identityOf(find(id))) await loadIdentities();
      await uploadFiles(id);
      await save(id);
      if (!isSending(id)) break;
      update(id, { isAsked: true });
      const submission = await submit(id);
      update(id, { state: 'sent', submission, sendError: undefined });
    } catch (why) {
      const isBusy = why.answer?.type === 'serverUnavailable'; // the node has not accepted the message
      if (!why.lost && !isBusy) {
        if (isSending(id)) reopen(id, sendErrorOf(why));
        break;
      }
      update(id, { sendError: sendErrorOf(why), ...(isBusy && { isAsked }) });
      await new Promise((again) => setTimeout(again, AGAIN_MS));
    }
  }
  waiting.delete(id);
  if (find(id)?.state !== 'sent') return;
  offerUndo(id);
  await tidy(find(id)).catch(() => {}); // the message is submitted either way
}

/* Sends a draft.  `until`: a Date, to schedule it. */
export function send(id, until) {
  update(id, {
    state: 'sending',
    isAsked: false,
    sendError: undefined,
    until: until && `${until.toISOString().slice(0, 19)}Z`,
  });
  resumeSend(id);
}

/* Returns the drafts whose submission is pending.  Each can be edited again until it has been submitted to a node. */
export function usePendingSends() {
  const isAway = unreachable.use();

  return localDrafts
    .use()
    .filter(({ state }) => state === 'sending')
    .map((letter) => ({ ...letter, isAway }));
}

export function resumeEditing(id) {
  update(id, { state: 'open' });
}
