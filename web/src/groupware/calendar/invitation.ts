/* Connects an invitation in a message with the calendar.  The node says how the two stand to each other.  The message is not proved
 * to be genuine, so it changes the calendar only when the user says so. */
import { t } from '../../i18n.ts';
import { isSameAddress, sendingAccountFor } from '../../mail/identities.ts';
import type { Calendar } from '../../mail/invitation/calendar.ts';
import { ownAccountId, session } from '../../mail/jmap.ts';
import type { Id } from '../../mail/types.ts';
import { RequestError } from '../../node.ts';
import { loadNodeTexts, nodePhrase } from '../../node_texts.ts';
import { importFile } from '../collection_menu.tsx';
import { type Collection, calendars, noteChange } from '../collections.ts';
import { type Component, parse } from '../content.ts';
import { documentOf, send, textOf } from '../dav.ts';
import { fetchResource, type Resource, save } from '../resources.ts';
import { loadBusyTimes, rangeOf, takenOf, upcomingSpans } from './availability.ts';
import { touch } from './draft.ts';
import { inOrder, loadOccurrences, type Occurrence, type Span } from './occurrences.ts';
import { isBusyTime, ownAnswer, ownersOf, setAnswer } from './people.ts';
import { Series } from './series.ts';

export const CONFLICTS_MAX = 5;

export interface Standing {
  state: 'new' | 'added' | 'waiting' | 'outdated' | 'cancelled' | 'refused';
  cause: string; // of a refusal
  copy?: { calendar: Collection; resource: Resource };
  answer: string; // that the calendar has to this message; or empty
}

/* The mail of a shared mailbox goes with its calendars.  The default one comes first. */
async function calendarsOf(accountId: Id): Promise<[Collection, ...Collection[]]> {
  const account = sendingAccountFor(accountId);
  const name = session.get()?.accounts[account]?.name ?? '';
  const [first, ...others] = (await calendars.load()).filter(
    ({ isOwn, owner, isWritable }) => isWritable && (account === ownAccountId() ? isOwn : isSameAddress(owner, name)),
  );

  if (!first) throw new RequestError(t('There is no calendar that you may change.'));
  return [first, ...others];
}

/* Returns the message's file without its other events. */
function partOf({ text, positions }: Calendar): Component {
  const root = parse(text);
  const events = root.within('VEVENT');

  root.children = [...root.within('VTIMEZONE'), ...positions.flatMap((position) => events[position] ?? [])];
  return root;
}

function post({ href }: Collection, action: 'invitation' | 'apply', message: Calendar): Promise<Response> {
  return send('POST', `${href}?${action}`, String(partOf(message)), { 'Content-Type': 'text/calendar' });
}

/* Returns the stored event with each of the dates that the message is about in focus, or else once as a whole. */
function focusesOf(root: Component, message: Calendar): Series[] {
  if (!message.isInstance) return [new Series(root)];
  return partOf(message)
    .within('VEVENT')
    .map((event) => new Series(root, event.first('RECURRENCE-ID')));
}

export async function loadStanding(accountId: Id, message: Calendar): Promise<Standing> {
  const among = await calendarsOf(accountId);
  const said = await documentOf(await post(among[0], 'invitation', message));
  const state = textOf(said, 'p:state') as Standing['state'];
  const calendar = among.find(({ leaf }) => leaf === textOf(said, 'p:calendar'));

  if (state === 'refused') await loadNodeTexts();
  const cause = state === 'refused' ? nodePhrase(textOf(said, 'p:cause')) : '';

  if (!calendar) return { state, cause, answer: '' };
  const resource = await fetchResource(calendar.href + encodeURIComponent(textOf(said, 'p:name')));
  const [series] = state === 'added' ? focusesOf(parse(resource.text), message) : [];

  return { state, cause, copy: { calendar, resource }, answer: series ? ownAnswer(series.focused(), calendar) : '' };
}

/* Returns the events that are in the way, on the first dates that have any. */
export async function loadConflicts(accountId: Id, message: Calendar): Promise<Occurrence[]> {
  const among = await calendarsOf(accountId);
  const owner = ownersOf(among[0])[0] ?? '';
  const counted = among.filter(({ countsAsBusy, isOwn }) => countsAsBusy || !isOwn);
  const spans = upcomingSpans(message);
  const busy =
    spans.length > 1 ? (await loadBusyTimes([owner], rangeOf(spans), message.uid)).get(owner.toLowerCase()) : undefined;
  const suspects: Span[] = busy ? takenOf(spans, busy) : spans;
  const found = await Promise.all(suspects.slice(0, CONFLICTS_MAX).map((span) => loadOccurrences(counted, span)));

  return inOrder(
    found.flat().filter(({ event, calendar }) => event.text('UID').trim() !== message.uid && isBusyTime(event, calendar)),
  );
}

/* Stores what the message says about its event: an invitation, an update, a cancellation, a reply, or just the event. */
export async function applyMessage(accountId: Id, message: Calendar): Promise<void> {
  const [calendar] = await calendarsOf(accountId);

  await post(calendar, 'apply', message).finally(() => noteChange(calendar.href));
}

/* Imports all events of the files into the default calendar. */
export async function importAll(accountId: Id, messages: Calendar[]): Promise<void> {
  await importFile((await calendarsOf(accountId))[0], new Blob([...new Set(messages.map(({ text }) => text))]));
}

/* Records an answer that has been mailed, as given by `address`.  A declined invitation is not added. */
export async function recordInCalendar(accountId: Id, message: Calendar, address: string, answer: string): Promise<void> {
  const known = await loadStanding(accountId, message);

  if (known.state === 'refused' || (known.state === 'new' && answer === 'DECLINED')) return;
  if (known.state !== 'added') await applyMessage(accountId, message);
  const { copy } = known.state === 'added' ? known : await loadStanding(accountId, message);

  if (!copy) throw new RequestError(t('This entry has been deleted or moved meanwhile.'));
  const root = parse(copy.resource.text);

  for (const event of focusesOf(root, message).flatMap((series) => series.targets(message.isInstance ? 'one' : 'all'))) {
    setAnswer(event, [address, ...ownersOf(copy.calendar)], answer);
    touch(event);
  }
  await save(copy.resource, root, { isSilent: true });
}
