/* The dates of the list: the heading of a day, and the time in a row. */
import { locale, t } from '../../i18n.ts';
import { DAY_MS } from '../../time.ts';

const times = new Intl.DateTimeFormat(locale, { timeStyle: 'short' });
const shortDays = new Intl.DateTimeFormat(locale, { day: 'numeric', month: 'short' });
const dayTimes = new Intl.DateTimeFormat(locale, { day: 'numeric', month: 'short', hour: 'numeric', minute: '2-digit' });
const shortDates = new Intl.DateTimeFormat(locale, { day: 'numeric', month: 'short', year: 'numeric' });
const longDays = new Intl.DateTimeFormat(locale, { weekday: 'long', day: 'numeric', month: 'long' });
const longDates = new Intl.DateTimeFormat(locale, { dateStyle: 'full' });

/* Rounds, since a day may have 23 or 25 hours. */
function daysAgo(time: Date): number {
  return Math.round((new Date().setHours(0, 0, 0, 0) - new Date(time).setHours(0, 0, 0, 0)) / DAY_MS);
}

function isThisYear(time: Date): boolean {
  return time.getFullYear() === new Date().getFullYear();
}

export function dayHeading(day: Date): string {
  return [t('Today'), t('Yesterday')][daysAgo(day)] ?? (isThisYear(day) ? longDays : longDates).format(day);
}

/* Returns the time for today and, below the heading of its day, for yesterday; otherwise the date. */
export function rowTime(time: Date, hasHeading: boolean): string {
  if (daysAgo(time) === 0 || (hasHeading && daysAgo(time) === 1)) return times.format(time);
  return (isThisYear(time) ? shortDays : shortDates).format(time);
}

export function wakeTime(time: Date): string {
  return (daysAgo(time) === 0 ? times : dayTimes).format(time);
}
