/* What the card of an invitation says about the calendar. */
import type { JSX } from 'preact';
import { useCallback } from 'preact/hooks';

import { ActionButton } from '../../forms.tsx';
import { t } from '../../i18n.ts';
import type { Calendar } from '../../mail/invitation/calendar.ts';
import { Row } from '../../mail/invitation/parts.tsx';
import { appUrl } from '../../mail/location.ts';
import type { Id } from '../../mail/types.ts';
import { useQuery } from '../../node.ts';
import { calendars } from '../collections.ts';
import { useLast } from '../use_last.ts';
import { isoDay } from './days.ts';
import { applyMessage, loadStanding, type Standing } from './invitation.ts';
import { describeWhen, titleOf } from './occurrences.ts';
import { zoneOf } from './times.ts';

const CONFLICTS_MAX = 5;

/* Follows the calendar.  undefined: it is being read, or cannot be; the invitation can be answered even so. */
export function useStanding(accountId: Id, message: Calendar): Standing | undefined {
  const versions = calendars.listing.use().all?.map(({ version }) => version);
  const [standing] = useQuery(useCallback(() => loadStanding(accountId, message), [accountId, message, versions?.join()]));

  return useLast(standing);
}

function describe({ state, calendar }: Standing, { method }: Calendar): string {
  const isReply = method === 'REPLY';

  return {
    absent: '',
    current: isReply ? t('Your calendar has this answer.') : t('The event is in “{name}”.', { name: calendar?.name ?? '' }),
    news: t('Your calendar does not have this change yet.'),
    unlisted: t('Your calendar does not record this answer, because it does not list this person as a guest.'),
    outdated: t('This message is out of date: your calendar has a newer version.'),
    cancelled: t('Your calendar has the event as cancelled.'),
    foreign: t('Your calendar has this event from another organizer, so the message may be forged.'),
  }[state];
}

export function CalendarRows({
  accountId,
  message,
  standing,
}: {
  accountId: Id;
  message: Calendar;
  standing: Standing;
}): JSX.Element {
  const { state, conflicts } = standing;
  const { schedule, method, organizer, isCancelled } = message;
  const start = schedule && (schedule.recurrence?.upcoming[0] ?? schedule.start);
  const isPlainFile = !isCancelled && (['', 'PUBLISH'].includes(method) || (method === 'REQUEST' && !organizer));
  const canApply = state === 'news' && ['REQUEST', 'CANCEL', 'REPLY'].includes(method);
  const text =
    isPlainFile && state === 'foreign' ? describe({ ...standing, state: 'current' }, message) : describe(standing, message);

  return (
    <>
      {conflicts.length > 0 && (
        <Row label={t('Conflicts')}>
          <ul class="conflicts">
            {conflicts.slice(0, CONFLICTS_MAX).map((other, i) => (
              <li key={i}>
                <bdi>{titleOf(other)}</bdi> <small>{describeWhen(other)}</small>
              </li>
            ))}
          </ul>
        </Row>
      )}
      {(text || (!isCancelled && method !== 'REPLY')) && (
        <Row label={t('Calendar')}>
          {text || (conflicts.length === 0 && t('You are free at this time.'))}{' '}
          {start !== undefined && (
            <a href={appUrl('calendar', `day.${isoDay(new Date(schedule?.isAllDay ? zoneOf('')(start) : start))}`)}>
              {t('Show the day')}
            </a>
          )}
          {(canApply || (isPlainFile && state === 'absent')) && (
            <div class="actions">
              <ActionButton work={() => applyMessage(accountId, message)}>
                {canApply ? t('Update my calendar') : t('Add to my calendar')}
              </ActionButton>
            </div>
          )}
        </Row>
      )}
    </>
  );
}
