/* What is checked and asked before a message is sent. */
import { showDialog } from '../../dialog.tsx';
import { t } from '../../i18n.ts';
import { localTime } from '../../time.ts';
import { isAddress } from './addresses.ts';
import { ATTRIBUTION, FORWARD, parseInert, SIGNATURE } from './markup.ts';
import { attachmentsOf } from './mime.ts';
import { announcedAttachment, ownText } from './reminder.ts';
import type { Draft } from './types.ts';

/* Returns an error message if the recipients are missing or invalid. */
export function recipientError({ to, cc, bcc }: Draft): string | undefined {
  const all = [...to, ...cc, ...bcc];
  const invalid = all.find(({ email }) => !isAddress(email));

  if (!all.length) return t('Add at least one recipient.');
  return invalid && t('“{address}” is not a valid email address.', { address: invalid.email });
}

/* Returns the word with which the user announces an attachment, if there is none.  An image in their own text counts as one. */
function forgottenAttachment(draft: Draft): string | undefined {
  const { html, text, subject, inReplyTo, answers } = draft;
  const { content } = parseInert(html ?? '');

  for (const block of content.querySelectorAll(`blockquote, .${SIGNATURE}, .${ATTRIBUTION}, .${FORWARD}`)) block.remove();
  for (const block of content.querySelectorAll('div, p, li, td, br')) block.before(' ');
  if (attachmentsOf(draft).length || content.querySelector('img')) return undefined;
  return announcedAttachment(
    `${inReplyTo || answers ? '' : subject}\n${html === undefined ? ownText(text) : content.textContent}`,
  );
}

/* Asks about what may have been forgotten.  Resolves to true if the message is to be sent. */
export async function confirmSend(draft: Draft): Promise<boolean> {
  const word = forgottenAttachment(draft);
  const questions = [
    word && {
      title: t('Send without an attachment?'),
      text: t('You wrote “{word}”, but no file is attached.', { word }),
      yes: t('Send anyway'),
    },
    !draft.subject.trim() && { title: t('Send without a subject?'), yes: t('Send') },
  ];

  for (const question of questions) if (question && !(await showDialog({ ...question, isSafe: true }))) return false;
  return true;
}

/* Asks when to send, and suggests tomorrow morning. */
export async function askSendTime(): Promise<Date | undefined> {
  const tomorrow = new Date();

  tomorrow.setDate(tomorrow.getDate() + 1);
  tomorrow.setHours(8, 0, 0, 0);
  const answer = await showDialog({
    title: t('Send later'),
    yes: t('Schedule'),
    field: {
      name: 'until',
      label: t('When'),
      type: 'datetime-local',
      initial: localTime(tomorrow),
      min: localTime(new Date()),
    },
  });

  return answer?.until ? new Date(answer.until) : undefined;
}
