/* Reminders, as minutes before the start, and a calendar's default reminders. */
import { locale, plural, t } from '../../i18n.ts';
import type { Collection } from '../collections.ts';
import { Component, paramOf, parse } from '../content.ts';
import { escapeXml, textOf } from '../dav.ts';
import { durationOf, MINUTE_MS } from './times.ts';

const DAY = 1440; // minutes
const NINE_O_CLOCK = 540;

export function offeredReminders(isAllDay: boolean): number[] {
  if (isAllDay) return [0, 1, 2, 7].map((days) => days * DAY - NINE_O_CLOCK);
  return [0, 5, 10, 15, 30, 60, 120, DAY, 2 * DAY, 7 * DAY];
}

/* An all-day event begins at midnight. */
function describeForDay(minutes: number): string {
  const days = Math.ceil(minutes / DAY);
  const time = new Date(-minutes * MINUTE_MS).toLocaleTimeString(locale, { timeStyle: 'short', timeZone: 'UTC' });

  return days > 0
    ? plural('{n} day before at {time}', '{n} days before at {time}', days, { time })
    : t('On the day at {time}', { time });
}

export function describeReminder(minutes: number, isAllDay: boolean): string {
  if (isAllDay && minutes > -DAY) return describeForDay(minutes);
  if (minutes < 0) return plural('{n} minute after the start', '{n} minutes after the start', -minutes);
  if (minutes === 0) return t('At the start');
  if (minutes % DAY === 0) return plural('{n} day before', '{n} days before', minutes / DAY);
  if (minutes % 60 === 0) return plural('{n} hour before', '{n} hours before', minutes / 60);
  return plural('{n} minute before', '{n} minutes before', minutes);
}

/* NaN: the alarm is of a kind that the editor leaves alone, such as one at a fixed time. */
export function minutesBefore(alarm: Component): number {
  const trigger = alarm.first('TRIGGER');
  const isPlain = paramOf(trigger, 'RELATED').toUpperCase() !== 'END' && ['DISPLAY', 'AUDIO'].includes(alarm.word('ACTION'));

  return isPlain ? 0 - durationOf(trigger?.value ?? '') / MINUTE_MS : Number.NaN;
}

export function remindersOf(event: Component): number[] {
  return [...new Set(event.within('VALARM').map(minutesBefore).filter(Number.isFinite))];
}

/* `description` is escaped. */
export function newAlarm(minutes: number, description = ''): Component {
  return new Component('VALARM')
    .add('ACTION', 'DISPLAY')
    .add('DESCRIPTION', description || 'Reminder')
    .add('TRIGGER', `${minutes > 0 ? '-' : ''}PT${Math.abs(minutes)}M`);
}

const propertyOf = (isAllDay: boolean): string => `c:default-alarm-vevent-${isAllDay ? 'date' : 'datetime'}`;

export function defaultReminders({ element }: Collection, isAllDay: boolean): number[] {
  return remindersOf(parse(`BEGIN:VEVENT\r\n${textOf(element, propertyOf(isAllDay)).trim()}`));
}

/* Returns the property for a PROPPATCH. */
export function writeDefaultReminders(reminders: number[], isAllDay: boolean): string {
  const lines = reminders.flatMap((minutes) => String(newAlarm(minutes)).trim().split('\r\n'));

  return `<${propertyOf(isAllDay)}>${lines.map((line) => `${escapeXml(line)}&#13;\n`).join('')}</${propertyOf(isAllDay)}>`;
}
