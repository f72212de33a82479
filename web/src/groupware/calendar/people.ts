/* The organizer and the attendees of a meeting. */
import { isSameAddress } from '../../mail/identities.ts';
import { type Participant, participantOf } from '../../mail/invitation/participant.ts';
import { type Collection, principal } from '../collections.ts';
import { type Component, type Line, paramOf, withParams } from '../content.ts';

export interface Attendee extends Participant {
  isRoom: boolean;
}

export function attendeeOf(line: Line): Attendee {
  return {
    ...participantOf(line.value, (name) => paramOf(line, name)),
    isRoom: paramOf(line, 'CUTYPE').toUpperCase() === 'ROOM',
  };
}

/* Returns the addresses of whoever owns the calendar. */
export function ownersOf(calendar: Collection): string[] {
  return calendar.isOwn ? principal().addresses : [calendar.owner];
}

export function findLine(event: Component, name: 'ORGANIZER' | 'ATTENDEE', addresses: string[]): Line | undefined {
  return event.all(name).find((line) => {
    const { email, uri } = attendeeOf(line);

    return addresses.some((address) => isSameAddress(address, email || uri));
  });
}

/* True if somebody else than the calendar's owner decides about the event. */
export function isInvitation(event: Component, calendar: Collection): boolean {
  return Boolean(event.first('ORGANIZER') && event.first('ATTENDEE') && !findLine(event, 'ORGANIZER', ownersOf(calendar)));
}

/* Returns the answer of the calendar's owner; empty if the event is no invitation. */
export function ownAnswer(event: Component, calendar: Collection): string {
  if (calendar.isSubscription || !isInvitation(event, calendar)) return '';
  return paramOf(findLine(event, 'ATTENDEE', ownersOf(calendar)), 'PARTSTAT').toUpperCase() || 'NEEDS-ACTION';
}

/* A copy from an earlier release may not list the member of an invited group, who is added under the first of `addresses`. */
export function setAnswer(event: Component, addresses: string[], answer: string): void {
  const line = findLine(event, 'ATTENDEE', addresses);

  if (line) event.change(line, { params: withParams(line.params, { PARTSTAT: answer, RSVP: '' }) });
  else event.add('ATTENDEE', `mailto:${addresses[0]}`, `;PARTSTAT=${answer}`);
}

export function isBusyTime(event: Component, calendar: Collection): boolean {
  return (
    event.word('TRANSP') !== 'TRANSPARENT' && event.word('STATUS') !== 'CANCELLED' && ownAnswer(event, calendar) !== 'DECLINED'
  );
}

export function lacksRoom(event: Component): boolean {
  return event
    .all('ATTENDEE')
    .map(attendeeOf)
    .some(({ isRoom, status }) => isRoom && status === 'DECLINED');
}

/* For a new event that was copied from one at another time.  In a stored event, the node resets the answers. */
export function askAnew(event: Component): void {
  const organizer = event.first('ORGANIZER')?.value.toLowerCase();

  for (const line of event.all('ATTENDEE'))
    if (organizer && line.value.toLowerCase() !== organizer)
      event.change(line, { params: withParams(line.params, { PARTSTAT: 'NEEDS-ACTION', RSVP: 'TRUE' }) });
}
