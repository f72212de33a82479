/* When colleagues and rooms are busy (RFC 6638 5). */
import type { Address } from '../../mail/types.ts';
import { principal, withoutMailto } from '../collections.ts';
import { Component, parse } from '../content.ts';
import { ask, documentOf, findAll, prop, send, textOf, xml } from '../dav.ts';
import type { Span } from './occurrences.ts';
import { readWall, writeUtc } from './times.ts';

/* By address in lower case.  Whoever is missing has an unknown availability. */
export type BusyTimes = Map<string, Span[]>;

const ASKED_MAX = 100; // DAV_ATTENDEES_MAX

function spansOf(reply: string): Span[] {
  return parse(reply)
    .children.flatMap((child) => child.all('FREEBUSY'))
    .flatMap(({ value }) => value.split(','))
    .map((period) => period.split('/').map(readWall) as Span);
}

export async function loadBusyTimes(addresses: string[], [start, end]: Span): Promise<BusyTimes> {
  const root = new Component('VCALENDAR').add('VERSION', '2.0').add('METHOD', 'REQUEST');
  const question = new Component('VFREEBUSY').add('UID', crypto.randomUUID()).add('DTSTAMP', writeUtc(Date.now()));

  if (addresses.length === 0) return new Map();
  question.add('DTSTART', writeUtc(start)).add('DTEND', writeUtc(end)).add('ORGANIZER', `mailto:${principal().addresses[0]}`);
  for (const address of addresses.slice(0, ASKED_MAX)) question.add('ATTENDEE', `mailto:${address}`);
  root.children.push(question);
  const answer = await documentOf(await send('POST', principal().outbox, String(root), { 'Content-Type': 'text/calendar' }));

  return new Map(
    findAll(answer, 'c:response')
      .filter((one) => textOf(one, 'c:request-status').startsWith('2.'))
      .map((one) => [withoutMailto(textOf(one, 'd:href')).toLowerCase(), spansOf(textOf(one, 'c:calendar-data'))]),
  );
}

export async function loadRooms(): Promise<Address[]> {
  const search = `<d:property-search>${prop('c:calendar-user-type')}<d:match>ROOM</d:match></d:property-search>`;
  const wanted = prop('d:displayname', 's:email-address-set');
  const found = await ask('REPORT', '/dav/principals/', xml('d:principal-property-search', search + wanted), 0);

  return found
    .map((room) => ({ name: textOf(room, 'd:displayname'), email: textOf(room, 's:email-address') }))
    .filter(({ email }) => email);
}
