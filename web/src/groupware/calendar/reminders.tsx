/* Shows the reminders of the user's own calendars while webmail is open.  Each stays until it is dismissed or its event is over. */
import { type JSX, render } from 'preact';

import { t } from '../../i18n.ts';
import { appUrl } from '../../mail/location.ts';
import { DAY_MS } from '../../time.ts';
import { calendars } from '../collections.ts';
import type { Component } from '../content.ts';
import { minutesBefore } from './alarms.ts';
import { addDays, dayOf, isoDay } from './days.ts';
import { describeWhen, loadOccurrences, type Occurrence, titleOf } from './occurrences.ts';
import { ownAnswer } from './people.ts';
import { durationOf, MINUTE_MS, readWall } from './times.ts';

const TICK_MS = 20_000;
const SNOOZE_MS = 5 * MINUTE_MS;
const SHOWN_MAX = 3; // at once
const QUIET_KEY = 'posthorn-reminders';
const AHEAD_DAYS = 9; // the editor's earliest reminder comes a week before

function timeOf(alarm: Component, { start, end }: Occurrence): number {
  const trigger = alarm.text('TRIGGER');

  if (!['DISPLAY', 'AUDIO'].includes(alarm.word('ACTION'))) return Number.NaN;
  return start - minutesBefore(alarm) * MINUTE_MS || end + durationOf(trigger) || readWall(trigger);
}

interface Reminder {
  key: string; // reveals nothing but the time
  occurrence: Occurrence;
  expires: number;
}

/* Returns until when each reminder is dismissed or snoozed on this device. */
function quietTimes(): Record<string, number> {
  return JSON.parse(localStorage.getItem(QUIET_KEY) ?? '{}');
}

function silence({ key }: Reminder, until: number): void {
  const kept = Object.entries(quietTimes()).filter(([, time]) => time > Date.now());

  localStorage.setItem(QUIET_KEY, JSON.stringify({ ...Object.fromEntries(kept), [key]: until }));
}

/* Returns the last reminder of the occurrence that has become due, unless it is silenced. */
function reminderOf(occurrence: Occurrence, now: number): Reminder | [] {
  const { event, calendar, href, start, end } = occurrence;
  const time = Math.max(...event.within('VALARM').flatMap((alarm) => [timeOf(alarm, occurrence)].filter((one) => one <= now)));
  const isOff = event.word('STATUS') === 'CANCELLED' || ownAnswer(event, calendar) === 'DECLINED';
  const hash = [...href].reduce((sum, letter) => (sum * 31 + letter.charCodeAt(0)) | 0, 0);
  const reminder = { key: `${hash} ${start} ${time}`, occurrence, expires: Math.max(end, time + SNOOZE_MS) };

  return time > 0 && !isOff && now < reminder.expires && !((quietTimes()[reminder.key] ?? 0) > now) ? reminder : [];
}

function Reminders({ due, refresh }: { due: Reminder[]; refresh: () => void }): JSX.Element {
  const quiet = (reminder: Reminder, until: number): void => {
    silence(reminder, until);
    refresh();
  };

  return (
    <aside
      aria-label={t('Reminders')}
      style="position: fixed; z-index: 40; right: 12px; bottom: 44px; max-width: min(24rem, 90vw)"
    >
      {due.slice(0, SHOWN_MAX).map((reminder) => (
        <div key={reminder.key} class="card" role="alert" style="box-shadow: var(--shadow)">
          <a href={appUrl('calendar', `day.${isoDay(new Date(reminder.occurrence.start))}`)}>{titleOf(reminder.occurrence)}</a>
          <p>{describeWhen(reminder.occurrence)}</p>
          <div class="actions">
            <button type="button" onClick={() => quiet(reminder, reminder.expires)}>
              {t('Dismiss')}
            </button>
            <button type="button" onClick={() => quiet(reminder, Date.now() + SNOOZE_MS)}>
              {t('Again in 5 minutes')}
            </button>
          </div>
        </div>
      ))}
    </aside>
  );
}

function notify({ key, occurrence }: Reminder): void {
  if (document.hasFocus() || !('Notification' in window) || Notification.permission !== 'granted') return;
  new Notification(titleOf(occurrence), { body: describeWhen(occurrence), tag: key, requireInteraction: true });
}

/* The node is asked only when a calendar or the day has changed. */
export function watchReminders(signal: AbortSignal): void {
  const root = document.createElement('div');
  let coming: Occurrence[] = [];
  let shown: Reminder[] = [];

  function show(): void {
    const due = signal.aborted ? [] : coming.flatMap((occurrence) => reminderOf(occurrence, Date.now()));
    const fresh = due.filter(({ key }) => !shown.some((other) => other.key === key));

    shown = due;
    render(due.length > 0 && <Reminders due={due} refresh={show} />, root);
    fresh.forEach(notify);
  }

  async function load(): Promise<void> {
    if (calendars.listing.get().error) return; // it is read again when the event stream reconnects
    const today = dayOf(Date.now());
    const own = (await calendars.load()).filter((each) => each.isOwn && !each.isSubscription && !each.isRestored);

    coming = await loadOccurrences(own, [today.getTime() - DAY_MS, addDays(today, AHEAD_DAYS).getTime()]);
  }

  if (signal.aborted) return;
  const timer = setInterval(() => load().then(show, show), TICK_MS); // the next tick makes up for a failure

  document.body.append(root);
  signal.addEventListener('abort', () => {
    clearInterval(timer);
    show();
    root.remove();
  });
}
