/* Snoozing: mail waits in the mailbox Snoozed, and the server moves it back to the inbox at the chosen time. */
import { showDialog } from '../dialog.tsx';
import { t } from '../i18n.ts';
import { localTime, utcTime } from '../time.ts';
import type { Departure } from './actions.ts';
import { call, callSet, checkSet } from './jmap.ts';
import { inBatches } from './queries.ts';
import type { EmailSummary, Id, Mailbox } from './types.ts';
import { preferring } from './view.ts';

export interface SnoozeChoice {
  label: string;
  until: Date;
}

const MORNING = 8; // hours of the local day
const EVENING = 18;
const LATER_HOURS = 3;
const MONDAY = 1;
const SATURDAY = 6;

function dayAt(now: Date, daysAhead: number, hour: number): Date {
  return new Date(now.getFullYear(), now.getMonth(), now.getDate() + daysAhead, hour);
}

/* 1 to 7 */
function daysUntil(now: Date, weekday: number): number {
  return (weekday - now.getDay() + 7) % 7 || 7;
}

/* Returns the usual times, earliest first.  Those that make no sense now, or repeat another, are left out. */
export function snoozeChoices(now = new Date()): SnoozeChoice[] {
  const later = now.getHours() + LATER_HOURS;
  const toSaturday = daysUntil(now, SATURDAY);
  const toMonday = daysUntil(now, MONDAY);

  return [
    later < EVENING && { label: t('Later today'), until: dayAt(now, 0, later) },
    now.getHours() < EVENING - 1 && { label: t('This evening'), until: dayAt(now, 0, EVENING) },
    { label: t('Tomorrow'), until: dayAt(now, 1, MORNING) },
    toSaturday > 1 && toSaturday < toMonday && { label: t('This weekend'), until: dayAt(now, toSaturday, MORNING) },
    { label: t('Next week'), until: dayAt(now, toMonday > 1 ? toMonday : toMonday + 7, MORNING) },
  ].filter((choice): choice is SnoozeChoice => choice !== false);
}

/* Asks for a date and time.  Resolves to undefined if the dialog is cancelled. */
export async function askSnoozeTime(): Promise<Date | undefined> {
  const now = new Date();
  const values = await showDialog<{ until: string }>({
    title: t('Snooze until'),
    yes: t('Snooze'),
    field: {
      name: 'until',
      label: t('Date and time'),
      type: 'datetime-local',
      initial: localTime(dayAt(now, 1, MORNING)),
      min: localTime(now),
      max: '9999-01-01T00:00',
    },
  });

  return values && new Date(values.until);
}

/* Returns the id of the account's Snoozed mailbox, which is created on first use. */
async function snoozedMailboxId(accountId: Id, mailboxes: Mailbox[]): Promise<Id> {
  const known = mailboxes.find(({ role }) => role === 'snoozed');
  if (known) return known.id;

  // A retried request finds the name taken, so the mailbox is looked up whatever the outcome.
  const [response, { list }] = await call(
    ['Mailbox/set', { accountId, create: { snoozed: { name: 'Snoozed', isSubscribed: true } } }],
    ['Mailbox/get', { accountId, properties: ['role'] }],
  );
  const created = list.find(({ role }) => role === 'snoozed');

  if (created) return created.id;
  checkSet(response);
  throw new Error(t('This server cannot snooze mail.'));
}

/* Moves the Emails to Snoozed, or changes their time if they are there.  Moving them elsewhere cancels it. */
export async function snooze({ accountId, emails, sourcesOf }: Departure, until: Date): Promise<void> {
  if (!emails.length) return;
  const [{ list: mailboxes }] = await call(['Mailbox/get', { accountId, properties: ['role'] }]);
  const own = mailboxes.filter(({ role }) => role === 'sent' || role === 'drafts').map(({ id }) => id);
  const isReceived = (email: EmailSummary): boolean => sourcesOf(email).some((id) => !own.includes(id));
  const threads = [...Map.groupBy(emails, ({ threadId }) => threadId).values()];
  const chosen = threads.flatMap((thread) => preferring(thread, isReceived)); // the user's own replies stay out of the inbox
  const target = await snoozedMailboxId(accountId, mailboxes);
  const snoozed = { until: utcTime(until) };

  function patchOf(email: EmailSummary): [Id, object] {
    const stays = (id: Id): boolean => own.includes(id) || !sourcesOf(email).includes(id);
    const ids = [target, ...Object.keys(email.mailboxIds).filter(stays)];

    return [email.id, { mailboxIds: Object.fromEntries(ids.map((id) => [id, true])), snoozed }];
  }

  await inBatches(chosen, (batch) => callSet('Email/set', { accountId, update: Object.fromEntries(batch.map(patchOf)) }));
}
