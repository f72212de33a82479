/* What the card of an invitation and an event in the calendar have in common. */
import { Check, CircleQuestionMark, X } from 'lucide-static';
import type { ComponentChildren, JSX } from 'preact';

import { t } from '../../i18n.ts';
import { Icon } from '../../icon.tsx';
import type { Address } from '../types.ts';
import { ANSWERS, type Answer, type Participant } from './calendar.ts';

const LISTED_MAX = 500; // attendees
const ICONS: Record<Answer, string> = { ACCEPTED: Check, TENTATIVE: CircleQuestionMark, DECLINED: X };

export const nameAndAddress = ({ name, email }: Address): string => (name && email ? `${name} <${email}>` : (name ?? email));

export function Row({ label, children }: { label: string; children: ComponentChildren }): JSX.Element {
  return (
    <>
      <dt>{label}</dt>
      <dd>{children}</dd>
    </>
  );
}

export function AttendeeList({ of }: { of: Participant[] }): JSX.Element {
  const statuses: Record<string, string> = { ACCEPTED: t('accepted'), TENTATIVE: t('maybe'), DECLINED: t('declined') };

  return (
    <ul>
      {of.slice(0, LISTED_MAX).map((attendee, i) => (
        <li key={i}>
          <bdi>{nameAndAddress(attendee)}</bdi> <small>{statuses[attendee.status]}</small>
        </li>
      ))}
    </ul>
  );
}

interface AnswerButtonsProps {
  given?: string;
  isBusy: boolean;
  choose: (answer: Answer) => void;
}

export function AnswerButtons({ given = '', isBusy, choose }: AnswerButtonsProps): JSX.Element {
  const labels = { ACCEPTED: t('Accept'), TENTATIVE: t('Maybe'), DECLINED: t('Decline') };
  const reports: Record<string, string> = {
    ACCEPTED: t('You accepted.'),
    TENTATIVE: t('You answered “maybe”.'),
    DECLINED: t('You declined.'),
  };

  return (
    <div class="actions">
      {ANSWERS.map((answer) => (
        <button
          key={answer}
          type="button"
          class={answer === given ? 'main' : undefined}
          aria-pressed={answer === given}
          aria-disabled={isBusy}
          onClick={() => choose(answer)}
        >
          <Icon of={ICONS[answer]} />
          {labels[answer]}
        </button>
      ))}
      <span class="quiet" role="status">
        {isBusy ? t('Sending…') : reports[given]}
      </span>
    </div>
  );
}
