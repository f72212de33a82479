/* Events as a list by day: the agenda, and the results of a search. */
import type { JSX } from 'preact';

import { t } from '../../i18n.ts';
import { addDays, clock, dayOf, fullDay, isoDay } from './days.ts';
import { showEvent } from './details.tsx';
import { describeState, type Entry } from './entries.ts';
import type { Span } from './occurrences.ts';

/* Within `span`, an event of several days is listed on each of them. */
function byDay(entries: Entry[], span?: Span): [day: number, entries: Entry[]][] {
  const days = new Map<number, Entry[]>();

  for (const entry of entries) {
    let day = dayOf(Math.max(entry.start, span?.[0] ?? -Infinity));

    do {
      days.set(day.getTime(), [...(days.get(day.getTime()) ?? []), entry]);
      day = addDays(day, 1);
    } while (span && day.getTime() < Math.min(entry.end, span[1]));
  }
  return [...days];
}

export function describeHours({ start, end, isAllDay }: Entry, day: number): string {
  const next = addDays(new Date(day), 1).getTime();

  if (isAllDay || (start <= day && end >= next)) return t('All day');
  if (start < day) return t('until {time}', { time: clock.format(end) });
  return end > next ? t('from {time}', { time: clock.format(start) }) : `${clock.format(start)}–${clock.format(end)}`;
}

function AgendaRow({ entry, day }: { entry: Entry; day: number }): JSX.Element {
  const { title, colour, state, occurrence } = entry;

  return (
    <li>
      <button type="button" class={`plain ${state}`} onClick={() => occurrence && showEvent(occurrence)}>
        <time>{describeHours(entry, day)}</time>
        <span class="colour-dot" style={{ '--colour': colour }} />
        <span class="agenda-title">
          <bdi>{title}</bdi>{' '}
          <small>{[occurrence?.event.text('LOCATION'), describeState(entry)].filter(Boolean).join(' · ')}</small>
        </span>
      </button>
    </li>
  );
}

export function Agenda({ entries, span }: { entries: Entry[]; span?: Span }): JSX.Element {
  return (
    <div class="agenda">
      {byDay(entries, span).map(([day, list]) => (
        <div key={day} class={isoDay(new Date(day)) === isoDay(new Date()) ? 'agenda-day today' : 'agenda-day'}>
          <h2>{fullDay.format(day)}</h2>
          <ul>
            {list.map((entry, i) => (
              <AgendaRow key={i} entry={entry} day={day} />
            ))}
          </ul>
        </div>
      ))}
    </div>
  );
}
