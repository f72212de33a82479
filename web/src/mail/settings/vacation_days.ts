/* Converts between the user's days, "2026-12-24" in the browser's time zone, and the bounds of a Vacation (rules.ts). */
import { localTime, utcTime } from '../../time.ts';

export type Bound = 'from' | 'until';

const DAY_LENGTH = 'YYYY-MM-DD'.length;
const SECOND_MS = 1000;

function isTime(stored: string): boolean {
  return stored.length > DAY_LENGTH;
}

/* Returns the first or last second of the day, in milliseconds since 1970. */
function edgeOf(bound: Bound, day: string): number {
  const start = new Date(`${day}T00:00:00`);

  return bound === 'from' ? start.getTime() : start.setHours(24) - SECOND_MS;
}

/* Returns the bound in milliseconds since 1970, or NaN if there is none. */
export function timeOf(bound: Bound, stored: string): number {
  return isTime(stored) ? Date.parse(stored) : edgeOf(bound, stored);
}

/* Returns the user's day of a bound, or ''.  A reply that ends at midnight has the day before as its last. */
export function dayOf(bound: Bound, stored = ''): string {
  if (!isTime(stored)) return stored;
  const time = new Date(Date.parse(stored) - (bound === 'until' ? SECOND_MS : 0));

  return localTime(time).slice(0, DAY_LENGTH);
}

/* Returns what to store for a day of the form.  A stored time on that day stays: a mail client may have set it. */
export function boundOf(bound: Bound, day: string, stored = ''): string {
  if (isTime(stored) && day === dayOf(bound, stored)) return stored;
  return day && utcTime(new Date(edgeOf(bound, day)));
}
