/* Sends the answers that the page writes for the user: replies to invitations, and read receipts. */
import { t } from '../i18n.ts';
import { messageOf, RequestError } from '../node.ts';
import { utcTime } from '../time.ts';
import { specialMailboxes } from './compose/mailboxes.ts';
import { call, callSet, checkSet } from './jmap.ts';
import { changeMail, type Patch, refetchEmails } from './store.ts';
import type { Email, Identity } from './types.ts';

/* Stores and submits an answer to `email` in one request, which can be retried on another node without sending it twice. */
export async function submitAnswer(email: Email, identity: Identity, content: object, envelope?: object): Promise<void> {
  const { accountId, id: identityId } = identity;
  const { drafts, sent } = await specialMailboxes(accountId);
  const draft = {
    from: [{ name: identity.name || null, email: identity.email }],
    messageId: [`${crypto.randomUUID()}@${identity.email.replace(/.*@/, '')}`],
    sentAt: utcTime(new Date()),
    inReplyTo: email.messageId,
    references: [...(email.references ?? []), ...(email.messageId ?? [])],
    ...content,
    mailboxIds: { [drafts]: true },
    keywords: { $draft: true, $seen: true },
  };
  const filed = { [`mailboxIds/${drafts}`]: null, [`mailboxIds/${sent}`]: true, 'keywords/$draft': null };
  const [stored, submitted] = await call(
    ['Email/set', { accountId, create: { draft } }],
    [
      'EmailSubmission/set',
      { accountId, create: { reply: { identityId, emailId: '#draft', envelope } }, onSuccessUpdateEmail: { '#reply': filed } },
    ],
  );

  checkSet(stored);
  if (!submitted.created?.reply) await call(['Email/set', { accountId, destroy: [stored.created?.draft?.id] }]);
  checkSet(submitted);
}

/* Records in the keywords of a message that it has been answered. */
export async function recordAnswer({ accountId, id }: Email, patch: Patch): Promise<void> {
  try {
    await changeMail(() => callSet('Email/set', { accountId, update: { [id]: patch } }));
    await refetchEmails([id], accountId);
  } catch (error) {
    throw new RequestError(
      t('Your answer was sent, but this message cannot record it: {reason}', { reason: messageOf(error) }),
    );
  }
}
