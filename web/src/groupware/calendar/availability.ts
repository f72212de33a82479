/* When colleagues and rooms are busy (RFC 6638 5). */
import type { Calendar } from '../../mail/invitation/calendar.ts';
import type { Address } from '../../mail/types.ts';
import { DAY_MS } from '../../time.ts';
import { principal, withoutMailto } from '../collections.ts';
import { Component, escapeText, parse } from '../content.ts';
import { ask, documentOf, findAll, prop, send, textOf, xml } from '../dav.ts';
import { overlaps, type Span } from './occurrences.ts';
import { readWall, writeUtc, zoneOf } from './times.ts';

/* By address in lower case.  Whoever is missing has an unknown availability. */
export type BusyTimes = Map<string, Span[]>;

const ASKED_MAX = 100; // DAV_ATTENDEES_MAX
const CHECKED_DAYS = 1095; // of a series: as many as a room checks

/* Returns the instants of an event's coming dates; if none is known, those of its first. */
export function upcomingSpans({ schedule }: Calendar): Span[] {
  if (!schedule) return [];
  const { start, end, isAllDay, recurrence, spansIn } = schedule;
  const from = Math.max(Date.now(), recurrence?.upcoming[0] ?? 0);
  const spans = recurrence ? spansIn([from, from + CHECKED_DAYS * DAY_MS]) : [];
  const first: Span = [start, end];

  return (spans.length > 0 ? spans : [first]).map((span) => (isAllDay ? (span.map(zoneOf('')) as Span) : span));
}

export function rangeOf(spans: Span[]): Span {
  return [Math.min(...spans.map(([start]) => start)), Math.max(...spans.map(([, end]) => end))];
}

/* Returns the dates that are not free. */
export function takenOf(dates: Span[], busy: Span[]): Span[] {
  return dates.filter((date) => busy.some((other) => overlaps(other, date)));
}

function spansOf(reply: string): Span[] {
  return parse(reply)
    .children.flatMap((child) => child.all('FREEBUSY'))
    .flatMap(({ value }) => value.split(','))
    .map((period) => period.split('/').map(readWall) as Span);
}

/* The meeting with the UID `except` does not count, so that it is not in its own way. */
export async function loadBusyTimes(addresses: string[], [start, end]: Span, except = ''): Promise<BusyTimes> {
  const root = new Component('VCALENDAR').add('VERSION', '2.0').add('METHOD', 'REQUEST');
  const question = new Component('VFREEBUSY').add('UID', crypto.randomUUID()).add('DTSTAMP', writeUtc(Date.now()));

  if (addresses.length === 0) return new Map();
  question.add('DTSTART', writeUtc(start)).add('DTEND', writeUtc(end)).add('ORGANIZER', `mailto:${principal().addresses[0]}`);
  question.set('X-CALENDARSERVER-MASK-UID', escapeText(except));
  for (const address of addresses.slice(0, ASKED_MAX)) question.add('ATTENDEE', `mailto:${address}`);
  root.children.push(question);
  const answer = await documentOf(await send('POST', principal().outbox, String(root), { 'Content-Type': 'text/calendar' }));

  return new Map(
    findAll(answer, 'c:response')
      .filter((one) => textOf(one, 'c:request-status').startsWith('2.'))
      .map((one) => [withoutMailto(textOf(one, 'd:href')).toLowerCase(), spansOf(textOf(one, 'c:calendar-data'))]),
  );
}

export async function loadRooms(): Promise<Address[]> {
  const search = `<d:property-search>${prop('c:calendar-user-type')}<d:match>ROOM</d:match></d:property-search>`;
  const wanted = prop('d:displayname', 's:email-address-set');
  const found = await ask('REPORT', '/dav/principals/', xml('d:principal-property-search', search + wanted), 0);

  return found
    .map((room) => ({ name: textOf(room, 'd:displayname'), email: textOf(room, 's:email-address') }))
    .filter(({ email }) => email);
}
