/* The events of calendars in a range of time.  The node expands the series. */
import { t } from '../../i18n.ts';
import type { Span } from '../../mail/invitation/calendar.ts';
import { describeTime } from '../../mail/invitation/wording.ts';
import { onUserChange } from '../../node.ts';
import { DAY_MS } from '../../time.ts';
import type { Collection } from '../collections.ts';
import { type Component, parse } from '../content.ts';
import { ask, prop, xml } from '../dav.ts';
import { type Resource, resourceOf } from '../resources.ts';
import { instantsOf, localWall, readWhen, writeUtc } from './times.ts';

export type { Span }; // instants

export interface Occurrence {
  calendar: Collection;
  href: string;
  event: Component; // has a RECURRENCE-ID if it is one of a series
  start: number;
  end: number;
  isAllDay: boolean;
  isWritable: boolean;
}

const KEPT_MAX = 60; // results of one calendar and range

const kept = new Map<string, Promise<Resource[]>>();

onUserChange(() => kept.clear());

export function overlaps([start, end]: Span, [from, to]: Span): boolean {
  return start < to && (end > from || start >= from);
}

export function occurrenceOf(
  calendar: Collection,
  { href, isLocked }: Resource,
  event: Component,
  root: Component,
): Occurrence {
  const when = readWhen(event, root);
  const [start, end] = instantsOf(when, root);

  return { calendar, href, event, start, end, isAllDay: when.isAllDay, isWritable: calendar.isWritable && !isLocked };
}

/* The node calls a private event of somebody else "Busy". */
export function titleOf({ event, calendar }: Occurrence): string {
  const title = event.text('SUMMARY').trim();

  return title === 'Busy' && !calendar.isOwn ? t('Busy') : title || t('(no title)');
}

/* `filter`: the comp-filter for VEVENT. */
export async function queryEvents({ href, isOwn }: Collection, filter: string, data = 'c:calendar-data'): Promise<Resource[]> {
  const wanted = prop('d:getetag', data, ...(isOwn ? [] : ['d:current-user-privilege-set']));
  const query = `${wanted}<c:filter><c:comp-filter name="VCALENDAR">${filter}</c:comp-filter></c:filter>`;

  return (await ask('REPORT', href, xml('c:calendar-query', query))).map(resourceOf);
}

/* The node does not know in which zone the user's days begin, so the range is wider by a day. */
function fetchRange(calendar: Collection, [start, end]: Span): Promise<Resource[]> {
  const range = `start="${writeUtc(start - DAY_MS)}" end="${writeUtc(end + DAY_MS)}"`;
  const key = `${calendar.href} ${calendar.version} ${range}`;
  const loading =
    kept.get(key) ??
    queryEvents(
      calendar,
      `<c:comp-filter name="VEVENT"><c:time-range ${range}/></c:comp-filter>`,
      `<c:calendar-data><c:expand ${range}/></c:calendar-data>`,
    );

  kept.delete(key);
  kept.set(key, loading);
  loading.catch(() => kept.delete(key));
  for (const oldest of [...kept.keys()].slice(0, -KEPT_MAX)) kept.delete(oldest);
  return loading;
}

async function occurrencesIn(calendar: Collection, span: Span): Promise<Occurrence[]> {
  return (await fetchRange(calendar, span))
    .flatMap((resource) => {
      const root = parse(resource.text);

      return root.within('VEVENT').map((event) => occurrenceOf(calendar, resource, event, root));
    })
    .filter(({ start, end }) => overlaps([start, end], span));
}

export function inOrder(all: Occurrence[]): Occurrence[] {
  return all.sort((a, b) => a.start - b.start || Number(b.isAllDay) - Number(a.isAllDay) || b.end - a.end);
}

/* Asks the node only about calendars that have changed. */
export async function loadOccurrences(calendars: Collection[], span: Span): Promise<Occurrence[]> {
  return inOrder((await Promise.all(calendars.map((calendar) => occurrencesIn(calendar, span)))).flat());
}

/* "Tue, 5 January 2027, 10:00–11:00 CET" */
export function describeWhen({ start, end, isAllDay }: Occurrence): string {
  const time = (instant: number): number => (isAllDay ? localWall(new Date(instant)) : instant);

  return describeTime({ start: time(start), end: time(end), isAllDay });
}
