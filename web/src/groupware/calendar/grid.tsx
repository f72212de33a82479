/* The grid of a day or a week, by EventCalendar. */
import { type Calendar, createCalendar, destroyCalendar, Interaction, ResourceTimeGrid, TimeGrid } from '@event-calendar/core';
import type { JSX } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';

import { locale, t } from '../../i18n.ts';
import { showError } from '../../notices.tsx';
import { DAY_MS } from '../../time.ts';
import { principal } from '../collections.ts';
import { retime } from './changes.tsx';
import { clock, FIRST_DAY, formatDay, fullDay, isoDay } from './days.ts';
import { showEvent } from './details.tsx';
import { createEvent } from './editor.tsx';
import { type Entry, isMovable, labelOf } from './entries.ts';
import { type Place, urlOfDay } from './place.ts';
import { HOUR_MS, localWall, OWN_ZONE, type When, wallIn, zoneOf } from './times.ts';

const OWN_COLUMN = 'own';
const TABLE_ROLES = ['table', 'rowgroup', 'row', 'columnheader', 'cell'].map((role) => `[role="${role}"]`).join();

const entryOf = (event: Calendar.Event): Entry | undefined => event.extendedProps.entry as Entry | undefined;

function element<K extends keyof HTMLElementTagNameMap>(
  tag: K,
  properties: object,
  ...content: (Node | string)[]
): HTMLElement {
  const made = Object.assign(document.createElement(tag), properties);

  made.append(...content);
  return made;
}

/* Content. ---------------------------------------------------------------------------------------------------------- */

/* A button, because the library's <article role="button"> is not allowed by ARIA. */
function eventContent({ event, timeText }: Calendar.EventContentInfo): Calendar.Content {
  const entry = entryOf(event);
  const time = element('time', {});

  time.dataset.text = event.allDay ? '' : timeText; // the button's label has it in full
  if (!entry) return { domNodes: [time] };
  const title = element('bdi', {}, entry.title);
  const button = element('button', { type: 'button', ariaLabel: labelOf(entry), title: entry.title }, title, time);

  button.addEventListener('keydown', (key) => ['Enter', ' '].includes(key.key) && key.stopPropagation()); // it becomes a click
  return { domNodes: [button] };
}

function dayLink(day: Date): Calendar.Content {
  const text = `${formatDay(day, { weekday: 'short' })} ${day.getDate()}`;
  const link = element('a', { href: urlOfDay(day, 'day'), tabIndex: -1, title: fullDay.format(day) }, text);

  return { domNodes: [link] };
}

/* The library calls the grid a table, but gives it no rows.  Without those roles, it is a list of buttons that name their times. */
function repairRoles(root: HTMLElement): void {
  for (const part of root.querySelectorAll(`${TABLE_ROLES}, article[role], :is(time, span)[aria-label]`))
    for (const name of ['role', 'tabindex', 'aria-label', 'aria-colindex', 'aria-colspan']) part.removeAttribute(name);
  for (const part of root.querySelectorAll('.ec-main:not([tabindex])')) part.setAttribute('tabindex', '0'); // keys scroll it
}

/* The library replaces all events when one changes, which would take the focus away. */
function keepFocus(root: HTMLElement): () => void {
  let focused: HTMLElement | undefined;

  root.addEventListener('focusin', ({ target }) => {
    focused = target as HTMLElement;
  });
  return () => {
    if (!focused || focused.isConnected || document.activeElement !== document.body) return;
    const { ariaLabel } = focused;
    const same = [...root.querySelectorAll('button')].find((button) => button.ariaLabel === ariaLabel);

    (same ?? root.querySelector<HTMLElement>('.ec-main'))?.focus({ preventScroll: true });
  };
}

/* Changes. ---------------------------------------------------------------------------------------------------------- */

function whenOf({ start, end, allDay }: Pick<Calendar.Event, 'start' | 'end' | 'allDay'>): When {
  return { isAllDay: allDay, start: localWall(start), end: localWall(end), zone: allDay ? '' : OWN_ZONE };
}

function create(when: When, column?: Calendar.Resource): Promise<void> {
  return createEvent(when, column && column.id !== OWN_COLUMN ? [{ name: null, email: column.id }] : []);
}

