/* Reads the event of an iCalendar file (RFC 5545), and writes the reply to it (iTIP, RFC 5546 3.2.3). */
import ICAL from 'ical.js';

import { DAY_MS, utcTime } from '../../time.ts';
import type { Address } from '../types.ts';
import { decodeText } from '../viewers/charset.ts';
import { Expander, type Rule, wallTime } from './rules.ts';
import { browserZone, type Component, findZone, type Property, rawValues, UTC, type Zone } from './zones.ts';

export const ANSWERS = ['ACCEPTED', 'TENTATIVE', 'DECLINED'] as const;
export type Answer = (typeof ANSWERS)[number];

export interface Participant extends Address {
  uri: string; // as the organizer wrote it
  status: string; // PARTSTAT
}

/* Times are Unix milliseconds.  An all-day event has midnights of UTC. */
export interface Schedule {
  start: number;
  end: number; // exclusive
  wallStart: number; // in the zone of the event (rules.ts)
  isAllDay: boolean;
  unknownZone?: string; // the times are taken as local ones
  recurrence?: { rule?: Rule; until?: number; upcoming: number[] };
}

export interface Calendar {
  text: string; // of the whole file
  method: string;
  sequence: number;
  isCancelled: boolean;
  isInstance: boolean; // it concerns single dates of a series
  summary: string;
  location: string;
  description: string;
  comment: string;
  organizer?: Participant;
  attendees: Participant[];
  schedule?: Schedule; // a reply or a cancellation may have none
  otherEvents: number;
  events: Component[]; // the series or, without it, its instances
}

const UPCOMING = 3;
const DATES_MAX = 500; // of RDATE, of EXDATE, and of changed instances
const ZONES_MAX = 10;
const LINE_MAX = 20_000; // characters; the rest is dropped
const USED = new RegExp(
  '^(?:BEGIN|END|METHOD|UID|SEQUENCE|STATUS|SUMMARY|LOCATION|DESCRIPTION|COMMENT|ORGANIZER|ATTENDEE|DTSTART|DTEND|DURATION|' +
    'RECURRENCE-ID|RRULE|RDATE|EXDATE|TZID|TZOFFSETFROM|TZOFFSETTO|X-MICROSOFT-CDO-ALLDAYEVENT)[;:]',
  'i',
);

/* Syntax. ----------------------------------------------------------------------------------------------------------- */

/* Unfolds before decoding, because some programs fold within a character. */
function unfold(bytes: Uint8Array): Uint8Array {
  const isFold = (at: number): boolean => bytes[at] === 0x0a && (bytes[at + 1] === 0x20 || bytes[at + 1] === 0x09);

  if (bytes.includes(0)) return bytes; // UTF-16
  return bytes.filter((byte, at) => !(isFold(at) || isFold(at - 1) || (byte === 0x0d && isFold(at + 1))));
}

function isUsable(line: string): boolean {
  try {
    return USED.test(line) && (/^(?:BEGIN|END):/i.test(line) || Boolean(ICAL.parse.property(line, ICAL.design.icalendar)));
  } catch {
    return false;
  }
}

/* Skips the lines that are invalid or of no use here: ical.js would reject the whole file for one of them. */
function parse(text: string): Component {
  const lines = text
    .replace(/\r?\n[ \t]/g, '')
    .split(/[\r\n]+/)
    .map((line) => line.slice(0, LINE_MAX).trim())
    .filter(isUsable);
  const parsed = ICAL.parse(lines.join('\r\n'));
  const first = typeof parsed[0] === 'string' ? parsed : parsed[0];

  if (first?.[0] !== 'vcalendar') throw new SyntaxError('no VCALENDAR');
  return new ICAL.Component(first);
}

function textOf(component: Component, name: string): string {
  return String(rawValues(component.getFirstProperty(name))[0] ?? '').trim();
}

function parameterOf(property: Property, name: string): string {
  return String(property.getParameter(name) ?? '').trim();
}

