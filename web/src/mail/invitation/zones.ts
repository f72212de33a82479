/* Finds the time zone that a TZID means.
 *
 * An IANA name is looked up in the browser, whose rules are complete and current.  Other names are defined by a VTIMEZONE of the
 * calendar.  Without one, the name may still be that of a Windows zone, or contain a city. */
import ICAL from 'ical.js';
import { WINDOWS_TO_IANA_MAP } from 'windows-iana';

import { DAY_MS } from '../../time.ts';
import { type Expander, wallTime } from './rules.ts';

export type Component = InstanceType<typeof ICAL.Component>;
export type Property = InstanceType<typeof ICAL.Property>;

/* Converts a wall time (rules.ts) into Unix milliseconds. */
export type Zone = (wall: number) => number;

interface Transition {
  wall: number; // before the change
  from: number; // offsets in ms
  to: number;
}

export const UTC: Zone = (wall) => wall;

/* Returns the values of a property as in jCal (RFC 7265).  ical.js would attach zones to them, and expand those without a limit. */
export function rawValues(property: Property | null): unknown[] {
  return property?.toJSON().slice(3) ?? [];
}

function offsetMs(text: string): number {
  const [, sign, hours = 0, minutes = 0] = text.match(/([+-])(\d\d):?(\d\d)/) ?? [];

  return (sign === '-' ? -1 : 1) * (Number(hours) * 60 + Number(minutes)) * 60_000;
}

/* Without a name: the user's zone.  A time that is skipped or repeated has the offset from before the change (RFC 5545 3.3.5). */
export function browserZone(timeZone?: string): Zone {
  const format = new Intl.DateTimeFormat('en', { timeZone, timeZoneName: 'longOffset' });
  const offsetAt = (instant: number): number => offsetMs(format.format(instant));

  return (wall) => {
    const [before, after] = [offsetAt(wall - DAY_MS), offsetAt(wall + DAY_MS)];

    return wall - (offsetAt(wall - before) !== before && offsetAt(wall - after) === after ? after : before);
  };
}

function knownZone(name: string | undefined): Zone | undefined {
  try {
    return name ? browserZone(name) : undefined;
  } catch {
    return undefined;
  }
}

/* Returns the onsets of a STANDARD or DAYLIGHT component: its dates, and the last ones of its rule up to `year`. */
function transitionsOf(observance: Component, year: number, expander: Expander): Transition[] {
  const first = (name: string): unknown => rawValues(observance.getFirstProperty(name))[0];
  const [from, to] = [offsetMs(String(first('tzoffsetfrom'))), offsetMs(String(first('tzoffsetto')))];
  const start = new Date(wallTime(first('dtstart')));
  const walls = [start.getTime(), ...observance.getAllProperties('rdate').flatMap(rawValues).map(wallTime)];
  const rule = observance.getFirstPropertyValue('rrule');

  if (rule instanceof ICAL.Recur && start.getUTCFullYear() <= year) {
    const end = Math.min(Date.UTC(year + 1, 0), rule.until ? wallTime(rule.until.toString()) + Math.max(from, 0) : Infinity);

    if (!rule.count) start.setUTCFullYear(Math.max(start.getUTCFullYear(), new Date(end).getUTCFullYear() - 3));
    for (const wall of expander.expand(rule, start.getTime())) {
      if (wall > end) break;
      walls.push(wall);
    }
  }
  return walls.filter(Number.isFinite).map((wall) => ({ wall, from, to }));
}

function definedZone(definition: Component, expander: Expander): Zone {
  const years = new Map<number, Transition[]>();

  return (wall) => {
    const year = new Date(wall).getUTCFullYear();
    const transitions =
      years.get(year) ??
      definition
        .getAllSubcomponents()
        .flatMap((observance) => transitionsOf(observance, year, expander))
        .sort((a, b) => a.wall - b.wall);
    const last = transitions.findLast((change) => change.wall + Math.max(change.to - change.from, 0) <= wall);

    years.set(year, transitions);
    return wall - (last?.to ?? transitions[0]?.from ?? 0);
  };
}

/* "W. Europe Standard Time", "/mozilla.org/20050126_1/Europe/Berlin", "(UTC+01:00) Amsterdam, Berlin, Bern",
 * "(UTC-05:00) Eastern Time (US & Canada)" */
function guessName(tzid: string): string | undefined {
  const words = tzid.toLowerCase().split(/\s*[,/)]\s*/);
  const names = [tzid, tzid.replace(/^\(.*?\) (\w+) Time\b.*/, '$1 Standard Time')].map((name) => name.toLowerCase());
  const windows = WINDOWS_TO_IANA_MAP.find(
    (zone) => zone.territory === '001' && names.includes(zone.windowsName.toLowerCase()),
  );
  const cityOf = (name: string): string => name.replace(/.*\//, '').toLowerCase();

  return (
    windows?.iana[0] ??
    Intl.supportedValuesOf('timeZone').find((name) => words.some((word) => word.replaceAll(' ', '_') === cityOf(name)))
  );
}

/* undefined: the zone is unknown. */
export function findZone(tzid: string, calendar: Component, expander: Expander): Zone | undefined {
  const definition = calendar
    .getAllSubcomponents('vtimezone')
    .find((zone) => zone.getAllSubcomponents().length && String(zone.getFirstPropertyValue('tzid')).trim() === tzid);

  return (
    (tzid.includes('/') ? knownZone(tzid) : undefined) ??
    (definition && definedZone(definition, expander)) ??
    knownZone(guessName(tzid)) ??
    knownZone(tzid)
  );
}
