/* The choice of a time to snooze until, as a menu and as a dialog, and snoozing the conversations of the list. */
import { CalendarClock, Clock } from 'lucide-static';

import { showModal } from '../dialog.tsx';
import { date } from '../format.ts';
import { locale, plural, t } from '../i18n.ts';
import { Icon } from '../icon.tsx';
import type { MenuItem } from '../menu.tsx';
import { showToast } from '../notices.tsx';
import { commit, departureOf, leavePatches, undoOfferOf } from './actions.ts';
import { callSet } from './jmap.ts';
import { inBatches } from './queries.ts';
import { askSnoozeTime, snooze, snoozeChoices } from './snooze.ts';
import { findMailbox, list } from './store.ts';
import type { EmailSummary, Id } from './types.ts';

const weekdayTimes = new Intl.DateTimeFormat(locale, { weekday: 'short', hour: 'numeric', minute: '2-digit' });

export function snoozeMenu(choose: (until: Date) => unknown): MenuItem[] {
  async function ask(): Promise<void> {
    const until = await askSnoozeTime();
    if (until) await choose(until);
  }

  return [
    ...snoozeChoices().map(({ label, until }) => ({
      label,
      icon: Clock,
      hint: weekdayTimes.format(until),
      run: () => choose(until),
    })),
    { label: t('Pick a date and time…'), icon: CalendarClock, run: ask },
  ];
}

/* The same menu for a key or a row, which have no button to open it from.  undefined: cancelled. */
export function chooseSnoozeTime(): Promise<Date | undefined> {
  return showModal<Date>({
    title: t('Snooze until'),
    kind: 'picker short',
    render: (close) => (
      <>
        <ul>
          {snoozeMenu(close).map(({ label, icon = '', hint, run }) => (
            <li key={label}>
              <button type="button" onClick={run}>
                <Icon of={icon} />
                <span class="picker-name">{label}</span>
                <small>{hint}</small>
              </button>
            </li>
          ))}
        </ul>
        <div class="actions">
          <button type="button" onClick={() => close()}>
            {t('Cancel')}
          </button>
        </div>
      </>
    ),
  });
}

function restoreMailboxes(accountId: Id, emails: EmailSummary[]): Promise<void> {
  return inBatches(emails, async (batch) => {
    const update = Object.fromEntries(batch.map(({ id, mailboxIds }) => [id, { mailboxIds }]));
    await callSet('Email/set', { accountId, update });
  });
}

export async function snoozeConversations(ids: Id[], until: Date): Promise<boolean> {
  const folder = findMailbox(list.mailbox);
  const wasSnoozed = folder?.role === 'snoozed';
  const departure = await departureOf(ids);
  const { accountId, emails } = departure;
  const report = plural('{n} conversation snoozed until {time}.', '{n} conversations snoozed until {time}.', ids.length, {
    time: date(until),
  });

  if (wasSnoozed) showToast(report);
  else undoOfferOf(departure)(report, () => commit(accountId, new Map(), () => restoreMailboxes(accountId, emails)));
  return commit(accountId, folder && !wasSnoozed ? leavePatches(departure) : new Map(), () => snooze(departure, until));
}
