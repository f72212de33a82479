/* The parts of a recurrence rule (RFC 5545 3.3.10). */
import { DAY_MS } from '../../time.ts';
import type { Component } from '../content.ts';
import { startOfDay, timeOfDay, type When, wallsOf, writeUtc, writeWall, zoneOf } from './times.ts';

export const WEEKDAYS = ['SU', 'MO', 'TU', 'WE', 'TH', 'FR', 'SA'];

const SEARCHED_PERIODS = 400; // more than the days of a year
const THURSDAY = 4; // 1 January 1970

export type RuleParts = Record<string, string | undefined>;

export function ruleParts(rule: string): RuleParts {
  return Object.fromEntries([...rule.toUpperCase().matchAll(/([\w-]+)=([^;]*)/g)].map(([, name, value]) => [name, value]));
}

/* An empty value removes a part. */
export function withParts(rule: string, changes: RuleParts): string {
  return Object.entries({ ...ruleParts(rule), ...changes })
    .flatMap(([name, value]) => (value ? [`${name}=${value}`] : []))
    .join(';');
}

/* Returns the parts that differ, as `is` has them. */
export function changedParts(was: string, is: string): RuleParts {
  const [old, next] = [ruleParts(was), ruleParts(is)];

  return Object.fromEntries(
    Object.keys({ ...next, ...old }).flatMap((name) => (old[name] === next[name] ? [] : [[name, next[name]]])),
  );
}

export const weekdayOf = (wall: number): string => WEEKDAYS[new Date(wall).getUTCDay()] ?? '';

/* "2TU" for a second Tuesday; "-1TU" for a fifth, or if `isLast`. */
export function nthWeekdayOf(wall: number, isLast = false): string {
  const n = Math.ceil(new Date(wall).getUTCDate() / 7);

  return `${isLast || n === 5 ? -1 : n}${weekdayOf(wall)}`;
}

/* -1 for the last day of its month, -2 for the one before. */
function dayFromEnd(wall: number): number {
  const date = new Date(wall);

  return (startOfDay(wall) - Date.UTC(date.getUTCFullYear(), date.getUTCMonth() + 1)) / DAY_MS;
}

export const isInLastWeek = (wall: number): boolean => dayFromEnd(wall) >= -7;

/* Returns the value of UNTIL for a wall time.  With a zone, it must be in UTC. */
export function writeUntil(wall: number, when: When, root?: Component): string {
  return when.isAllDay || !when.zone ? writeWall(wall, when) : writeUtc(zoneOf(when.zone, root)(wall));
}

/* Returns UNTIL as a wall time; undefined if there is none. */
export function readUntil(rule: string, when: When, root: Component): number | undefined {
  const value = ruleParts(rule).UNTIL;

  return value ? wallsOf({ group: '', name: 'UNTIL', params: '', value }, when, root)[0] : undefined;
}

/* Returns the rule for a series whose date moves from one wall time to another: if the rule names that one day, it names the new
 * one.  Several weekdays stay as they are. */
export function withStart(rule: string, from: number, to: number): string {
  const { BYDAY = '', BYMONTHDAY, BYMONTH, BYSETPOS } = ruleParts(rule);
  const [was, is] = [new Date(from), new Date(to)];
  const isNth = /^[+-]?\d\w\w$/.test(BYDAY) || (BYDAY.length === 2 && BYSETPOS);
  const weekday = BYDAY === weekdayOf(from) ? weekdayOf(to) : BYDAY;
  const leavesLastDay = BYMONTHDAY === '-1' && dayFromEnd(from) === -1 && dayFromEnd(to) !== -1;

  if (!rule || startOfDay(from) === startOfDay(to)) return rule;
  return withParts(rule, {
    BYDAY: isNth ? nthWeekdayOf(to, (BYSETPOS ?? BYDAY).startsWith('-1') && isInLastWeek(to)) : weekday,
    BYSETPOS: isNth ? '' : BYSETPOS,
    BYMONTHDAY: leavesLastDay || BYMONTHDAY === String(was.getUTCDate()) ? String(is.getUTCDate()) : BYMONTHDAY,
    BYMONTH: BYMONTH === String(was.getUTCMonth() + 1) ? String(is.getUTCMonth() + 1) : BYMONTH,
  });
}

/* Periods: the days, weeks, months or years of FREQ, numbered from 1970. -------------------------------------------- */

/* A rule, and a date of its series, which supplies the time and whatever else the rule does not name. */
export interface Pattern {
  rule: string;
  like: number;
}

/* False for the rules that datesIn() cannot read, none of which the editor writes. */
function isByDays(rule: string): boolean {
  const { FREQ = '', BYDAY, BYMONTH } = ruleParts(rule);

  if (FREQ === 'YEARLY' && BYDAY && !BYMONTH) return false;
  return /^(?:DAI|WEEK|MONTH|YEAR)LY$/.test(FREQ) && !/BY(?:YEARDAY|WEEKNO|HOUR|MINUTE|SECOND)|RSCALE/i.test(rule);
}

function periodOf(rule: string, wall: number): number {
  const { FREQ, WKST = 'MO' } = ruleParts(rule);
  const [day, year] = [Math.floor(wall / DAY_MS), new Date(wall).getUTCFullYear() - 1970];

  if (FREQ === 'WEEKLY') return Math.floor((day + THURSDAY - WEEKDAYS.indexOf(WKST)) / 7);
  if (FREQ === 'MONTHLY') return year * 12 + new Date(wall).getUTCMonth();
  return FREQ === 'YEARLY' ? year : day;
}

