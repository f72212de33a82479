/* The card that shows an event, and the buttons that answer an invitation. */
import type { JSX } from 'preact';
import { useEffect, useId, useState } from 'preact/hooks';

import { size } from '../../format.ts';
import { useWork } from '../../forms.tsx';
import { recordInCalendar, type Standing } from '../../groupware/calendar/invitation.ts';
import { CalendarRows, useStanding } from '../../groupware/calendar/invitation_rows.tsx';
import { plural, t } from '../../i18n.ts';
import { messageOf, RequestError } from '../../node.ts';
import { ErrorMessage } from '../../notices.tsx';
import { identities, isOwnAddress, loadIdentities } from '../identities.ts';
import { MessageText } from '../message_text.tsx';
import { findEmail, version } from '../store.ts';
import type { Address, Email } from '../types.ts';
import { charsetOfType } from '../viewers/charset.ts';
import { type Attachment, bytesOf } from '../viewers/download.tsx';
import { fileName } from '../viewers/file_name.ts';
import { answerIn, findResponder, rememberAnswer, sendAnswer } from './answer.ts';
import { ANSWERS, type Answer, type Calendar, type Participant, readCalendar, type Schedule } from './calendar.ts';
import { AnswerButtons, AttendeeList, nameAndAddress, Row } from './parts.tsx';
import { describeRecurrence, describeTime, describeUpcoming, formatOf } from './wording.ts';

const CALENDAR_MAX = 2 << 20; // bytes

/* undefined: the file has no event. */
export async function loadCalendar(file: Attachment): Promise<Calendar | undefined> {
  const name = fileName(file);

  if (file.size > CALENDAR_MAX)
    throw new RequestError(t('{name} is too large to show: the limit is {size}.', { name, size: size(CALENDAR_MAX) }));
  const bytes = await bytesOf(file);

  try {
    return readCalendar(bytes, charsetOfType(file.contentType), Date.now());
  } catch (error) {
    throw new RequestError(t('{name} is not a valid calendar file: {reason}', { name, reason: messageOf(error) }));
  }
}

function describeReply(attendee: Participant): string | undefined {
  const values = { name: attendee.name ?? attendee.email };

  return {
    ACCEPTED: t('{name} has accepted the invitation.', values),
    TENTATIVE: t('{name} has tentatively accepted the invitation.', values),
    DECLINED: t('{name} has declined the invitation.', values),
  }[attendee.status];
}

function describeKind({ method, isCancelled, isInstance, sequence, attendees: [first] }: Calendar): string {
  if (method === 'REPLY') return (first && describeReply(first)) ?? t('Reply to an invitation');
  if (isCancelled) return isInstance ? t('This date has been cancelled.') : t('This event has been cancelled.');
  if (method === 'COUNTER') return t('Proposal of a new time');
  if (method !== 'REQUEST') return t('Event');
  if (isInstance) return t('Invitation to one date of a series');
  return sequence > 0 ? t('Updated invitation') : t('Invitation');
}

function Times({ schedule }: { schedule: Schedule }): JSX.Element {
  const { unknownZone: zone, recurrence } = schedule;

  return (
    <>
      <Row label={t('When')}>
        <strong>{describeTime(schedule)}</strong>
        {zone && <small>{t('This time is in the zone “{zone}”, which could not be converted to yours.', { zone })}</small>}
      </Row>
      {recurrence && (
        <Row label={t('Repeats')}>
          {describeRecurrence(schedule)} <small>{describeUpcoming(schedule)}</small>
        </Row>
      )}
    </>
  );
}

/* The calendar knows best, since the user may have answered there.  The reply is mailed first: it matters most, and needs no
 * calendar. */
function Answers({
  email,
  calendar,
  organizer,
  standing,
}: CardProps & { organizer: Address; standing?: Standing }): JSX.Element {
  version.use();
  const remembered = answerIn((findEmail(email.id, email.accountId) ?? email).keywords);
  const recorded = standing?.state === 'current' ? ANSWERS.find((answer) => answer === standing.answer) : undefined;
  const [sent, setSent] = useState<Answer>(); // but not (yet) recorded
  const given = sent ?? recorded ?? remembered;
  const [isBusy, error, choose] = useWork(async (answer: Answer) => {
    if (answer !== given) await sendAnswer(email, calendar, organizer, answer);
    setSent(answer);
    await rememberAnswer(email, answer);
    if (answer !== recorded)
      await recordInCalendar(email.accountId, calendar, (await findResponder(email, calendar)).identity.email, answer);
  });

  useEffect(() => setSent((answer) => (answer === recorded ? undefined : answer)), [recorded]);
  return (
    <>
      <AnswerButtons given={given} isBusy={isBusy} choose={choose} />
      {error && <ErrorMessage>{error}</ErrorMessage>}
    </>
  );
}

interface CardProps {
  email: Email;
  calendar: Calendar;
}

export function Card({ email, calendar }: CardProps): JSX.Element {
  const id = useId();
  const { method, isCancelled, summary, location, description, comment, organizer, attendees, schedule, otherEvents } =
    calendar;
  const standing = useStanding(email.accountId, calendar);
  const isSuperseded = standing?.state === 'outdated' || standing?.state === 'cancelled';
  // An attached message has no id; it was sent to someone else.
  const isAnswerable = method === 'REQUEST' && !isCancelled && !isSuperseded && Boolean(email.id) && !email.keywords.$draft;

  identities.use();
  useEffect(() => {
    loadIdentities(email.accountId).catch(() => {}); // an answer tries again
  }, [email.accountId]);
  return (
    <section class={isCancelled ? 'invitation cancelled' : 'invitation'} aria-labelledby={id}>
      <span
        class="invitation-day"
        aria-hidden="true"
        hidden={!schedule}
        data-month={schedule && formatOf(schedule, { month: 'short' }).format(schedule.start)}
        data-day={schedule && formatOf(schedule, { day: 'numeric' }).format(schedule.start)}
      />
      <div>
        <p class="invitation-kind">{describeKind(calendar)}</p>
        <h2 id={id}>
          <bdi>{summary || t('(no title)')}</bdi>
        </h2>
        <dl>
          {schedule && <Times schedule={schedule} />}
          {location && (
            <Row label={t('Where')}>
              <MessageText text={location} />
            </Row>
          )}
          {organizer && (
            <Row label={t('Organizer')}>
              <bdi>{nameAndAddress(organizer)}</bdi>
            </Row>
          )}
          {method !== 'REPLY' && attendees.length > 0 && (
            <Row label={t('Invited')}>
              <details>
                <summary>{plural('{n} person', '{n} people', attendees.length)}</summary>
                <AttendeeList of={attendees} />
              </details>
            </Row>
          )}
          {comment && <Row label={t('Comment')}>{comment}</Row>}
          {description && (
            <Row label={t('Notes')}>
              <details>
                <summary>{t('Description of the event')}</summary>
                <MessageText text={description} />
              </details>
            </Row>
          )}
          {standing && <CalendarRows accountId={email.accountId} message={calendar} standing={standing} />}
        </dl>
        {otherEvents > 0 && (
          <p class="quiet">{plural('The file has {n} more event.', 'The file has {n} more events.', otherEvents)}</p>
        )}
        {isAnswerable && !organizer?.email && <p class="quiet">{t('This invitation has no address to answer to.')}</p>}
        {isAnswerable && organizer?.email && !isOwnAddress(organizer.email, email.accountId) && (
          <Answers email={email} calendar={calendar} organizer={organizer} standing={standing} />
        )}
      </div>
    </section>
  );
}
