/* The grid of a month.  EventCalendar's measures each event, also the hidden ones, and takes seconds for a busy month.  Here all
 * have one height, so only those that fit are rendered. */
import type { JSX } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';

import { t } from '../../i18n.ts';
import { DAY_MS } from '../../time.ts';
import { retime } from './changes.tsx';
import { addDays, clock, formatDay, fullDay, isoDay } from './days.ts';
import { showEvent } from './details.tsx';
import { createEvent } from './editor.tsx';
import { type Entry, isMovable, labelOf } from './entries.ts';
import { goTo, type Place, spanOf, urlOfDay } from './place.ts';
import { HOUR_MS, localWall, OWN_ZONE } from './times.ts';

/* An entry within one week.  Days are counted from the first that the grid shows. */
interface Bar {
  entry: Entry;
  first: number;
  last: number;
}

type Days = [first: number, last: number];

const HEAD_PX = 24; // as in calendar.css
const LANE_PX = 20;
const HOLD_MS = 300; // before a finger drags

function barsOf(entries: Entry[], origin: Date): Bar[] {
  const zero = localWall(origin);
  const dayAt = (instant: number): number => Math.floor((localWall(new Date(instant)) - zero) / DAY_MS);
  const isLong = ({ entry, first, last }: Bar): number => Number(entry.isAllDay || last > first);

  return entries
    .map((entry) => ({ entry, first: dayAt(entry.start), last: dayAt(Math.max(entry.start, entry.end - 1)) }))
    .sort((a, b) => isLong(b) - isLong(a));
}

/* Puts each bar of a week into the first lane that has room for it. */
function lanesOf(bars: Bar[], [from, to]: Days): Bar[][] {
  const lanes: Bar[][] = [];

  for (const bar of bars.filter(({ first, last }) => first <= to && last >= from)) {
    const free = lanes.find((lane) => lane.every(({ first, last }) => first > bar.last || last < bar.first));

    if (free) free.push(bar);
    else lanes.push([bar]);
  }
  return lanes;
}

/* Dragging. --------------------------------------------------------------------------------------------------------- */

function dayUnder({ clientX, clientY }: PointerEvent): number | undefined {
  const cell = document.elementsFromPoint(clientX, clientY).find((one) => one instanceof HTMLElement && one.dataset.day);

  return cell && Number((cell as HTMLElement).dataset.day);
}

/* Calls `mark` with the days that a drop would cover, and `drop` if the pointer is released on another day. */
function drag(
  down: PointerEvent,
  cover: (from: number, to: number) => Days,
  mark: (days?: Days) => void,
  drop: (days: Days) => unknown,
): void {
  const from = dayUnder(down);
  const stop = new AbortController();
  let days: Days | undefined;

  function end(): void {
    stop.abort();
    mark();
  }

  function follow(event: PointerEvent): void {
    const to = dayUnder(event);

    days = from === undefined || to === undefined || to === from ? undefined : cover(from, to);
    mark(days);
    if (days && event.pointerType === 'touch' && event.timeStamp < down.timeStamp + HOLD_MS) end();
  }

  if (down.button !== 0) return;
  down.stopPropagation();
  addEventListener('pointermove', follow, stop);
  addEventListener('pointercancel', end, stop);
  addEventListener('keydown', end, stop);
  addEventListener(
    'pointerup',
    async () => {
      end();
      if (days) await drop(days);
    },
    stop,
  );
}

function dragBar(event: PointerEvent, { entry, first, last }: Bar, mark: (days?: Days) => void): void {
  const isResized = event.target instanceof Element && event.target.matches('.handle');
  const { occurrence } = entry;

  event.stopPropagation();
  if (!occurrence || !isMovable(entry)) return;
  drag(
    event,
    (from, to) => (isResized ? [first, Math.max(first, to)] : [first + to - from, last + to - from]),
    mark,
    ([start, end]) =>
      retime(occurrence, (when) => ({
        ...when,
        start: when.start + (start - first) * DAY_MS,
        end: when.end + (end - last) * DAY_MS,
      })),
  );
}

/* A phone shows too little of a day to put an event into it unseen. */
function chooseDay(day: Date): unknown {
  const start = localWall(day) + 9 * HOUR_MS;

  return innerWidth < 700
    ? goTo({ view: 'day', day })
    : createEvent({ isAllDay: false, start, end: start + HOUR_MS, zone: OWN_ZONE });
}

/* The grid. --------------------------------------------------------------------------------------------------------- */

interface WeekProps {
  bars: Bar[];
  days: Days;
  capacity: number; // lanes
  origin: Date;
  mark: (days?: Days) => void;
}

