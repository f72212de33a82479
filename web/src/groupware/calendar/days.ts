/* Days and weeks in the browser's zone and the user's locale. */
import { locale } from '../../i18n.ts';
import { localTime } from '../../time.ts';

interface WeekInfo {
  firstDay: number;
}

/* For browsers that do not know it themselves: the regions in which CLDR has the week begin on Sunday. */
const SUNDAY_FIRST = /^(?:US|CA|MX|BR|JP|KR|TW|HK|IL|IN|PH|ZA|CO|PE|VE|GT|HN|NI|PA|PR|PY|SV|DO|PT)$/;

function findFirstDay(): number {
  const found: Intl.Locale & { getWeekInfo?: () => WeekInfo; weekInfo?: WeekInfo } = new Intl.Locale(locale).maximize();

  return ((found.getWeekInfo?.() ?? found.weekInfo)?.firstDay ?? (SUNDAY_FIRST.test(found.region ?? '') ? 0 : 1)) % 7;
}

/* 0 is Sunday. */
export const FIRST_DAY = findFirstDay();

export function dayOf(time: Date | number): Date {
  return new Date(new Date(time).setHours(0, 0, 0, 0));
}

export function addDays(day: Date, n: number): Date {
  return new Date(day.getFullYear(), day.getMonth(), day.getDate() + n);
}

/* Returns the first day of the month that is `n` months later. */
export function addMonths(day: Date, n: number): Date {
  return new Date(day.getFullYear(), day.getMonth() + n);
}

export function weekOf(day: Date): Date {
  return addDays(day, -((day.getDay() - FIRST_DAY + 7) % 7));
}

/* "2027-01-04" */
export const isoDay = (day: Date): string => localTime(day).slice(0, 10);

export function formatDay(day: Date | number, options: Intl.DateTimeFormatOptions): string {
  return new Date(day).toLocaleDateString(locale, options);
}

export const clock = new Intl.DateTimeFormat(locale, { timeStyle: 'short' });
export const fullDay = new Intl.DateTimeFormat(locale, { dateStyle: 'full' });
