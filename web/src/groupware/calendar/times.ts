/* The times of events.  As in rules.ts, a *wall time* is what a clock shows, in milliseconds as if it were UTC.  An *instant* is
 * Unix milliseconds.  A day, like a floating time, is in the browser's zone. */
import ICAL from 'ical.js';

import { Expander } from '../../mail/invitation/rules.ts';
import { browserZone, findZone, UTC, type Zone } from '../../mail/invitation/zones.ts';
import { DAY_MS } from '../../time.ts';
import { type Component, type Line, paramOf, withParams } from '../content.ts';

export interface When {
  isAllDay: boolean;
  start: number; // wall times
  end: number; // exclusive
  zone: string; // a TZID; "UTC"; or empty: floating
}

export const MINUTE_MS = 60_000;
export const HOUR_MS = 3_600_000;
export const OWN_ZONE = Intl.DateTimeFormat().resolvedOptions().timeZone;

const local = browserZone();
const zones = new Map<string, Zone>();

function lookUpZone(tzid: string, definition = ''): Zone | undefined {
  try {
    const root = ICAL.Component.fromString(`BEGIN:VCALENDAR\r\n${definition}END:VCALENDAR`);

    return findZone(tzid, root, new Expander());
  } catch {
    return definition ? lookUpZone(tzid) : undefined;
  }
}

/* `root` is the VCALENDAR, which may define it.  An unknown zone is taken for the browser's. */
export function zoneOf(tzid: string, root?: Component): Zone {
  if (!tzid || tzid === 'UTC') return tzid ? UTC : local;
  const definition = root?.within('VTIMEZONE').find((zone) => zone.text('TZID').trim() === tzid);
  const key = `${tzid}\n${definition ?? ''}`;
  const zone = zones.get(key) ?? lookUpZone(tzid, definition?.toString()) ?? local;

  zones.set(key, zone);
  return zone;
}

/* The inverse of a zone. */
export function wallIn(zone: Zone, instant: number): number {
  const guess = 2 * instant - zone(instant);

  return guess + instant - zone(guess);
}

export const timeOfDay = (wall: number): number => ((wall % DAY_MS) + DAY_MS) % DAY_MS;
export const startOfDay = (wall: number): number => wall - timeOfDay(wall);
export const lengthOf = ({ start, end }: When): number => end - start;
export const startingAt = (when: When, start: number, length = lengthOf(when)): When => ({
  ...when,
  start,
  end: start + length,
});

export function isSameWhen(a: When, b: When): boolean {
  return a.start === b.start && a.end === b.end && a.zone === b.zone && a.isAllDay === b.isAllDay;
}

/* Returns the same time in the zone of `like`.  Whole days have no zone. */
export function inZoneOf(like: When, when: When, root: Component): When {
  if (when.isAllDay || like.isAllDay || when.zone === like.zone) return when;
  const [start = 0, end = 0] = instantsOf(when, root).map((instant) => wallIn(zoneOf(like.zone, root), instant));

  return { ...like, start, end };
}

export const localWall = (date: Date): number => date.getTime() - date.getTimezoneOffset() * MINUTE_MS;

export function instantsOf({ start, end, zone, isAllDay }: When, root?: Component): [start: number, end: number] {
  const convert = zoneOf(isAllDay ? '' : zone, root);

  return [convert(start), convert(end)];
}

/* Values. ----------------------------------------------------------------------------------------------------------- */

/* "20270104T090000Z" or "20270104"; NaN if it is neither. */
export function readWall(value: string): number {
  const [, year, month, day, hour = 0, minute = 0, second = 0] =
    value.match(/(\d{4})(\d\d)(\d\d)(?:T(\d\d)(\d\d)(\d\d))?/) ?? [];

  return Date.UTC(Number(year), Number(month) - 1, Number(day), Number(hour), Number(minute), Number(second));
}

export function writeWall(wall: number, { isAllDay, zone }: Pick<When, 'isAllDay' | 'zone'>): string {
  const text = new Date(wall).toISOString().replace(/[-:]|\..*/g, '');

  return isAllDay ? text.slice(0, 8) : `${text}${zone === 'UTC' ? 'Z' : ''}`;
}

export const writeUtc = (instant: number): string => writeWall(instant, { isAllDay: false, zone: 'UTC' });

/* Adds a line with a time of the same type as `when`. */
export function addTime(to: Component, name: string, wall: number, when: When): void {
  const params = { VALUE: when.isAllDay ? 'DATE' : '', TZID: when.isAllDay || when.zone === 'UTC' ? '' : when.zone };

  to.add(name, writeWall(wall, when), withParams('', params));
}

const zoneNameOf = (line: Line, value: string): string => (/Z\s*$/.test(value) ? 'UTC' : paramOf(line, 'TZID'));

/* Returns the values of a line as wall times in the zone of `like`.  Of a period, that is its start. */
export function wallsOf(line: Line | undefined, like: When, root: Component): number[] {
  return (line?.value.split(',') ?? []).map((value) => {
    const wall = readWall(value);
    const zone = (line && zoneNameOf(line, value.replace(/\/.*/, ''))) || like.zone;

    if (like.isAllDay) return zone === 'UTC' ? Math.round(wall / DAY_MS) * DAY_MS : wall - (wall % DAY_MS);
    if (!value.includes('T')) return wall + (like.start % DAY_MS);
    return zone === like.zone || Number.isNaN(wall) ? wall : wallIn(zoneOf(like.zone, root), zoneOf(zone, root)(wall));
  });
}

/* "-PT15M" in milliseconds; NaN if it is no duration. */
export function durationOf(text: string): number {
  try {
    return ICAL.Duration.fromString(text.trim()).toSeconds() * 1000;
  } catch {
    return Number.NaN;
  }
}

/* Events. ----------------------------------------------------------------------------------------------------------- */

export function readWhen(event: Component, root: Component): When {
  const line = event.first('DTSTART') ?? event.first('RECURRENCE-ID');
  const isAllDay = !line?.value.includes('T');
  const start = readWall(line?.value ?? '') || 0;
  const when = { isAllDay, start, end: start, zone: line && !isAllDay ? zoneNameOf(line, line.value) : '' };
  const [end = start + durationOf(event.text('DURATION'))] = wallsOf(event.first('DTEND'), when, root);

  return { ...when, end: Math.max(end || start, isAllDay ? start + DAY_MS : start) };
}

export function writeWhen(event: Component, when: When): void {
  event.remove('DTSTART', 'DTEND', 'DURATION', 'X-MICROSOFT-CDO-ALLDAYEVENT');
  addTime(event, 'DTSTART', when.start, when);
  if (when.end > when.start) addTime(event, 'DTEND', when.end, when);
}
