/* What the grid and the agenda show: occurrences, and the busy times of colleagues. */
import { t } from '../../i18n.ts';
import { loadColleagues } from '../../mail/contacts.ts';
import { COLOURS } from '../collections.ts';
import { loadBusyTimes } from './availability.ts';
import { clock, fullDay } from './days.ts';
import { type Occurrence, type Span, titleOf } from './occurrences.ts';
import { isInvitation, lacksRoom, ownAnswer } from './people.ts';

export interface Entry {
  title: string;
  start: number;
  end: number;
  isAllDay: boolean;
  colour: string;
  owner: string;
  state: '' | 'unanswered' | 'tentative' | 'declined' | 'cancelled' | 'roomless' | 'busy';
  occurrence?: Occurrence; // undefined: only the time is known
}

export interface Colleague {
  address: string;
  name: string;
  colour: string;
  busy?: Span[]; // undefined: unknown
}

function stateOf({ event, calendar }: Occurrence): Entry['state'] {
  const answers: Record<string, Entry['state']> = {
    'NEEDS-ACTION': 'unanswered',
    TENTATIVE: 'tentative',
    DECLINED: 'declined',
  };

  return event.word('STATUS') === 'CANCELLED'
    ? 'cancelled'
    : (answers[ownAnswer(event, calendar)] ?? (lacksRoom(event) ? 'roomless' : ''));
}

export function entryOfOccurrence(occurrence: Occurrence): Entry {
  const { start, end, isAllDay, calendar } = occurrence;

  return {
    title: titleOf(occurrence),
    start,
    end,
    isAllDay,
    colour: calendar.colour,
    owner: calendar.owner,
    state: stateOf(occurrence),
    occurrence,
  };
}

export function isMovable({ occurrence }: Entry): boolean {
  return Boolean(occurrence?.isWritable && !isInvitation(occurrence.event, occurrence.calendar));
}

/* Calendars take their colours from the start of the list. */
export const colourOfColleague = (index: number): string => COLOURS.at(-1 - (index % COLOURS.length)) ?? '';

export async function loadBusyColleagues(addresses: string[], span: Span): Promise<Colleague[]> {
  if (addresses.length === 0) return [];
  const [busy, known] = await Promise.all([loadBusyTimes(addresses, span), loadColleagues()]);

  return addresses.map((address, i) => ({
    address,
    name: known.find(({ email }) => email === address)?.name || address,
    colour: colourOfColleague(i),
    busy: busy.get(address.toLowerCase()),
  }));
}

export function entriesOfColleague({ address, name, colour, busy = [] }: Colleague): Entry[] {
  return busy.map(([start, end]) => ({ title: name, start, end, isAllDay: false, colour, owner: address, state: 'busy' }));
}

export function describeState({ state }: Entry): string {
  const states = {
    unanswered: t('not answered'),
    tentative: t('maybe'),
    declined: t('declined'),
    cancelled: t('cancelled'),
    busy: t('busy'),
    roomless: t('room declined'),
  };

  return state && states[state];
}

/* For screen readers, which do not see where it stands in the grid. */
export function labelOf(entry: Entry): string {
  const { title, start, end, isAllDay } = entry;
  const time = isAllDay ? t('All day') : `${clock.format(start)}–${clock.format(end)}`;

  return [title, time, fullDay.format(start), describeState(entry)].filter(Boolean).join(', ');
}