function startOfPeriod(rule: string, period: number): number {
  const { FREQ, WKST = 'MO' } = ruleParts(rule);

  if (FREQ === 'WEEKLY') return (7 * period - THURSDAY + WEEKDAYS.indexOf(WKST)) * DAY_MS;
  if (FREQ === 'MONTHLY') return Date.UTC(1970, period);
  return FREQ === 'YEARLY' ? Date.UTC(1970 + period, 0) : period * DAY_MS;
}

/* An absent part allows everything. */
function allows(part: string | undefined, ...values: (string | number)[]): boolean {
  return !part || part.split(',').some((one) => values.map(String).includes(one.replace('+', '')));
}

/* Returns the dates that a period would have.  The interval and the end of the series are not looked at. */
function datesIn({ rule, like }: Pattern, period: number): number[] {
  const { FREQ, BYDAY, BYMONTHDAY, BYMONTH, BYSETPOS } = ruleParts(rule);
  const weekdays = BYDAY ?? (FREQ === 'WEEKLY' ? weekdayOf(like) : '');
  const days = BYMONTHDAY ?? (!BYDAY && (FREQ === 'MONTHLY' || FREQ === 'YEARLY') ? String(new Date(like).getUTCDate()) : '');
  const months = BYMONTH ?? (FREQ === 'YEARLY' ? String(new Date(like).getUTCMonth() + 1) : '');
  const [first, end] = [startOfPeriod(rule, period), startOfPeriod(rule, period + 1)];
  const dates = Array.from({ length: (end - first) / DAY_MS }, (_, i) => first + i * DAY_MS + timeOfDay(like)).filter(
    (wall) => {
      const [day, fromEnd, weekday] = [new Date(wall).getUTCDate(), dayFromEnd(wall), weekdayOf(wall)];

      return (
        allows(months, new Date(wall).getUTCMonth() + 1) &&
        allows(days, day, fromEnd) &&
        allows(weekdays, weekday, Math.ceil(day / 7) + weekday, Math.floor(fromEnd / 7) + weekday)
      );
    },
  );

  return dates.filter((_, i) => allows(BYSETPOS, i + 1, i - dates.length));
}

/* Returns the nearest date from `wall` on, in steps of so many periods; a negative step goes back.  Returns `wall` itself if the
 * rule cannot be read. */
export function nearestDate(pattern: Pattern, wall: number, step: number): number {
  for (let n = 0; n < SEARCHED_PERIODS && isByDays(pattern.rule); n++) {
    const dates = datesIn(pattern, periodOf(pattern.rule, wall) + n * step);
    const found = step > 0 ? dates.find((date) => date >= wall) : dates.findLast((date) => date <= wall);

    if (found !== undefined) return found;
  }
  return wall;
}

/* Where the dates of a series go if its pattern changes, and `from.like` becomes `to.like`.
 *
 * If the frequency stays, a date stays in its week, month or year: Tuesdays that become Thursdays take their deletions along.
 * Otherwise all dates go equally far, and most of them leave the series. */
export class Move {
  private readonly keepsPeriods: boolean;

  constructor(
    private readonly from: Pattern,
    private readonly to: Pattern,
  ) {
    this.keepsPeriods = isByDays(from.rule) && isByDays(to.rule) && ruleParts(from.rule).FREQ === ruleParts(to.rule).FREQ;
  }

  private shifted(wall: number): number {
    return wall + this.to.like - this.from.like;
  }

  /* Returns the same day of the period into which the date goes, at the new time. */
  private inNewPeriod(wall: number): number {
    const { rule, like } = this.from;
    const period = periodOf(rule, wall);
    const next = period + periodOf(rule, this.to.like) - periodOf(rule, like);
    const day = startOfDay(wall) + startOfPeriod(rule, next) - startOfPeriod(rule, period);

    return Math.min(day, startOfPeriod(rule, next + 1) - DAY_MS) + timeOfDay(this.to.like);
  }

  /* True unless the rule has several days in a period, which cannot all follow one of them to another day. */
  isPossible(): boolean {
    const { from, to } = this;

    if (startOfDay(from.like) === startOfDay(to.like) || !/BY/i.test(to.rule)) return true;
    return this.keepsPeriods && this.date(from.like) === to.like;
  }

  /* undefined: no date takes its place. */
  date(wall: number): number | undefined {
    const old = this.keepsPeriods ? datesIn(this.from, periodOf(this.from.rule, wall)) : [];

    if (!old.includes(wall)) return this.shifted(wall);
    const [own, before] = [this.inNewPeriod(wall), old.map((date) => this.inNewPeriod(date))];
    const after = datesIn(this.to, periodOf(this.to.rule, own));
    const removed = before.filter((date) => !after.includes(date));
    const added = after.filter((date) => !before.includes(date));

    if (after.includes(own)) return own;
    return removed.length === added.length ? added[removed.indexOf(own)] : undefined;
  }

  /* The start counts as an occurrence, so it goes to a day that the new rule has. */
  start(wall: number): number {
    const interval = Number(ruleParts(this.to.rule).INTERVAL) || 1;

    if (!this.keepsPeriods) return nearestDate(this.to, this.shifted(wall), 1);
    return Math.min(this.date(wall) ?? Infinity, nearestDate(this.to, this.inNewPeriod(wall), interval));
  }

  /* Returns the UNTIL with which the series keeps its last date, and gains none. */
  until(wall: number): number {
    if (!isByDays(this.from.rule)) return this.shifted(wall);
    const lastDay = wall - timeOfDay(wall - this.from.like);
    const last = nearestDate(this.from, lastDay, -1);
    const moved = this.keepsPeriods ? this.date(last) : undefined;

    if (moved === undefined || startOfDay(moved) === startOfDay(last)) return this.shifted(lastDay);
    return Math.max(moved, nearestDate(this.to, this.inNewPeriod(last), -1));
  }
}
