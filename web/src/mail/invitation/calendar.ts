/* Reads the events of an iCalendar file (RFC 5545), and writes the reply to one (iTIP, RFC 5546 3.2.3). */
import ICAL from 'ical.js';

import { DAY_MS, utcTime } from '../../time.ts';
import { decodeText } from '../viewers/charset.ts';
import { type Participant, participantOf } from './participant.ts';
import { Expander, type Rule, wallTime } from './rules.ts';
import { browserZone, type Component, findZone, type Property, rawValues, UTC, type Zone } from './zones.ts';

export const ANSWERS = ['ACCEPTED', 'TENTATIVE', 'DECLINED'] as const;
export type Answer = (typeof ANSWERS)[number];

export type Span = [start: number, end: number];

/* Times are Unix milliseconds.  An all-day event has midnights of UTC. */
export interface Schedule {
  start: number;
  end: number; // exclusive
  wallStart: number; // in the zone of the event (rules.ts)
  isAllDay: boolean;
  unknownZone?: string; // the times are taken as local ones
  recurrence?: { rule?: Rule; until?: number; upcoming: number[] };
  spansIn: (range: Span) => Span[]; // the occurrences that begin there; none if they cannot be computed
}

/* One event: all VEVENTs of a UID. */
export interface Calendar {
  text: string; // of the whole VCALENDAR
  positions: number[]; // among its VEVENTs
  uid: string;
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
  events: Component[]; // the series or, without it, its instances
}

const UPCOMING = 3;
const SPANS_MAX = 2000;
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

function participantsOf(event: Component, name: string): Participant[] {
  return event
    .getAllProperties(name)
    .map((property) => participantOf(String(rawValues(property)[0]), (key) => parameterOf(property, key.toLowerCase())));
}

/* Times. ------------------------------------------------------------------------------------------------------------ */

/* What an instance with a RECURRENCE-ID does to its date. */
interface Change {
  id: number;
  span?: Span; // undefined: it is cancelled
  isRange: boolean; // it also changes the later dates
}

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

  private changeOf(instance: Component, length: number): Change | [] {
    const first = (name: string): number | undefined => this.instants(instance.getAllProperties(name))[0];
    const [property, id, duration] = [
      instance.getFirstProperty('recurrence-id'),
      first('recurrence-id'),
      textOf(instance, 'duration'),
    ];

    if (!property || id === undefined) return [];
    const start = first('dtstart') ?? id;
    const end = first('dtend') ?? start + (duration ? ICAL.Duration.fromString(duration).toSeconds() * 1000 : length);

    return {
      id,
      span: textOf(instance, 'status').toUpperCase() === 'CANCELLED' ? undefined : [start, end],
      isRange: parameterOf(property, 'range').toUpperCase() === 'THISANDFUTURE',
    };
  }

  /* Yields the starts that the rule has, in order.  It leaves out most of those before `from`, which spares their conversion. */
  private *starts(rule: Rule | undefined, from: number): Generator<number> {
    const until = (rule && this.until(rule)) ?? Infinity;

    for (const wall of rule ? new Expander().expand(rule, this.wallStart) : [this.wallStart]) {
      if (wall > until + DAY_MS) return;
      if (wall >= from - DAY_MS && this.zone(wall) <= until) yield this.zone(wall);
    }
  }

  /* Returns the first `count` occurrences that begin in a range; none if they cannot be computed.  As at the node, an instance
   * counts only if the series has its date, and has not excluded it. */
  private spans(rule: Rule | undefined, instances: Component[], [from, to]: Span, count: number): Span[] {
    try {
      const length = Math.max(this.end() - this.zone(this.wallStart), this.isAllDay ? DAY_MS : 0);
      const changes = instances.slice(0, DATES_MAX).flatMap((instance) => this.changeOf(instance, length));
      const shifts = changes.map(({ id, span }) => (span?.[0] ?? id) - id);
      const [earlier, later] = [-Math.min(0, ...shifts), Math.max(0, ...shifts)];
      const excluded = new Set(this.instants(this.event.getAllProperties('exdate')));
      const found = new Map<number, Span>(); // by id
      let last = to;

      const add = (id: number): void => {
        const change = changes.find((one) => one.id === id) ?? changes.findLast((one) => one.isRange && one.id < id);
        const span = change ? change.span?.map((time) => time + id - change.id) : [id, id + length];
        const [start = Number.NaN, end = start] = span ?? [];

        if (!excluded.has(id) && start >= from && start < to) found.set(id, [start, end]);
      };

      changes.sort((a, b) => a.id - b.id);
      for (const id of this.starts(rule, from - later)) {
        if (id - earlier > last) break;
        add(id);
        if (found.size === count) last = Math.max(...[...found.values()].map(([start]) => start));
      }
      this.instants(this.event.getAllProperties('rdate')).forEach(add);
      return [...found.values()].sort(([a], [b]) => a - b).slice(0, count);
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
    const upcoming = (): number[] => this.spans(rule, instances, [now, Infinity], UPCOMING).map(([time]) => time);
    const recurrence =
      rule || this.event.hasProperty('rdate') ? { rule, until: rule && this.until(rule), upcoming: upcoming() } : undefined;
    const spansIn = (range: Span): Span[] => this.spans(rule, instances, range, SPANS_MAX);

    if ([start, end, recurrence?.until ?? 0].some((time) => Number.isNaN(new Date(time).getTime())))
      throw new RangeError(`invalid time in ${this.start.toICALString()}`);
    return { start, end, wallStart, isAllDay, unknownZone: this.unknownZone, recurrence, spansIn };
  }
}

