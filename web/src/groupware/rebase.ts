/* Repeats an edit on a newer version of an event or a contact.  As in the node's merge, only the fields that the edit has changed
 * are replaced. */
import type { Component, Line } from './content.ts';

const TIMES = ['DTSTART', 'DTEND', 'DURATION', 'RRULE'];
const SETS = ['ATTENDEE', 'EXDATE', 'MEMBER', 'X-ADDRESSBOOKSERVER-MEMBER'];

function fieldOf({ group, name, value }: Line): string {
  if (group) return group;
  if (SETS.includes(name)) return `${name}:${value.toLowerCase()}`;
  return TIMES.includes(name) ? 'DTSTART' : name;
}

/* All alarms are one field. */
function childFieldOf(child: Component): string {
  return `${child.name}:${child.text('RECURRENCE-ID')}${child.text('TZID')}`;
}

function rebaseList<T>(
  versions: T[][],
  keyOf: (item: T) => string,
  combine: (base: T[], edited: T[], current: T[]) => T[],
): T[] {
  const [base, edited, current] = versions.map((items) => Map.groupBy(items, keyOf));
  const result = new Map(current);

  for (const key of new Set([...(base?.keys() ?? []), ...(edited?.keys() ?? [])])) {
    const [was = [], is = []] = [base?.get(key), edited?.get(key)];

    if (JSON.stringify(was) !== JSON.stringify(is)) result.set(key, combine(was, is, result.get(key) ?? []));
  }
  return [...result.values()].flat();
}

function combineChildren([base]: Component[], edited: Component[], [current]: Component[]): Component[] {
  return base && current && edited[0]?.name === 'VEVENT' ? [rebase(base, edited[0], current)] : edited;
}

export function rebase(base: Component, edited: Component, current: Component): Component {
  const result = current.copy();

  result.lines = rebaseList([base.lines, edited.lines, current.lines], fieldOf, (_, lines) => lines);
  result.children = rebaseList([base.children, edited.children, current.children], childFieldOf, combineChildren);
  return result;
}
