/* The times of an event in words, in the user's zone and language. */
import { join } from '../../format.ts';
import { locale, plural, t } from '../../i18n.ts';
import { DAY_MS } from '../../time.ts';
import type { Schedule } from './calendar.ts';
import type { Rule } from './rules.ts';

const WEEKDAYS = ['MO', 'TU', 'WE', 'TH', 'FR', 'SA', 'SU'];
const A_MONDAY = Date.UTC(2024, 0, 1);

export function formatOf({ isAllDay }: Pick<Schedule, 'isAllDay'>, options: Intl.DateTimeFormatOptions): Intl.DateTimeFormat {
  return new Intl.DateTimeFormat(locale, { ...options, ...(isAllDay && { timeZone: 'UTC' }) });
}

/* "Tue, 5 Jan 2027, 10:00–11:00 CET" */
export function describeTime(schedule: Pick<Schedule, 'start' | 'end' | 'isAllDay' | 'unknownZone'>): string {
  const { start, end, isAllDay, unknownZone } = schedule;
  const day = { weekday: 'short', day: 'numeric', month: 'long', year: 'numeric' } as const;
  const time = { hour: 'numeric', minute: '2-digit', timeZoneName: unknownZone ? undefined : 'short' } as const;

  if (isAllDay) return t('{days} (all day)', { days: formatOf(schedule, day).formatRange(start, end - 1) });
  return formatOf(schedule, { ...day, ...time }).formatRange(start, end);
}

/* Returns by how many days the user's date is ahead of the organizer's at the start. */
function dayShift({ start, wallStart, isAllDay }: Schedule): number {
  const local = start - new Date(start).getTimezoneOffset() * 60_000;

  return isAllDay ? 0 : Math.floor(local / DAY_MS) - Math.floor(wallStart / DAY_MS);
}

function weekdayNames(days: number[]): string {
  const format = new Intl.DateTimeFormat(locale, { weekday: 'long', timeZone: 'UTC' });

  return join(days.map((day) => format.format(A_MONDAY + day * DAY_MS)));
}

function weekly(codes: string[] | undefined, n: number, schedule: Schedule): string | undefined {
  const own = codes?.map((code) => WEEKDAYS.indexOf(code)) ?? [new Date(schedule.wallStart).getUTCDay() + 6];
  const days = own.map((day) => (day + dayShift(schedule) + 7) % 7).sort();

  if (own.includes(-1)) return undefined;
  if (n === 1 && days.join('') === '01234') return t('Every weekday');
  return plural('Every week on {days}', 'Every {n} weeks on {days}', n, { days: weekdayNames(days) });
}

function monthly({ parts, interval: n }: Rule, schedule: Schedule): string | undefined {
  const { BYDAY, BYSETPOS, BYMONTHDAY = [new Date(schedule.wallStart).getUTCDate()] } = parts;
  const [, index = BYSETPOS?.join(), code = ''] = BYDAY?.join().match(/^\+?(-?\d)?(\w\w)$/) ?? [];
  const positions: Record<string, string> = {
    1: t('weekday|first'),
    2: t('weekday|second'),
    3: t('weekday|third'),
    4: t('weekday|fourth'),
    '-1': t('weekday|last'),
  };
  const position = positions[index ?? ''];

  if (dayShift(schedule) !== 0) return undefined;
  if (position && WEEKDAYS.includes(code) && !parts.BYMONTHDAY) {
    const values = { position, weekday: weekdayNames([WEEKDAYS.indexOf(code)]) };

    return plural('Every month on the {position} {weekday}', 'Every {n} months on the {position} {weekday}', n, values);
  }
  if (!BYDAY && !BYSETPOS && BYMONTHDAY.join() === '-1')
    return plural('Every month on the last day', 'Every {n} months on the last day', n);
  if (BYDAY || BYSETPOS || BYMONTHDAY.some((day) => day < 0)) return undefined;
  return plural('Every month on day {days}', 'Every {n} months on day {days}', n, { days: join(BYMONTHDAY.map(String)) });
}

/* undefined: only its dates can describe the rule. */
function frequency(rule: Rule, schedule: Schedule): string | undefined {
  const { freq, interval, parts } = rule;
  const hasOnly = (...names: string[]): boolean => Object.keys(parts).every((name) => names.includes(name));

  if (freq === 'DAILY' && hasOnly()) return plural('Every day', 'Every {n} days', interval);
  if ((freq === 'WEEKLY' || (freq === 'DAILY' && interval === 1)) && hasOnly('BYDAY'))
    return weekly(parts.BYDAY, interval, schedule);
  if (freq === 'MONTHLY' && hasOnly('BYDAY', 'BYSETPOS', 'BYMONTHDAY'))
    return monthly(rule, schedule) ?? plural('Every month', 'Every {n} months', interval);
  if (freq === 'YEARLY' && (parts.BYMONTH?.length ?? 1) === 1) return plural('Every year', 'Every {n} years', interval);
  return undefined;
}

/* "Every 2 weeks on Monday and Thursday, until 31 Mar 2027" */
export function describeRecurrence(schedule: Schedule): string {
  const { rule, until } = schedule.recurrence ?? {};
  const pattern = (rule && frequency(rule, schedule)) ?? t('On several dates');

  if (rule?.count) return plural('{pattern}, once', '{pattern}, {n} times', rule.count, { pattern });
  if (until === undefined) return pattern;
  return t('{pattern}, until {date}', { pattern, date: formatOf(schedule, { dateStyle: 'medium' }).format(until) });
}

/* undefined: no date is known to be ahead. */
export function describeUpcoming(schedule: Schedule): string | undefined {
  const format = formatOf(schedule, { dateStyle: 'medium' });
  const dates = schedule.recurrence?.upcoming.map((start) => format.format(start).replaceAll(' ', '\u00a0'));

  return dates?.length ? t('Next: {dates}', { dates: dates.join(' · ') }) : undefined;
}
