/* Sends the reply to an invitation (iMIP, RFC 6047), and remembers it as a keyword of the invitation. */
import { t } from '../../i18n.ts';
import { RequestError } from '../../node.ts';
import { recordAnswer, submitAnswer } from '../answer.ts';
import { findIdentity, identityFor, isSameAddress, loadIdentities } from '../identities.ts';
import type { Address, Email, Identity, IdSet } from '../types.ts';
import { ANSWERS, type Answer, type Calendar, writeReply } from './calendar.ts';

const keywordOf = (answer: Answer): string => `$invitation-${answer.toLowerCase()}`;

/* undefined: none, or several that were given during a partition. */
export function answerIn(keywords: IdSet): Answer | undefined {
  const [answer, other] = ANSWERS.filter((known) => keywords[keywordOf(known)]);

  return other ? undefined : answer;
}

/* Returns who answers: the attendee that the message was sent to, or else any that is the user.  A user who was invited through a
 * mailing list or a group is no attendee, and answers under their own address. */
export async function findResponder(email: Email, { attendees }: Calendar): Promise<{ identity: Identity; uri: string }> {
  const addressed = await identityFor(email);
  const identities = await loadIdentities(email.accountId);

  if (!addressed) throw new RequestError(t('You have no address to send from.'));
  const invited = attendees.find((attendee) => isSameAddress(attendee.email, addressed.email));

  if (invited) return { identity: addressed, uri: invited.uri };
  for (const { email: address, uri } of attendees) {
    const identity = findIdentity(identities, address);

    if (identity && !identity.isGroup) return { identity: { ...identity, email: address }, uri };
  }
  return { identity: addressed, uri: `mailto:${addressed.email}` };
}

function wordsOf(answer: Answer, values: { name: string; event: string }): { subject: string; text: string } {
  return {
    ACCEPTED: { subject: t('Accepted: {event}', values), text: t('{name} has accepted the invitation.', values) },
    TENTATIVE: { subject: t('Tentative: {event}', values), text: t('{name} has tentatively accepted the invitation.', values) },
    DECLINED: { subject: t('Declined: {event}', values), text: t('{name} has declined the invitation.', values) },
  }[answer];
}

export async function sendAnswer(email: Email, calendar: Calendar, organizer: Address, answer: Answer): Promise<void> {
  const { identity, uri } = await findResponder(email, calendar);
  const from = { name: identity.name || null, email: identity.email };
  const { subject, text } = wordsOf(answer, {
    name: from.name ?? from.email,
    event: calendar.summary || (email.subject ?? ''),
  });

  await submitAnswer(email, identity, {
    to: [{ name: organizer.name, email: organizer.email }],
    subject,
    bodyStructure: {
      type: 'multipart/alternative',
      subParts: [
        { partId: 'text', type: 'text/plain' },
        { partId: 'calendar', 'header:Content-Type': ' text/calendar; method=REPLY' },
      ],
    },
    bodyValues: {
      text: { value: `${text}\n` },
      calendar: { value: writeReply(calendar, { uri, name: from.name }, answer, new Date()) },
    },
  });
}

export async function rememberAnswer(email: Email, answer: Answer): Promise<void> {
  const patch = Object.fromEntries(ANSWERS.map((other) => [`keywords/${keywordOf(other)}`, other === answer || null]));

  await recordAnswer(email, patch);
}
