/* The parts of the editor for an event's time and its repetition. */
import type { JSX } from 'preact';

import { Checkbox, Field } from '../../forms.tsx';
import { t } from '../../i18n.ts';
import { DAY_MS } from '../../time.ts';
import type { Component } from '../content.ts';
import { FIRST_DAY, formatDay } from './days.ts';
import {
  isInLastWeek,
  nthWeekdayOf,
  type RuleParts,
  readUntil,
  ruleParts,
  WEEKDAYS,
  weekdayOf,
  withParts,
  writeUntil,
} from './rule.ts';
import { HOUR_MS, OWN_ZONE, startOfDay, type When } from './times.ts';

const A_SUNDAY = Date.UTC(2024, 0, 7);
const WORKING_DAYS = 'MO,TU,WE,TH,FR';

const isoOf = (wall: number): string => new Date(wall).toISOString();
const dayName = (wall: number, weekday: 'long' | 'short'): string => formatDay(wall, { weekday, timeZone: 'UTC' });

interface WallFieldProps {
  label: string;
  type: 'date' | 'time';
  wall: number;
  onChange: (wall: number) => void;
}

/* Edits one half of a wall time.  While a year is typed, its first digits are not yet a date. */
function WallField({ label, type, wall, onChange }: WallFieldProps): JSX.Element {
  const [date, time] = [isoOf(wall).slice(0, 10), isoOf(wall).slice(11, 16)];
  const value = type === 'date' ? date : time;

  function onInput(typed: string): void {
    const next = Date.parse(type === 'date' ? `${typed}T${time}Z` : `${date}T${typed}Z`);

    if (typed && Number.isFinite(next) && !/^0\d{3}/.test(typed)) onChange(next);
  }

  return (
    <Field
      label={label}
      type={type}
      {...(type === 'date' && { min: '1000-01-01', max: '9999-12-30' })}
      required
      // A controlled value would interrupt the typing.
      elementRef={(input: HTMLInputElement | null) => {
        if (input && input !== document.activeElement) input.value = value;
      }}
      onInput={(event) => onInput(event.currentTarget.value)}
    />
  );
}

function withAllDay(when: When, isAllDay: boolean): When {
  const day = startOfDay(when.start);

  if (isAllDay) return { isAllDay, zone: '', start: day, end: Math.max(Math.ceil(when.end / DAY_MS) * DAY_MS, day + DAY_MS) };
  return { isAllDay, zone: OWN_ZONE, start: day + 9 * HOUR_MS, end: when.end - 14 * HOUR_MS };
}

export function WhenFields({ when, onChange }: { when: When; onChange: (when: When) => void }): JSX.Element {
  const { isAllDay, start, end, zone } = when;
  const lastDay = isAllDay ? DAY_MS : 0; // the form names the last day, not the one after it
  const moveStart = (wall: number): void => onChange({ ...when, start: wall, end: wall + end - start });
  const moveEnd = (wall: number): void => onChange({ ...when, end: wall + lastDay });
  const zones = new Set([zone, OWN_ZONE, 'UTC', ...Intl.supportedValuesOf('timeZone')]);

  return (
    <div class="when-fields">
      <WallField label={t('Start date')} type="date" wall={start} onChange={moveStart} />
      {!isAllDay && <WallField label={t('Start time')} type="time" wall={start} onChange={moveStart} />}
      <WallField label={t('End date')} type="date" wall={end - lastDay} onChange={moveEnd} />
      {!isAllDay && <WallField label={t('End time')} type="time" wall={end} onChange={moveEnd} />}
      <Checkbox label={t('All day')} checked={isAllDay} onChange={(e) => onChange(withAllDay(when, e.currentTarget.checked))} />
      {!isAllDay && (
        <Field
          label={t('Time zone')}
          value={zone}
          choices={[...zones].map((name) => [name, name.replaceAll('_', ' ') || t('Local time, wherever you are')])}
          onInput={(event) => onChange({ ...when, zone: event.currentTarget.value })}
        />
      )}
    </div>
  );
}

/* Repetition. ------------------------------------------------------------------------------------------------------- */

interface RepeatProps {
  rule: string;
  when: When; // of the date, as the rule has it
  root: Component;
  onChange: (rule: string) => void;
}

type Change = (parts: RuleParts) => void;

/* The choices, as the parts of a rule that say on which days it falls. */
function patternsFor(start: number): [pattern: string, text: string][] {
  const weekday = dayName(start, 'long');
  const positions = [t('weekday|first'), t('weekday|second'), t('weekday|third'), t('weekday|fourth')];
  const nth = (day: string): [string, string] => [
    `FREQ=MONTHLY;BYDAY=${day}`,
    t('Monthly on the {position} {weekday}', {
      position: positions[Number.parseInt(day, 10) - 1] ?? t('weekday|last'),
      weekday,
    }),
  ];

  return [
    ['', t('Does not repeat')],
    ['FREQ=DAILY', t('Daily')],
    [`FREQ=WEEKLY;BYDAY=${WORKING_DAYS}`, t('Every weekday')],
    ['FREQ=WEEKLY', t('Weekly')],
    ['FREQ=MONTHLY', t('Monthly on day {day}', { day: new Date(start).getUTCDate() })],
    ...[...new Set([nthWeekdayOf(start), nthWeekdayOf(start, isInLastWeek(start))])].map(nth),
    ['FREQ=MONTHLY;BYMONTHDAY=-1', t('Monthly on the last day')],
    ['FREQ=YEARLY', t('Yearly')],
  ];
}

