/* Applies a change of one occurrence to its series: to that one, to it and the following ones, or to all.
 *
 * The *master* has the rule, and each *override* replaces one occurrence.  An occurrence's *id* is the wall time, in the master's
 * zone, at which the rule has it begin. */
import ICAL from 'ical.js';

import { Expander } from '../../mail/invitation/rules.ts';
import { DAY_MS } from '../../time.ts';
import type { Component, Line } from '../content.ts';
import { type Draft, isSame, readDraft, touch, writeDraft } from './draft.ts';
import { askAnew } from './people.ts';
import { moverOf, nearestDay, readUntil, ruleParts, weekdayOf, withParts, withStart, writeUntil } from './rule.ts';
import { addTime, readWhen, type When, wallsOf, writeWhen } from './times.ts';

export type Scope = 'one' | 'following' | 'all';

const DATE_LISTS = ['EXDATE', 'RDATE'];

/* An event, with one of its occurrences in focus.  Methods change `root`. */
export class Series {
  private readonly master: Component | undefined; // an attendee of single occurrences has none
  private readonly when: When;
  private readonly id: number | undefined;

  /* `recurrenceId`: of the occurrence, in any zone; undefined for the event as a whole. */
  constructor(
    readonly root: Component,
    recurrenceId?: Line,
  ) {
    this.master = this.events().find((event) => !event.first('RECURRENCE-ID'));
    this.when = readWhen(this.master ?? this.events()[0] ?? root, root);
    [this.id] = wallsOf(recurrenceId, this.when, root);
  }

  events(): Component[] {
    return this.root.within('VEVENT');
  }

  private idOf(event: Component): number | undefined {
    return wallsOf(event.first('RECURRENCE-ID'), this.when, this.root)[0];
  }

  private get rule(): string {
    return this.master?.first('RRULE')?.value ?? '';
  }

  /* Returns the RECURRENCE-ID that the occurrence has in another version of the event, if the series was moved there. */
  idIn(root: Component): Line | undefined {
    const { when } = new Series(root);
    const carrier = root.copy().remove('RECURRENCE-ID');

    if (this.id === undefined || !this.master || when.start === this.when.start) return undefined;
    addTime(carrier, 'RECURRENCE-ID', moverOf(this.rule, this.when.start, when.start)(this.id), when);
    return carrier.first('RECURRENCE-ID');
  }

  /* Returns the choices for a change; none if there is nothing to choose. */
  scopes(): Scope[] {
    if (this.id === undefined || !this.master) return [];
    return this.rule && this.id > this.when.start ? ['one', 'following', 'all'] : ['one', 'all'];
  }

  /* Returns the occurrence: its override, or a new one that is not yet part of the event. */
  focused(): Component {
    const stored = this.events().find((event) => this.idOf(event) === this.id);
    const { id = 0, when } = this;

    if (stored) return stored;
    const single = (this.master ?? this.events()[0] ?? this.root)
      .copy()
      .remove('RRULE', 'EXRULE', 'RECURRENCE-ID', ...DATE_LISTS);

    addTime(single, 'RECURRENCE-ID', id, when);
    writeWhen(single, { ...when, start: id, end: id + when.end - when.start });
    return single;
  }

  draft(): Draft {
    const draft = readDraft(this.focused(), this.root, '');

    const isPrivate = this.events().some((event) => readDraft(event, this.root, '').isPrivate);

    return { ...draft, isPrivate, rule: withStart(this.rule, this.id ?? draft.when.start, draft.when.start) };
  }

  /* Returns what a change in this scope touches, having added an override if need be. */
  targets(scope: Scope): Component[] {
    const event = this.focused();

    if (scope !== 'one') return this.events();
    if (!this.events().includes(event)) this.root.children.push(event);
    return [event];
  }

  /* Rewrites the master's exceptions and additions.  `convert` returns undefined for those that are to go. */
  private mapDates(convert: (wall: number) => number | undefined, when = this.when): void {
    const { master, root } = this;

    for (const name of DATE_LISTS) {
      const walls = master?.all(name).flatMap((line) => wallsOf(line, this.when, root).filter(Number.isFinite).map(convert));

      master?.remove(name);
      for (const wall of walls ?? []) if (master && wall !== undefined) addTime(master, name, wall, when);
    }
  }

  /* Drops the exceptions, additions and overrides whose ids are not wanted. */
  private keepOnly(isWanted: (id: number) => boolean): void {
    this.mapDates((wall) => (isWanted(wall) ? wall : undefined));
    this.root.children = this.root.children.filter((child) => !child.first('RECURRENCE-ID') || isWanted(this.idOf(child) ?? 0));
  }

