/* Expands recurrence rules (RFC 5545 3.3.10) within a budget: ical.js searches forever for "every 30 February".
 *
 * A "wall time" is what a clock shows, in no particular zone, counted in milliseconds as if it were UTC. */
import ICAL from 'ical.js';

export type Rule = InstanceType<typeof ICAL.Recur>;

const STEPS_MAX = 10_000; // for one calendar; a daily event of 25 years fits
const INTERVAL_MAX = 400; // the cost of a step grows with the interval

/* "2026-12-24T18:00:00Z" → its wall time; "2026-12-24" → midnight.  NaN: it is not a date. */
export function wallTime(value: unknown): number {
  const [, date, time = '00:00', seconds = ':00'] = String(value).match(/^(\d{4}-\d\d-\d\d)(?:T(\d\d:\d\d)(:\d\d)?)?/) ?? [];

  return date ? Date.parse(`${date}T${time}${seconds}Z`) : Number.NaN;
}

export class Expander {
  private stepsLeft = STEPS_MAX;

  private spend(steps: number): void {
    this.stepsLeft -= steps;
    if (this.stepsLeft < 0) throw new RangeError('the rule takes too long');
  }

  private iterator(rule: Rule, start: number): InstanceType<typeof ICAL.RecurIterator> {
    const spend = this.spend.bind(this);
    const endless = rule.clone();
    const weight = 1 + Math.floor(Object.values(rule.parts).flat().length / 8);

    class Bounded extends ICAL.RecurIterator {
      override check_contracting_rules(): boolean {
        spend(weight);
        return super.check_contracting_rules();
      }

      override expand_year_days(year: number): number {
        spend(10 * weight);
        return super.expand_year_days(year);
      }

      override increment_month(): void {
        spend(10 * weight);
        super.increment_month();
      }
    }
    if (rule.interval > INTERVAL_MAX) throw new RangeError('the interval is too long');
    endless.until = null;
    return new Bounded({ rule: endless, dtstart: ICAL.Time.fromJSDate(new Date(start), true) });
  }

  /* Yields the wall times of a rule from `start` on.  UNTIL is left to the caller, who knows the zone.  Throws if the rule is
   * invalid or the budget is spent. */
  *expand(rule: Rule, start: number): Generator<number> {
    const iterator = this.iterator(rule, start);

    for (let time = iterator.next(); time; time = iterator.next()) yield wallTime(time.toString());
  }
}