/* Apple's servers name people by URLs of their own, with the address in EMAIL. */
function participantOf(property: Property): Participant {
  const uri = String(rawValues(property)[0]).trim();
  const address = /^mailto:|^[^:]*@/i.test(uri) ? uri.replace(/^mailto:/i, '') : parameterOf(property, 'email');
  const email = address.replace(/%(?:2B|40|27)/gi, decodeURIComponent);
  const name = parameterOf(property, 'cn');

  return {
    uri,
    email,
    name: name && name.toLowerCase() !== email.toLowerCase() ? name : null,
    status: parameterOf(property, 'partstat').toUpperCase(),
  };
}

/* Times. ------------------------------------------------------------------------------------------------------------ */

class Timing {
  private readonly expander = new Expander();
  private readonly zones = new Map<string, Zone | undefined>();
  private readonly local = browserZone();
  private readonly isAllDay: boolean;
  private readonly wallStart: number;
  private readonly zone: Zone;
  private unknownZone?: string;

  constructor(
    private readonly event: Component,
    private readonly start: Property,
  ) {
    const [value] = rawValues(start);

    // Outlook writes an all-day event from midnight to midnight in the organizer's zone.
    this.wallStart = wallTime(value);
    this.isAllDay =
      !/T\d/.test(String(value)) || (textOf(event, 'x-microsoft-cdo-alldayevent') === 'TRUE' && this.wallStart % DAY_MS === 0);
    this.zone = this.zoneOf(start, value, this.local);
  }

  private zoneOf(property: Property, value: unknown, floating: Zone): Zone {
    const tzid = parameterOf(property, 'tzid');

    if (this.isAllDay || String(value).endsWith('Z')) return UTC;
    if (!tzid) return floating;
    if (!this.zones.has(tzid) && this.zones.size < ZONES_MAX)
      this.zones.set(tzid, findZone(tzid, this.event.parent ?? this.event, this.expander));
    if (!this.zones.get(tzid)) this.unknownZone ??= tzid;
    return this.zones.get(tzid) ?? this.local;
  }

  private instants(properties: Property[]): number[] {
    return properties
      .flatMap((property) => rawValues(property).map((value) => ({ property, value, wall: wallTime(value) })))
      .filter(({ wall }) => Number.isFinite(wall))
      .slice(0, DATES_MAX)
      .map(({ property, value, wall }) => this.zoneOf(property, value, this.zone)(wall));
  }

  /* The days of a duration are calendar days, and its hours exact ones (RFC 5545 3.3.6). */
  private end(): number {
    const [end] = this.instants(this.event.getAllProperties('dtend'));
    const text = textOf(this.event, 'duration') || (this.isAllDay ? 'P1D' : 'PT0S');

    if (end !== undefined) return end;
    const { weeks, days, hours, minutes, seconds } = ICAL.Duration.fromString(text);

    return this.zone(this.wallStart + (7 * weeks + days) * DAY_MS) + ((hours * 60 + minutes) * 60 + seconds) * 1000;
  }

  private until({ until }: Rule): number | undefined {
    const value = until?.toString();

    if (!value) return undefined;
    if (value.endsWith('Z') && !this.isAllDay) return wallTime(value);
    if (value.endsWith(':00Z')) return Math.round(wallTime(value) / DAY_MS) * DAY_MS; // Exchange: the organizer's midnight
    return this.zone(wallTime(value) + (until?.isDate ? DAY_MS - 1 : 0));
  }

  /* Returns the next starts after `now`; none if they cannot be computed. */
  private upcoming(rule: Rule | undefined, instances: Component[], now: number): number[] {
    const of = (events: Component[], name: string): number[] => this.instants(events.flatMap((e) => e.getAllProperties(name)));

    try {
      const excluded = new Set([...of([this.event], 'exdate'), ...of(instances, 'recurrence-id')]);
      const isWanted = (start: number): boolean => start >= now && !excluded.has(start);
      const until = (rule && this.until(rule)) ?? Infinity;
      const held = instances.filter((instance) => textOf(instance, 'status').toUpperCase() !== 'CANCELLED');
      const starts: number[] = [];

      for (const wall of rule ? this.expander.expand(rule, this.wallStart) : [this.wallStart]) {
        if (starts.length === UPCOMING || wall > until + DAY_MS) break;
        if (wall < now - DAY_MS) continue; // spares the conversion
        const start = this.zone(wall);
        if (start <= until && isWanted(start)) starts.push(start);
      }
      const added = [...of([this.event], 'rdate').filter(isWanted), ...of(held, 'dtstart').filter((start) => start >= now)];

      return [...new Set([...starts, ...added])].sort((a, b) => a - b).slice(0, UPCOMING);
    } catch {
      return [];
    }
  }