function createAt({ date, allDay, resource }: Calendar.DateClickInfo): Promise<void> {
  const when = whenOf({ start: date, end: date, allDay });

  return create({ ...when, end: when.start + (allDay ? DAY_MS : HOUR_MS) }, resource);
}

/* An event keeps its zone. */
async function onDragged({ event, revert }: Calendar.EventDropInfo | Calendar.EventResizeInfo): Promise<void> {
  const occurrence = entryOf(event)?.occurrence;
  const moving =
    occurrence &&
    retime(occurrence, (when, root) => {
      const [start = 0, end = 0] = [event.start, event.end].map((time) => wallIn(zoneOf(when.zone, root), time.getTime()));

      return event.allDay || when.isAllDay ? whenOf(event) : { ...when, start, end };
    });

  if (!(await moving?.catch(showError))) revert();
}

function onClick({ event }: Calendar.EventClickInfo): void {
  const occurrence = entryOf(event)?.occurrence;

  if (occurrence) showEvent(occurrence);
}

/* The grid. --------------------------------------------------------------------------------------------------------- */

function columnOf({ occurrence, owner }: Entry): string {
  return occurrence?.calendar.isOwn ? OWN_COLUMN : owner;
}

function eventOf(entry: Entry): Calendar.EventInput {
  const { start, end, isAllDay, colour, state } = entry;

  return {
    start: new Date(start),
    end: new Date(end),
    allDay: isAllDay,
    resourceId: columnOf(entry),
    editable: isMovable(entry),
    classNames: [state || 'firm', ...(end - start < HOUR_MS ? ['short'] : [])],
    styles: [`--colour:${colour}`],
    extendedProps: { entry },
  };
}

function fixedOptions(grid: () => Calendar | undefined): Calendar.Options {
  return {
    locale,
    firstDay: FIRST_DAY as Calendar.dayOfWeek,
    height: '100%',
    headerToolbar: { start: '', center: '', end: '' },
    allDayContent: t('All day'),
    nowIndicator: true,
    scrollTime: '07:30',
    slotHeight: 28,
    snapDuration: '00:15',
    slotEventOverlap: false,
    slotLabelFormat: { timeStyle: 'short' },
    eventTimeFormat: { hour: clock.resolvedOptions().hour12 ? 'numeric' : '2-digit', minute: '2-digit' },
    longPressDelay: 400,
    editable: true,
    selectable: true,
    views: { timeGridWeek: { dayHeaderFormat: dayLink } },
    eventContent,
    eventClick: onClick,
    eventDrop: onDragged,
    eventResize: onDragged,
    dragConstraint: ({ newResource }) => !newResource,
    dateClick: createAt,
    select: (range) => create(whenOf(range), range.resource).finally(() => grid()?.unselect()),
  };
}

interface GridProps {
  place: Place;
  entries: Entry[];
  others: Map<string, string>; // the names of those who get a column in a day, by address
}

export function Grid({ place: { view, day }, entries, others }: GridProps): JSX.Element {
  const root = useRef<HTMLDivElement>(null);
  const grid = useRef<Calendar>(undefined);
  const type = view === 'week' ? 'timeGridWeek' : others.size > 0 ? 'resourceTimeGridDay' : 'timeGridDay';

  useLayoutEffect(() => {
    const target = root.current as HTMLDivElement;
    const refocus = keepFocus(target);
    const observer = new MutationObserver(() => {
      repairRoles(target);
      refocus();
    });
    const options = { ...fixedOptions(() => grid.current), view: type, date: day };
    const created = createCalendar(target, [TimeGrid, ResourceTimeGrid, Interaction], options);

    grid.current = created;
    repairRoles(target);
    observer.observe(target, { childList: true, subtree: true });
    return () => {
      observer.disconnect();
      destroyCalendar(created);
    };
  }, [type]);
  useLayoutEffect(() => void grid.current?.setOption('date', day), [isoDay(day), type]);
  useLayoutEffect(() => void grid.current?.setOption('events', entries.map(eventOf)), [entries, type]);
  useLayoutEffect(() => {
    const columns = [[OWN_COLUMN, principal().name], ...others].map(([id = '', title]) => ({ id, title }));

    grid.current?.setOption('resources', columns);
  }, [JSON.stringify([...others]), type]);
  return <div ref={root} class="grid" />;
}
