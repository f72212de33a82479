/* An absence that an administrator has set, as the console and the user see it. */
import type { JSX } from 'preact';

import { locale, t } from './i18n.ts';
import { type Bound, dayOf, timeOf } from './mail/settings/vacation_days.ts';

export interface Absence {
  from: string | null;
  until: string | null;
  forward: string;
  forward_is_dead: boolean; // nobody reads that address, so nothing is forwarded
  reply: string;
}

/* A bound that was set in another time zone falls within a day, and is shown with its time. */
function boundText(bound: Bound, time: string): string {
  const isWholeDay = Date.parse(time) === timeOf(bound, dayOf(bound, time));

  return new Date(time).toLocaleString(locale, { dateStyle: 'long', timeStyle: isWholeDay ? undefined : 'short' });
}

function stateOf({ from, until }: Absence): string {
  const last = until && boundText('until', until);

  if (last && Date.parse(until) < Date.now()) return t('Ended on {day}', { day: last });
  if (from && Date.parse(from) > Date.now()) {
    const first = boundText('from', from);

    return last ? t('From {first} to {last}', { first, last }) : t('Starts on {day}', { day: first });
  }
  return last ? t('On until {day}', { day: last }) : t('On');
}

export function AbsenceState({ absence }: { absence: Absence }): JSX.Element {
  const address = absence.forward;

  return (
    <div class="card">
      <strong>{t('Absence')}</strong> <span class="mark">{stateOf(absence)}</span>
      {address && !absence.forward_is_dead && <p>{t('Forwarding to {address}', { address })}</p>}
      {absence.forward_is_dead && <p class="mark bad">{t('Not forwarded: nobody reads {address}', { address })}</p>}
      {absence.reply && (
        <p class="absence-reply" dir="auto">
          {absence.reply}
        </p>
      )}
    </div>
  );
}