  /* Moves the series along with the occurrence.  Overrides with a time of their own keep it. */
  private moveAll(master: Component, to: When): void {
    const { when, root, rule, id = when.start } = this;
    const move = moverOf(rule, id, to.start);
    const moved = (wall: number): When => ({ ...to, start: move(wall), end: move(wall) + to.end - to.start });
    const until = readUntil(rule, when, root);
    const last = until && nearestDay(rule, when.start + Math.floor((until - when.start) / DAY_MS) * DAY_MS, id, -1);
    const next = withStart(rule, id, to.start);

    this.mapDates(move, to);
    for (const event of this.events().filter((other) => other !== master)) {
      const own = this.idOf(event) ?? 0;
      const [start, end] = ['DTSTART', 'DTEND'].map((name) => wallsOf(event.first(name), when, root)[0]);

      if (own === id || (start === own && end === own + when.end - when.start)) {
        writeWhen(event, moved(own));
        askAnew(event);
      }
      addTime(event.remove('RECURRENCE-ID'), 'RECURRENCE-ID', move(own), to);
    }
    writeWhen(master, moved(when.start));
    master.set('RRULE', last ? withParts(next, { UNTIL: writeUntil(move(last), to, root) }) : next);
  }

  /* The start counts as an occurrence, so it goes to the first day that the new rule has. */
  private replaceRule(master: Component, { rule, when: { start: like } }: Draft): void {
    const when = readWhen(master, this.root);
    const start = nearestDay(rule, when.start, like);

    if (start !== when.start) writeWhen(master, { ...when, start, end: start + when.end - when.start });
    master.set('RRULE', rule);
  }

  /* Without a rule, the occurrence is all that remains. */
  private endRepetition(master: Component, when: When): void {
    this.keepOnly(() => false);
    writeWhen(master.remove('RRULE'), when);
  }

  change(was: Draft, is: Draft, scope: 'one' | 'all'): void {
    const master = scope === 'all' ? this.master : undefined;
    const hasMoved = !isSame(was.when, is.when);

    for (const event of this.targets(scope)) writeDraft(event, was, is);
    // The node hides the whole event if any part of it is private.
    if (is.isPrivate !== was.isPrivate)
      for (const event of this.events()) event.set('CLASS', is.isPrivate ? 'PRIVATE' : 'PUBLIC');
    if (!master) {
      if (hasMoved) writeWhen(this.focused(), is.when);
      return;
    }
    if (this.rule && !is.rule) {
      this.endRepetition(master, is.when);
      return;
    }
    if (hasMoved) this.moveAll(master, is.when);
    if (changesRule(was, is)) this.replaceRule(master, is);
  }

  /* True if the occurrence has been taken out of the series. */
  isExcluded(): boolean {
    return Boolean(
      this.master?.all('EXDATE').some((line) => wallsOf(line, this.when, this.root).some((wall) => wall === this.id)),
    );
  }

  deleteOne(): void {
    this.root.children = this.root.children.filter((child) => child.name !== 'VEVENT' || this.idOf(child) !== this.id);
    if (!this.master || this.id === undefined) return;
    addTime(this.master, 'EXDATE', this.id, this.when);
    touch(this.master);
  }

  /* Ends the series before the occurrence. */
  deleteFollowing(): void {
    const { master, when, id = 0 } = this;
    const isSubDaily = /FREQ=(?:HOUR|MINUTE|SECOND)LY|BYHOUR/i.test(this.rule);
    const last = isSubDaily ? id - 1000 : Math.max(when.start, nearestDay(this.rule, id - DAY_MS, id, -1));

    this.keepOnly((wall) => wall < id);
    master?.set('RRULE', withParts(this.rule, { COUNT: '', UNTIL: writeUntil(last, when, this.root) }));
    if (master) touch(master);
  }

  private countBefore(id: number): number {
    let n = 0;

    for (const wall of new Expander().expand(ICAL.Recur.fromString(this.rule), this.when.start)) {
      if (wall >= id) break;
      n++;
    }
    return n;
  }

  /* Returns a new event with the occurrence and the following ones.  Its guests are asked anew. */
  following(uid: string): Series {
    const rest = new Series(this.root.copy());
    const { when, id = 0 } = this;
    const count = Number(ruleParts(this.rule).COUNT);

    rest.keepOnly((wall) => wall >= id);
    if (rest.master) writeWhen(rest.master, { ...when, start: id, end: id + when.end - when.start });
    if (count) rest.master?.set('RRULE', withParts(this.rule, { COUNT: String(count - this.countBefore(id)) }));
    for (const event of rest.events()) askAnew(event.set('UID', uid).remove('SEQUENCE'));
    return new Series(rest.root, this.focused().first('RECURRENCE-ID'));
  }
}

/* True if the rule differs by more than what follows from the new start. */
export function changesRule(was: Draft, is: Draft): boolean {
  return is.rule !== withStart(was.rule, was.when.start, is.when.start);
}

/* A series on several weekdays cannot follow one occurrence to another day. */
export function canMoveSeries(was: Draft, is: Draft): boolean {
  return (
    changesRule(was, is) || !ruleParts(was.rule).BYDAY?.includes(',') || weekdayOf(was.when.start) === weekdayOf(is.when.start)
  );
}
