/* Connects an invitation in a message with the calendar.  The message is not proved to be genuine, so it changes the calendar only
 * when the user says so. */
import { t } from '../../i18n.ts';
import { isSameAddress, sendingAccountFor } from '../../mail/identities.ts';
import type { Calendar } from '../../mail/invitation/calendar.ts';
import { ownAccountId, session } from '../../mail/jmap.ts';
import type { Id } from '../../mail/types.ts';
import { RequestError } from '../../node.ts';
import { type Collection, calendars, noteChange } from '../collections.ts';
import { type Component, parse } from '../content.ts';
import { escapeXml, send } from '../dav.ts';
import { type Resource, save } from '../resources.ts';
import { touch } from './draft.ts';
import { inOrder, loadOccurrences, type Occurrence, queryEvents, type Span } from './occurrences.ts';
import { attendeeOf, findLine, isBusyTime, ownAnswer, ownersOf, setAnswer } from './people.ts';
import { Series } from './series.ts';
import { zoneOf } from './times.ts';

interface Copy {
  calendar: Collection;
  resource: Resource;
  series: Series; // with the occurrence that the message is about
}

/* How a message stands to the calendar. */
export interface Standing {
  // "foreign": another organizer's event has its UID.  "unlisted": a reply from somebody who is no attendee.
  state: 'absent' | 'current' | 'news' | 'outdated' | 'cancelled' | 'foreign' | 'unlisted';
  answer: string; // that the calendar has
  calendar?: Collection;
  conflicts: Occurrence[];
}

/* The mail of a shared mailbox goes with its calendars. */
async function calendarsOf(accountId: Id): Promise<Collection[]> {
  const account = sendingAccountFor(accountId);
  const name = session.get()?.accounts[account]?.name ?? '';

  return (await calendars.load()).filter(
    ({ isOwn, owner, isWritable }) => isWritable && (account === ownAccountId() ? isOwn : isSameAddress(owner, name)),
  );
}

function mainOf(message: Calendar): Component {
  return new Series(parse(message.text)).focused();
}

/* As at the node, a restored copy counts only for a reply that has no other place. */
async function findCopy(among: Collection[], message: Calendar): Promise<Copy | undefined> {
  const said = parse(message.text);
  const uid = said.within('VEVENT')[0]?.text('UID').trim() ?? '';
  const match = `<c:prop-filter name="UID"><c:text-match collation="i;octet" match-type="equals">${escapeXml(uid)}</c:text-match></c:prop-filter>`;
  const id = message.isInstance ? said.within('VEVENT')[0]?.first('RECURRENCE-ID') : undefined;
  const originals = among.filter(({ isRestored }) => !isRestored);
  const restored = among.filter(({ isRestored }) => isRestored && message.method === 'REPLY');

  for (const calendar of uid ? [...originals, ...restored] : []) {
    const [resource] = await queryEvents(calendar, `<c:comp-filter name="VEVENT">${match}</c:comp-filter>`);

    if (resource) return { calendar, resource, series: new Series(parse(resource.text), id) };
  }
  return undefined;
}

function stateOf(message: Calendar, { series }: Copy): Standing['state'] {
  const event = series.focused();
  const sequence = Number(event.text('SEQUENCE')) || 0;
  const [replier] = message.attendees;
  const recorded = replier && findLine(event, 'ATTENDEE', [replier.email]);

  if (!findLine(event, 'ORGANIZER', [message.organizer?.email ?? ''])) return 'foreign';
  if (event.word('STATUS') === 'CANCELLED' && message.sequence <= sequence) return 'cancelled';
  if (message.sequence < sequence) return 'outdated';
  if (message.method === 'REPLY')
    return !recorded ? 'unlisted' : attendeeOf(recorded).status === replier.status ? 'current' : 'news';
  if (message.isCancelled) return series.isExcluded() ? 'cancelled' : 'news';
  return message.sequence > sequence || differs(mainOf(message), event) ? 'news' : 'current';
}

/* Some organizers do not raise SEQUENCE for a new place or title. */
function differs(said: Component, stored: Component): boolean {
  return (
    said.text('DTSTAMP') > stored.text('DTSTAMP') &&
    ['SUMMARY', 'LOCATION'].some((name) => said.text(name) !== stored.text(name))
  );
}

/* Of a series, only the next dates are looked at. */
async function findConflicts(among: Collection[], { schedule, text }: Calendar): Promise<Occurrence[]> {
  if (!schedule) return [];
  const { start, end, isAllDay, recurrence } = schedule;
  const uid = parse(text).within('VEVENT')[0]?.text('UID');
  const instant = (time: number): number => (isAllDay ? zoneOf('')(time) : time);
  const spans = (recurrence?.upcoming.length ? recurrence.upcoming : [start]).map(
    (at): Span => [instant(at), instant(at + end - start)],
  );
  const counted = among.filter(({ countsAsBusy, isOwn }) => countsAsBusy || !isOwn);
  const found = await Promise.all(spans.map((span) => loadOccurrences(counted, span)));

  return inOrder(found.flat().filter(({ event, calendar }) => event.text('UID') !== uid && isBusyTime(event, calendar)));
}

export async function loadStanding(accountId: Id, message: Calendar): Promise<Standing> {
  const among = await calendarsOf(accountId);
  const isOffer = message.method !== 'REPLY' && !message.isCancelled;
  const [copy, conflicts] = await Promise.all([findCopy(among, message), isOffer ? findConflicts(among, message) : []]);

  if (!copy) return { state: 'absent', answer: '', conflicts };
  return {
    state: stateOf(message, copy),
    answer: ownAnswer(copy.series.focused(), copy.calendar),
    calendar: copy.calendar,
    conflicts,
  };
}

async function post(calendar: Collection | undefined, action: 'apply' | 'import', { text }: Calendar): Promise<void> {
  if (!calendar) throw new RequestError(t('There is no calendar that you may change.'));
  await send('POST', `${calendar.href}?${action}`, action === 'apply' ? String(parse(text)) : text, {
    'Content-Type': 'text/calendar',
  });
  await noteChange(calendar.href);
}

/* Stores what the message says: an invitation, an update, a cancellation or a reply; or else the events of a plain file. */
export async function applyMessage(accountId: Id, message: Calendar): Promise<void> {
  const among = await calendarsOf(accountId);
  const isScheduling = ['REQUEST', 'CANCEL', 'REPLY'].includes(message.method) && message.organizer;

  await post((await findCopy(among, message))?.calendar ?? among[0], isScheduling ? 'apply' : 'import', message);
}

/* Records an answer that has been mailed, as given by `address`.  A declined invitation is not added. */
export async function recordInCalendar(accountId: Id, message: Calendar, address: string, answer: string): Promise<void> {
  const among = await calendarsOf(accountId);
  const known = await findCopy(among, message);
  const state = known ? stateOf(message, known) : 'absent';

  if (state === 'foreign' || (state === 'absent' && answer === 'DECLINED')) return;
  if (state === 'absent' || state === 'news') await post(known?.calendar ?? among[0], 'apply', message);
  const copy = await findCopy(among, message);

  if (!copy) return;
  for (const event of copy.series.targets(message.isInstance ? 'one' : 'all')) {
    setAnswer(event, [address, ...ownersOf(copy.calendar)], answer);
    touch(event);
  }
  await save(copy.resource, copy.series.root, { isSilent: true });
}
