/* Searches the titles, places, notes and people of events. */
import { fold } from '../../format.ts';
import { readCalendar } from '../../mail/invitation/calendar.ts';
import type { Collection } from '../collections.ts';
import { type Component, parse, unescapeText } from '../content.ts';
import { escapeXml } from '../dav.ts';
import type { Resource } from '../resources.ts';
import { inOrder, type Occurrence, occurrenceOf, queryEvents } from './occurrences.ts';
import { attendeeOf } from './people.ts';
import { Series } from './series.ts';
import { writeUtc } from './times.ts';

const TEXTS = ['SUMMARY', 'LOCATION', 'DESCRIPTION'];
const PEOPLE = ['ORGANIZER', 'ATTENDEE'];

function filterFor(word: string): string {
  const match = `<c:text-match collation="i;unicode-casemap">${escapeXml(word)}</c:text-match>`;
  const byValue = [...TEXTS, ...PEOPLE].map((name) => `<c:prop-filter name="${name}">${match}</c:prop-filter>`);
  const byName = PEOPLE.map(
    (name) => `<c:prop-filter name="${name}"><c:param-filter name="CN">${match}</c:param-filter></c:prop-filter>`,
  );

  return `<c:comp-filter name="VEVENT" test="anyof">${[...byValue, ...byName].join('')}</c:comp-filter>`;
}

function hasWords(event: Component, words: string[]): boolean {
  const texts = TEXTS.flatMap((name) => event.all(name)).map(({ value }) => unescapeText(value));
  const people = PEOPLE.flatMap((name) => event.all(name).map(attendeeOf)).map(({ name, email }) => `${name ?? ''} ${email}`);
  const all = fold([...texts, ...people].join(' '));

  return words.every((word) => all.includes(fold(word)));
}

/* A series stands for its next occurrence or, if it is over, its first. */
function nextOf(master: Component, { text }: Resource, root: Component): Component {
  const schedule = readCalendar(text, Date.now())?.schedule;
  const next = schedule?.recurrence?.upcoming[0];
  const id = next === undefined ? master.first('DTSTART') : { group: '', name: '', params: '', value: writeUtc(next) };

  return new Series(root, id).focused();
}

function matchesIn(calendar: Collection, resource: Resource, words: string[]): Occurrence[] {
  const root = parse(resource.text);
  const found = root.within('VEVENT').filter((event) => hasWords(event, words));
  const master = found.find((event) => event.first('RRULE'));

  return (master ? [nextOf(master, resource, root)] : found).map((event) => occurrenceOf(calendar, resource, event, root));
}

/* Returns those to come, soonest first; then the past ones, latest first.  The node looks for the longest word. */
export async function searchEvents(calendars: Collection[], text: string): Promise<Occurrence[]> {
  const words = text.normalize().split(/\s+/).filter(Boolean);
  const filter = filterFor(words.toSorted((a, b) => b.length - a.length)[0] ?? '');
  const found = await Promise.all(
    calendars.map(async (calendar) => (await queryEvents(calendar, filter)).flatMap((one) => matchesIn(calendar, one, words))),
  );
  const all = inOrder(found.flat());
  const today = new Date().setHours(0, 0, 0, 0);

  return [...all.filter(({ end }) => end > today), ...all.filter(({ end }) => end <= today).reverse()];
}
