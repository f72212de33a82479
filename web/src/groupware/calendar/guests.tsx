/* The part of the editor for guests and a room, with their availability. */
import type { JSX } from 'preact';
import { useCallback, useState } from 'preact/hooks';

import { Field } from '../../forms.tsx';
import { locale, t } from '../../i18n.ts';
import { isAddress } from '../../mail/compose/addresses.ts';
import { Recipients } from '../../mail/compose/recipients.tsx';
import { isSameAddress } from '../../mail/identities.ts';
import { useQuery } from '../../node.ts';
import { ErrorMessage } from '../../notices.tsx';
import { type BusyTimes, loadBusyTimes, loadRooms } from './availability.ts';
import { addDays, dayOf } from './days.ts';
import type { Draft, Guest } from './draft.ts';
import { overlaps, type Span } from './occurrences.ts';
import { HOUR_MS } from './times.ts';

interface GuestsProps {
  draft: Draft;
  span: Span;
  organizer: string;
  booked?: { span: Span; guests: Guest[] }; // as the event is stored: that time is not in its own way
  change: (changes: Partial<Draft>) => void;
  moveTo: (start: number) => void;
}

const SEARCHED_DAYS = 21;
const STEP_MS = HOUR_MS / 2;
const [WORK_FROM, WORK_TO] = [8, 18]; // hours

function without(busy: Span[], [from, to]: Span): Span[] {
  return busy
    .flatMap(([start, end]): Span[] => [
      [start, Math.min(end, from)],
      [Math.max(start, to), end],
    ])
    .filter(([start, end]) => start < end);
}

/* Returns the next start within working hours at which nobody is busy. */
function findFreeTime(busy: Span[], [start, end]: Span, limit: number): number | undefined {
  for (let at = start - (start % STEP_MS) + STEP_MS; at + end - start <= limit; at += STEP_MS) {
    const date = new Date(at);
    const isWorking = date.getDay() % 6 !== 0 && date.getHours() >= WORK_FROM && at + end - start <= date.setHours(WORK_TO, 0);

    if (isWorking && !busy.some((span) => overlaps(span, [at, at + end - start]))) return at;
  }
  return undefined;
}

function stateOf(busy: Span[] | undefined, span: Span): [kind: string, text: string] {
  if (!busy) return ['', t('unknown')];
  return busy.some((other) => overlaps(other, span)) ? ['bad', t('busy')] : ['good', t('free')];
}

function Timeline({
  people,
  span,
  busyOf,
}: {
  people: Guest[];
  span: Span;
  busyOf: (email: string) => Span[] | undefined;
}): JSX.Element {
  const from = new Date(span[0]).setHours(Math.min(WORK_FROM - 1, new Date(span[0]).getHours()), 0, 0, 0);
  const to = Math.min(Math.max(new Date(from).setHours(WORK_TO + 1), span[1]), addDays(dayOf(from), 1).getTime());
  const percent = (time: number): number => Math.min(100, Math.max(0, (100 * (time - from)) / (to - from)));
  const place = ([start, end]: Span): Record<string, string> => ({
    left: `${percent(start)}%`,
    right: `${100 - percent(end)}%`,
  });
  const hours = Array.from({ length: 4 }, (_, i) => from + i * Math.ceil((to - from) / HOUR_MS / 4) * HOUR_MS);

  return (
    <ul class="availability" aria-label={t('Availability')}>
      <li aria-hidden="true">
        <span />
        <span class="hours">
          {hours.map((hour) => (
            <small key={hour} style={{ left: `${percent(hour)}%` }}>
              {new Date(hour).toLocaleTimeString(locale, { hour: 'numeric' })}
            </small>
          ))}
        </span>
      </li>
      {people.map(({ name, email }) => {
        const [kind, text] = stateOf(busyOf(email), span);

        return (
          <li key={email}>
            <bdi>{name || email}</bdi>
            <span class={kind ? 'day' : 'day unknown'}>
              {busyOf(email)
                ?.filter((busy) => overlaps(busy, [from, to]))
                .map((busy) => (
                  <i key={busy.join()} style={place(busy)} />
                ))}
              <b style={place(span)} />
            </span>
            <span class={`mark ${kind}`}>{text}</span>
          </li>
        );
      })}
    </ul>
  );
}

export function Guests({ draft, span, organizer, booked, change, moveTo }: GuestsProps): JSX.Element {
  const [known = [], roomsError] = useQuery(loadRooms);
  const [isFull, setFull] = useState(false);
  const room = draft.guests.find(({ email }) => known.some((other) => isSameAddress(other.email, email)));
  const people = [{ name: null, email: organizer }, ...draft.guests];
  const asked = [...new Set([...people, ...known].map(({ email }) => email).filter(isAddress))].join(' ');
  const day = dayOf(span[0]);
  const limit = addDays(day, SEARCHED_DAYS).getTime();
  const isNeeded = draft.guests.length + known.length > 0;
  const [busyTimes, error] = useQuery<BusyTimes>(
    useCallback(() => loadBusyTimes(isNeeded ? asked.split(' ') : [], [day.getTime(), limit]), [asked, limit, isNeeded]),
  );

  function busyOf(email: string): Span[] | undefined {
    const busy = busyTimes?.get(email.toLowerCase());
    const isBooked = email === organizer || booked?.guests.some((guest) => isSameAddress(guest.email, email));

    return busy && booked && isBooked ? without(busy, booked.span) : busy;
  }

  function chooseRoom(address: string): void {
    const chosen = known.filter(({ email }) => email === address).map((one) => ({ ...one, isRoom: true }));
    const isNamed = !draft.location || draft.location === room?.name;

    change({
      guests: [...draft.guests.filter((guest) => guest !== room), ...chosen],
      location: isNamed ? (chosen[0]?.name ?? '') : draft.location,
    });
  }

  function moveToFreeTime(): void {
    const busy = people.flatMap(({ email }) => busyOf(email) ?? []);
    const start = findFreeTime(busy, span, limit);

    setFull(start === undefined);
    if (start !== undefined) moveTo(start);
  }

  return (
    <div class="guests">
      <Recipients
        label={t('Guests')}
        addresses={draft.guests.filter((guest) => guest !== room)}
        onChange={(guests) => change({ guests: room ? [...guests, room] : guests })}
      />
      {known.length > 0 && (
        <Field
          label={t('Room')}
          value={room?.email.toLowerCase() ?? ''}
          choices={[
            ['', t('No room')],
            ...known.map(
              ({ name, email }) => [email, busyTimes ? `${name} (${stateOf(busyOf(email), span)[1]})` : `${name}`] as const,
            ),
          ]}
          onInput={(event) => chooseRoom(event.currentTarget.value)}
        />
      )}
      {(error ?? roomsError) && <ErrorMessage>{error ?? roomsError}</ErrorMessage>}
      {draft.guests.length > 0 && <Timeline people={people} span={span} busyOf={busyOf} />}
      {draft.guests.length > 0 && !draft.when.isAllDay && (
        <div class="actions">
          <button type="button" disabled={!busyTimes} onClick={moveToFreeTime}>
            {t('Find the next free time')}
          </button>
          <small role="status">{isFull && t('There is none in the next three weeks.')}</small>
        </div>
      )}
    </div>
  );
}
