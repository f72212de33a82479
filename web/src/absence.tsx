/* An absence that an administrator has set, as the console and the user see it. */
import type { JSX } from 'preact';

import { locale, t } from './i18n.ts';

export interface Absence {
  from: string | null;
  until: string | null;
  forward: string;
  forward_is_dead: boolean; // nobody reads that address, so nothing is forwarded
  reply: string;
}

function stateOf({ from, until }: Absence): string {
  const day = (time: string): string => new Date(time).toLocaleDateString(locale, { dateStyle: 'long' });

  if (until && Date.parse(until) < Date.now()) return t('Ended on {day}', { day: day(until) });
  if (from && Date.parse(from) > Date.now())
    return until
      ? t('From {first} to {last}', { first: day(from), last: day(until) })
      : t('Starts on {day}', { day: day(from) });
  return until ? t('On until {day}', { day: day(until) }) : t('On');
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
