/* What the calendar shows: the view and the day from the route, "#calendar/week.2027-01-04", and the user's choice of calendars
 * and colleagues. */
import { locale, t } from '../../i18n.ts';
import { isDrawerOpen } from '../../mail/frame.ts';
import { appUrl, openApp, route } from '../../mail/location.ts';
import { preferences, setPreference } from '../../mail/preferences.ts';
import { onUserChange } from '../../node.ts';
import { observable } from '../../observable.ts';
import type { Collection } from '../collections.ts';
import { addDays, addMonths, dayOf, formatDay, isoDay, weekOf } from './days.ts';
import type { Span } from './occurrences.ts';

export const VIEWS = ['day', 'week', 'month', 'agenda'] as const;
export type View = (typeof VIEWS)[number];

export interface Place {
  view: View;
  day: Date;
}

const AGENDA_DAYS = 28;
const VIEW_KEY = 'posthorn-calendar-view';
const COLLEAGUES_KEY = 'calendar-colleagues';

/* The words that are searched for. */
export const searched = observable('');

onUserChange(() => searched.set(''));

export function viewNames(): Record<View, string> {
  return { day: t('view|Day'), week: t('view|Week'), month: t('view|Month'), agenda: t('view|Agenda') };
}

export function currentPlace(): Place {
  const [name, day] = route.get().page?.split('.') ?? [];
  const view = VIEWS.find((one) => one === (name || localStorage.getItem(VIEW_KEY)));

  return {
    view: view ?? (matchMedia('(max-width: 44rem)').matches ? 'agenda' : 'week'),
    day: dayOf((/^[1-8]\d{3}-/.test(day ?? '') && Date.parse(`${day}T12:00`)) || Date.now()),
  };
}

const pageOf = ({ view, day }: Place): string => `${view}.${isoDay(day)}`;

export const urlOfDay = (day: Date, view = currentPlace().view): string => appUrl('calendar', pageOf({ view, day }));

export function goTo(changes: Partial<Place>): void {
  if (changes.view) localStorage.setItem(VIEW_KEY, changes.view);
  searched.set('');
  isDrawerOpen.set(false);
  openApp('calendar', pageOf({ ...currentPlace(), ...changes }));
}

export function stepped({ view, day }: Place, direction: 1 | -1): Place {
  return {
    view,
    day:
      view === 'month' ? addMonths(day, direction) : addDays(day, direction * { day: 1, week: 7, agenda: AGENDA_DAYS }[view]),
  };
}

export function step(direction: 1 | -1): void {
  goTo({ day: stepped(currentPlace(), direction).day });
}

export function spanOf({ view, day }: Place): Span {
  const first = { day, week: weekOf(day), month: weekOf(addMonths(day, 0)), agenda: day }[view];
  const last = view === 'month' ? weekOf(addDays(addMonths(day, 1), -1)) : first;

  return [first.getTime(), addDays(last, { day: 1, week: 7, month: 7, agenda: AGENDA_DAYS }[view]).getTime()];
}

export function titleOfPlace(place: Place): string {
  const [start, end] = spanOf(place);

  if (place.view === 'month') return formatDay(place.day, { month: 'long', year: 'numeric' });
  return new Intl.DateTimeFormat(locale, { dateStyle: 'medium' }).formatRange(start, end - 1);
}

/* The choice of calendars and colleagues. --------------------------------------------------------------------------- */

const hiddenKey = ({ href }: Collection): string => `calendar-hidden:${href.split('/')[4]?.slice(0, 400)}`;

export const isVisible = (calendar: Collection): boolean => !preferences.get()[hiddenKey(calendar)];
export const visibleCalendars = (all: Collection[]): Collection[] => all.filter(isVisible);

export async function setVisible(calendar: Collection, is: boolean): Promise<void> {
  await setPreference(hiddenKey(calendar), is ? undefined : 'yes');
}

/* Returns the addresses of the colleagues and rooms whose busy times are shown. */
export function shownColleagues(): string[] {
  return preferences.get()[COLLEAGUES_KEY]?.split(' ') ?? [];
}

export async function setColleagues(addresses: string[]): Promise<void> {
  await setPreference(COLLEAGUES_KEY, [...new Set(addresses)].join(' ') || undefined);
}
