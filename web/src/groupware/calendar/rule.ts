/* The parts of a recurrence rule (RFC 5545 3.3.10). */
import { DAY_MS } from '../../time.ts';
import type { Component } from '../content.ts';
import { type When, wallsOf, writeUtc, writeWall, zoneOf } from './times.ts';

export const WEEKDAYS = ['SU', 'MO', 'TU', 'WE', 'TH', 'FR', 'SA'];

const SEARCHED_DAYS = 1500; // from one 29 February to the next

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

export const weekdayOf = (wall: number): string => WEEKDAYS[new Date(wall).getUTCDay()] ?? '';

/* "2TU" for a second Tuesday; "-1TU" for a fifth, or if `isLast`. */
export function nthWeekdayOf(wall: number, isLast = false): string {
  const n = Math.ceil(new Date(wall).getUTCDate() / 7);

  return `${isLast || n === 5 ? -1 : n}${weekdayOf(wall)}`;
}

export function isInLastWeek(wall: number): boolean {
  return new Date(wall).getUTCMonth() !== new Date(wall + 7 * DAY_MS).getUTCMonth();
}

/* Returns the value of UNTIL for a wall time.  With a zone, it must be in UTC. */
export function writeUntil(wall: number, when: When, root?: Component): string {
  return when.isAllDay || !when.zone ? writeWall(wall, when) : writeUtc(zoneOf(when.zone, root)(wall));
}

/* Returns UNTIL as a wall time; undefined if there is none. */
export function readUntil(rule: string, when: When, root: Component): number | undefined {
  const value = ruleParts(rule).UNTIL;

  return value ? wallsOf({ group: '', name: 'UNTIL', params: '', value }, when, root)[0] : undefined;
}

/* Returns the rule for a series whose start moves from one wall time to another: the day that it names moves along.
 * Several weekdays stay as they are. */
export function withStart(rule: string, from: number, to: number): string {
  const days = Math.floor(to / DAY_MS) - Math.floor(from / DAY_MS);
  const { BYDAY = '', BYMONTHDAY, BYMONTH, BYSETPOS } = ruleParts(rule);
  const [was, is] = [new Date(from), new Date(to)];
  const shifted = (code: string): string => WEEKDAYS[(((WEEKDAYS.indexOf(code) + days) % 7) + 7) % 7] ?? code;
  const isNth = /^[+-]?\d\w\w$/.test(BYDAY) || (BYDAY.length === 2 && BYSETPOS);

  if (!rule || days === 0) return rule;
  return withParts(rule, {
    BYDAY: isNth
      ? nthWeekdayOf(to, (BYSETPOS ?? BYDAY).startsWith('-1') && isInLastWeek(to))
      : BYDAY.replace(/^[A-Z]{2}$/, shifted),
    BYSETPOS: isNth ? '' : BYSETPOS,
    BYMONTHDAY: BYMONTHDAY === String(was.getUTCDate()) ? String(is.getUTCDate()) : BYMONTHDAY,
    BYMONTH: BYMONTH === String(was.getUTCMonth() + 1) ? String(is.getUTCMonth() + 1) : BYMONTH,
  });
}

/* True if the rule has an occurrence on such a day, in a series that has one at `like`.  The interval is not looked at. */
function fits(rule: string, wall: number, like: number): boolean {
  const { FREQ, BYDAY, BYSETPOS } = ruleParts(rule);
  const [day, other] = [new Date(wall), new Date(like)];
  const nths = [nthWeekdayOf(wall), nthWeekdayOf(wall, isInLastWeek(wall))];

  if (FREQ === 'WEEKLY') return (BYDAY ?? weekdayOf(like)).includes(weekdayOf(wall));
  if (FREQ === 'YEARLY' && day.getUTCMonth() !== other.getUTCMonth()) return false;
  if (FREQ !== 'MONTHLY' && FREQ !== 'YEARLY') return true;
  return BYDAY ? nths.includes(`${BYSETPOS ?? ''}${BYDAY.replace('+', '')}`) : day.getUTCDate() === other.getUTCDate();
}

/* Returns the nearest day that fits, from `wall` on or back; `wall` itself for a rule that the editor cannot write. */
export function nearestDay(rule: string, wall: number, like: number, direction: 1 | -1 = 1): number {
  for (let n = 0; n <= SEARCHED_DAYS; n++)
    if (fits(rule, wall + direction * n * DAY_MS, like)) return wall + direction * n * DAY_MS;
  return wall;
}

/* Returns where each occurrence goes if one goes from one wall time to another.  Months differ, so not all go equally far. */
export function moverOf(rule: string, from: number, to: number): (wall: number) => number {
  const monthOf = (wall: number): number => new Date(wall).getUTCFullYear() * 12 + new Date(wall).getUTCMonth();
  const isByMonth = /FREQ=(?:MONTH|YEAR)LY/i.test(rule) && Math.floor(from / DAY_MS) !== Math.floor(to / DAY_MS);
  const moved = withStart(rule, from, to);

  if (!isByMonth || !fits(rule, from, from)) return (wall) => wall + to - from;
  return (wall) => {
    const month = monthOf(wall) + monthOf(to) - monthOf(from);

    return nearestDay(moved, new Date(to).setUTCFullYear(Math.floor(month / 12), month % 12, 1), to);
  };
}