function patternOf(rule: string, start: number): string {
  const { FREQ, BYDAY = '', BYMONTHDAY } = ruleParts(rule);
  const isImplied = BYMONTHDAY === String(new Date(start).getUTCDate());
  const isChosenBelow = FREQ === 'WEEKLY' && BYDAY !== WORKING_DAYS;

  return withParts(`FREQ=;BYDAY=;${rule}`, {
    ...{ INTERVAL: '', COUNT: '', UNTIL: '', WKST: '' },
    ...{ BYDAY: isChosenBelow ? '' : BYDAY, BYMONTHDAY: isImplied ? '' : BYMONTHDAY },
  });
}

function Weekdays({ days, start, change }: { days?: string; start: number; change: Change }): JSX.Element {
  const chosen = days?.split(',') ?? [weekdayOf(start)];
  const toggle = (code: string): void => {
    const next = WEEKDAYS.filter((other) => chosen.includes(other) !== (other === code));

    change({ BYDAY: next.join() });
  };

  return (
    <fieldset class="weekdays" aria-label={t('Days of the week')}>
      {WEEKDAYS.map((_, i) => A_SUNDAY + (i + FIRST_DAY) * DAY_MS).map((wall) => (
        <button
          key={wall}
          type="button"
          title={dayName(wall, 'long')}
          aria-pressed={chosen.includes(weekdayOf(wall))}
          onClick={() => toggle(weekdayOf(wall))}
        >
          {dayName(wall, 'short')}
        </button>
      ))}
    </fieldset>
  );
}

function NumberField({
  label,
  value,
  onChange,
}: {
  label: string;
  value: string;
  onChange: (value: string) => void;
}): JSX.Element {
  return (
    <Field
      label={label}
      type="number"
      min={1}
      max={999}
      required
      initial={value}
      onInput={({ currentTarget }) =>
        Number(currentTarget.value) >= 1 && onChange(String(Math.floor(Number(currentTarget.value))))
      }
    />
  );
}

function RepeatEnd({ rule, when, root, onChange }: RepeatProps): JSX.Element {
  const { COUNT } = ruleParts(rule);
  const until = readUntil(rule, when, root);
  const endOfDay = (wall: number): string => writeUntil(startOfDay(wall) + DAY_MS - 1000, when, root);
  const change: Change = (parts) => onChange(withParts(rule, { COUNT: '', UNTIL: '', ...parts }));
  const ends: Record<string, RuleParts> = {
    '': {},
    count: { COUNT: '10' },
    until: { UNTIL: endOfDay(when.start + 91 * DAY_MS) },
  };

  return (
    <>
      <Field
        label={t('Ends')}
        value={COUNT ? 'count' : until ? 'until' : ''}
        choices={[
          ['', t('ends|Never')],
          ['until', t('On a date')],
          ['count', t('After a number of times')],
        ]}
        onInput={(event) => change(ends[event.currentTarget.value] ?? {})}
      />
      {COUNT && <NumberField label={t('Number of times')} value={COUNT} onChange={(count) => change({ COUNT: count })} />}
      {until ? (
        <WallField label={t('Last date')} type="date" wall={until} onChange={(day) => change({ UNTIL: endOfDay(day) })} />
      ) : null}
    </>
  );
}

export function RepeatFields(props: RepeatProps): JSX.Element {
  const { rule, when, onChange } = props;
  const { FREQ = '', BYDAY, INTERVAL = '1', COUNT, UNTIL } = ruleParts(rule);
  const patterns = patternsFor(when.start);
  const pattern = rule && patternOf(rule, when.start);
  const change: Change = (parts) => onChange(withParts(rule, parts));
  const units: Record<string, string> = {
    DAILY: t('Interval in days'),
    WEEKLY: t('Interval in weeks'),
    MONTHLY: t('Interval in months'),
    YEARLY: t('Interval in years'),
  };

  if (!patterns.some(([other]) => other === pattern)) patterns.push([pattern, t('By a rule from another program')]);
  return (
    <div class="repeat-fields">
      <Field
        label={t('Repeats')}
        value={pattern}
        choices={patterns}
        onInput={({ currentTarget: { value } }) =>
          onChange(value && withParts(value, { INTERVAL: ruleParts(rule).INTERVAL, COUNT, UNTIL }))
        }
      />
      {units[FREQ] && (
        <NumberField label={units[FREQ]} value={INTERVAL} onChange={(n) => change({ INTERVAL: n === '1' ? '' : n })} />
      )}
      {FREQ === 'WEEKLY' && <Weekdays days={BYDAY} start={when.start} change={change} />}
      {rule && <RepeatEnd {...props} />}
    </div>
  );
}
