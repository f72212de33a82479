/* The values of settings: lists, and sizes and times (lib/base/user_input.h) as a number and a unit in the user's language. */
import { size } from '../format.ts';
import { locale } from '../i18n.ts';

/* What a number without a unit means. */
export type Measure = 'bytes' | 'seconds' | 'days';

export interface Unit {
  suffix: string; // for the node
  factor: number;
  label: string;
  format: (n: number) => string;
}

const DAY_S = 86400;
const SECONDS = { s: 1, mi: 60, h: 3600, d: DAY_S, w: 7 * DAY_S, mo: 30 * DAY_S, y: 365 * DAY_S }; // by their first letters
const BYTES = { k: 2 ** 10, m: 2 ** 20, g: 2 ** 30, t: 2 ** 40 };

/* "{a, "b, c"}" → ['a', '"b, c"'] */
export function itemsOf(list: string): string[] {
  return (list.replace(/^\{(.*)\}$/, '$1').match(/"(?:[^"\\]|\\.)*"|[^,\s][^,]*/g) ?? []).map((item) => item.trim());
}

function timeUnit(suffix: string, factor: number, unit: string): Unit {
  const { format } = new Intl.NumberFormat(locale, { style: 'unit', unit, unitDisplay: 'long' });

  return { suffix, factor, format, label: format(2).replace(/^2\s/, '') };
}

function sizeUnit(suffix: string, factor: number): Unit {
  const label = size(factor).replace(/^1\s/, '');

  return { suffix, factor, label, format: (n) => `${n.toLocaleString(locale)} ${label}` };
}

/* Returns the units to choose from, smallest first. */
export function unitsOf(measure: Measure): Unit[] {
  const long = [timeUnit('h', SECONDS.h, 'hour'), timeUnit(' days', DAY_S, 'day')];

  if (measure === 'bytes') return [sizeUnit('K', BYTES.k), sizeUnit('M', BYTES.m), sizeUnit('G', BYTES.g)];
  return measure === 'days' ? long : [timeUnit('', 1, 'second'), timeUnit('min', SECONDS.mi, 'minute'), ...long];
}

/* Returns a value in the largest unit that divides it: "240" → 4 minutes.  Undefined: there is none, as for "never". */
export function amountOf(value: string, measure: Measure): [n: number, unit: Unit] | undefined {
  const [, digits, word = ''] = /^(\d+) *([a-z]*)$/.exec(value.toLowerCase()) ?? [];
  const bare = measure === 'days' ? DAY_S : 1;
  const named = Object.entries(measure === 'bytes' ? BYTES : SECONDS).find(([start]) => word.startsWith(start));
  const total = Number(digits) * (word ? Number(named?.[1]) : bare);
  const unit = unitsOf(measure).findLast(({ factor }) => (total === 0 ? factor === bare : total % factor === 0));

  return unit && [total / unit.factor, unit];
}

/* "240" → "4 minutes" */
export function withUnit(value: string, measure: Measure): string {
  const [n = 0, unit] = amountOf(value, measure) ?? [];

  return unit?.format(n) ?? value;
}