/* The events. ------------------------------------------------------------------------------------------------------- */

function readEvent(text: string, root: Component, related: [Component, number][], now: number): Calendar {
  const all = related.map(([one]) => one);
  const instances = all.filter((other) => other.hasProperty('recurrence-id'));
  const series = all.find((other) => !other.hasProperty('recurrence-id'));
  const event = series ?? instances[0] ?? root;
  const method = textOf(root, 'method').toUpperCase();
  const start = event.getFirstProperty('dtstart') ?? event.getFirstProperty('recurrence-id');

  return {
    text,
    positions: related.map(([, position]) => position),
    uid: textOf(event, 'uid'),
    method,
    sequence: Number(textOf(event, 'sequence')) || 0,
    isCancelled: method === 'CANCEL' || textOf(event, 'status').toUpperCase() === 'CANCELLED',
    isInstance: !series,
    summary: textOf(event, 'summary'),
    location: textOf(event, 'location'),
    description: textOf(event, 'description'),
    comment: textOf(event, 'comment'),
    organizer: participantsOf(event, 'organizer')[0],
    attendees: participantsOf(event, 'attendee'),
    schedule: start ? new Timing(event, start).schedule(series ? instances : [], now) : undefined,
    events: series ? [series] : instances,
  };
}

/* Yields the events of a text, which may have several VCALENDARs.  Throws if it is invalid. */
export function* readEvents(whole: string, now: number): Generator<Calendar> {
  const [preamble = '', ...files] = whole.split(/^(?=[ \t]*BEGIN:VCALENDAR)/im);

  for (const text of files.length === 0 || /^\s*BEGIN:/i.test(preamble) ? [preamble, ...files] : files) {
    const root = parse(text);
    const events = root.getAllSubcomponents('vevent').map((event, position): [Component, number] => [event, position]);

    for (const related of Map.groupBy(events, ([event, position]) => textOf(event, 'uid') || position).values())
      yield readEvent(text, root, related, now);
  }
}

export const decodeCalendar = (bytes: Uint8Array, charset?: string): string => decodeText(unfold(bytes), charset);

/* Returns the first event of a text; undefined: it has none. */
export function readCalendar(text: string, now: number): Calendar | undefined {
  const [first] = readEvents(text, now);

  return first;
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