function Bars({ bars, days: [from, to], capacity, origin, mark }: WeekProps): JSX.Element[] {
  const lanes = lanesOf(bars, [from, to]);
  const limit = lanes.length > capacity ? capacity - 1 : capacity;
  const area = (lane: number, first: number, last: number): string =>
    `${lane + 2} / ${Math.max(first, from) - from + 1} / auto / ${Math.min(last, to) - from + 2}`;
  const shown = lanes.slice(0, limit).flatMap((lane, i) => lane.map((bar) => ({ bar, lane: i })));
  const hidden = lanes.slice(limit).flat();

  function renderBar({ bar, lane }: (typeof shown)[number]): JSX.Element {
    const { entry, first, last } = bar;

    return (
      <button
        key={`${first} ${lane}`}
        type="button"
        class={`bar ${entry.state}`}
        style={{ '--colour': entry.colour, gridArea: area(lane, first, last) }}
        title={entry.title}
        aria-label={labelOf(entry)}
        data-time={entry.isAllDay || first < from ? undefined : clock.format(entry.start)}
        onPointerDown={(event) => dragBar(event, bar, mark)}
        onClick={() => entry.occurrence && showEvent(entry.occurrence)}
      >
        <bdi>{entry.title}</bdi>
        {entry.isAllDay && last <= to && isMovable(entry) && <span class="handle" />}
      </button>
    );
  }

  return Array.from({ length: 7 }, (_, i) => from + i).flatMap((day) => {
    const n = hidden.filter(({ first, last }) => first <= day && day <= last).length;
    const more = (
      <a key={day} class="more" href={urlOfDay(addDays(origin, day), 'day')} style={{ gridArea: area(limit, day, day) }}>
        {t('{n} more', { n })}
      </a>
    );

    return [...shown.filter(({ bar }) => Math.max(bar.first, from) === day).map(renderBar), ...(n ? [more] : [])];
  });
}

export function Month({ place, entries }: { place: Place; entries: Entry[] }): JSX.Element {
  const [start, end] = spanOf(place);
  const origin = new Date(start);
  const weeks = Math.round((end - start) / DAY_MS / 7);
  const root = useRef<HTMLDivElement>(null);
  const [height, setHeight] = useState(0);
  const [marked, mark] = useState<Days>();
  const capacity = Math.max(1, Math.floor(((height - HEAD_PX) / weeks - HEAD_PX) / LANE_PX));
  const bars = barsOf(entries, origin);
  const createOn = ([first, last]: Days): unknown =>
    createEvent({
      isAllDay: true,
      start: localWall(addDays(origin, first)),
      end: localWall(addDays(origin, last + 1)),
      zone: '',
    });

  function renderDay(n: number): JSX.Element {
    const day = addDays(origin, n);
    const isMarked = marked && marked[0] <= n && n <= marked[1];
    const kinds = [
      'day',
      day.getMonth() !== place.day.getMonth() && 'other',
      isoDay(day) === isoDay(new Date()) && 'today',
      isMarked && 'marked',
    ];

    return (
      // biome-ignore lint/a11y: with a keyboard, "New event" does the same
      <div
        key={n}
        class={kinds.filter(Boolean).join(' ')}
        style={{ gridColumn: (n % 7) + 1 }}
        data-day={n}
        onPointerDown={(event) => drag(event, (from, to) => [Math.min(from, to), Math.max(from, to)], mark, createOn)}
        onClick={(event) => event.target === event.currentTarget && chooseDay(day)}
      >
        <a href={urlOfDay(day, 'day')} tabIndex={-1} title={fullDay.format(day)} draggable={false}>
          {day.getDate()}
        </a>
      </div>
    );
  }

  useLayoutEffect(() => {
    const observer = new ResizeObserver(() => setHeight(root.current?.clientHeight ?? 0));

    if (root.current) observer.observe(root.current);
    return () => observer.disconnect();
  }, []);
  return (
    <div ref={root} class="month">
      <div class="weekday-names" aria-hidden="true">
        {Array.from({ length: 7 }, (_, i) => (
          <span key={i}>{formatDay(addDays(origin, i), { weekday: 'short' })}</span>
        ))}
      </div>
      {Array.from({ length: weeks }, (_, week) => (
        <div key={week} class="week" style={{ '--lanes': capacity }}>
          {Array.from({ length: 7 }, (_, i) => renderDay(7 * week + i))}
          {height > 0 && <Bars bars={bars} days={[7 * week, 7 * week + 6]} capacity={capacity} origin={origin} mark={mark} />}
        </div>
      ))}
    </div>
  );
}