  schedule(instances: Component[], now: number): Schedule {
    const { wallStart, isAllDay } = this;
    const start = this.zone(wallStart);
    const end = Math.max(this.end(), start + (isAllDay ? DAY_MS : 0));
    const value = this.event.getFirstPropertyValue('rrule');
    const rule = value instanceof ICAL.Recur && value.freq ? value : undefined;
    const recurrence =
      rule || this.event.hasProperty('rdate')
        ? { rule, until: rule && this.until(rule), upcoming: this.upcoming(rule, instances, now) }
        : undefined;

    if ([start, end, recurrence?.until ?? 0].some((time) => Number.isNaN(new Date(time).getTime())))
      throw new RangeError(`invalid time in ${this.start.toICALString()}`);
    return { start, end, wallStart, isAllDay, unknownZone: this.unknownZone, recurrence };
  }
}

/* The event. -------------------------------------------------------------------------------------------------------- */

/* Returns the first event of a file; undefined: it has none.  Throws if the file is invalid. */
export function readCalendar(bytes: Uint8Array, charset: string | undefined, now: number): Calendar | undefined {
  const text = decodeText(unfold(bytes), charset);
  const root = parse(text);
  const all = root.getAllSubcomponents('vevent');
  const uid = all[0] && textOf(all[0], 'uid');
  const related = all.filter((other, i) => i === 0 || (uid && textOf(other, 'uid') === uid));
  const instances = related.filter((other) => other.hasProperty('recurrence-id'));
  const series = related.find((other) => !other.hasProperty('recurrence-id'));
  const event = series ?? instances[0];

  if (!event) return undefined;
  const method = textOf(root, 'method').toUpperCase();
  const start = event.getFirstProperty('dtstart') ?? event.getFirstProperty('recurrence-id');

  return {
    text,
    method,
    sequence: Number(textOf(event, 'sequence')) || 0,
    isCancelled: method === 'CANCEL' || textOf(event, 'status').toUpperCase() === 'CANCELLED',
    isInstance: !series,
    summary: textOf(event, 'summary'),
    location: textOf(event, 'location'),
    description: textOf(event, 'description'),
    comment: textOf(event, 'comment'),
    organizer: event.getAllProperties('organizer').map(participantOf)[0],
    attendees: event.getAllProperties('attendee').map(participantOf),
    schedule: start ? new Timing(event, start).schedule(series ? instances : [], now) : undefined,
    otherEvents: all.length - (series ? related.length : 1),
    events: series ? [series] : instances,
  };
}

/* The reply. -------------------------------------------------------------------------------------------------------- */

const ECHOED = ['uid', 'recurrence-id', 'organizer', 'summary', 'dtstart', 'dtend', 'duration'];

ICAL.foldLength = 74; // it does not count the space that begins a continuation line

/* Returns a REPLY with one ATTENDEE, whose `uri` must be the one that was invited. */
export function writeReply(
  { events }: Calendar,
  { uri, name }: Pick<Participant, 'uri' | 'name'>,
  answer: Answer,
  now: Date,
): string {
  const zones = events[0]?.parent?.getAllSubcomponents('vtimezone') ?? [];
  const replies = events.map((event) => [
    'vevent',
    [
      ...ECHOED.flatMap((echoed) => event.getAllProperties(echoed).slice(0, 1)).map((property) => property.toJSON()),
      ['sequence', {}, 'integer', Number(textOf(event, 'sequence')) || 0],
      ['dtstamp', {}, 'date-time', utcTime(now)],
      ['attendee', { partstat: answer, ...(name && { cn: name }) }, 'cal-address', uri],
    ],
    [],
  ]);
  const head = [
    ['prodid', {}, 'text', '-//Posthorn//Webmail//EN'],
    ['version', {}, 'text', '2.0'],
    ['method', {}, 'text', 'REPLY'],
  ];

  return ICAL.stringify(['vcalendar', head, [...zones.map((zone) => zone.toJSON()), ...replies]]);
}
