/* The editor of an event. */
import { X } from 'lucide-static';
import type { JSX } from 'preact';
import { useMemo, useRef, useState } from 'preact/hooks';

import { showModal } from '../../dialog.tsx';
import { Checkbox, Field, Form } from '../../forms.tsx';
import { plural, t } from '../../i18n.ts';
import { IconButton } from '../../icon.tsx';
import { isAddress } from '../../mail/compose/addresses.ts';
import { RequestError } from '../../node.ts';
import { DAY_MS } from '../../time.ts';
import { type Collection, calendars } from '../collections.ts';
import type { Component } from '../content.ts';
import { useDiscard } from '../parts.tsx';
import { newEvent, type OpenEvent, openEvent, saveEvent } from './changes.tsx';
import { type Draft, type Guest, isSame } from './draft.ts';
import { Guests } from './guests.tsx';
import type { Occurrence } from './occurrences.ts';
import { isInvitation, ownersOf } from './people.ts';
import { visibleCalendars } from './place.ts';
import { readUntil, withParts, withStart, writeUntil } from './rule.ts';
import { instantsOf, type When, wallIn, zoneOf } from './times.ts';
import { RepeatFields, WhenFields } from './when_fields.tsx';

const REMINDERS = [0, 5, 10, 15, 30, 60, 120, 1440, 2880, 10080]; // minutes

export function describeReminder(minutes: number): string {
  if (minutes < 0) return plural('{n} minute after the start', '{n} minutes after the start', -minutes);
  if (minutes === 0) return t('At the start');
  if (minutes % 1440 === 0) return plural('{n} day before', '{n} days before', minutes / 1440);
  if (minutes % 60 === 0) return plural('{n} hour before', '{n} hours before', minutes / 60);
  return plural('{n} minute before', '{n} minutes before', minutes);
}

function Reminders({ chosen, onChange }: { chosen: number[]; onChange: (chosen: number[]) => void }): JSX.Element {
  const offered = REMINDERS.filter((minutes) => !chosen.includes(minutes));

  return (
    <div class="reminders">
      <Field
        label={t('Reminders')}
        value=""
        choices={[
          ['', t('Add a reminder…')],
          ...offered.map((minutes) => [String(minutes), describeReminder(minutes)] as const),
        ]}
        onInput={({ currentTarget: { value } }) => value && onChange([...chosen, Number(value)])}
      />
      {chosen.map((minutes) => (
        <span key={minutes} class="recipient">
          {describeReminder(minutes)}
          <IconButton
            icon={X}
            label={t('Remove {name}', { name: describeReminder(minutes) })}
            onClick={() => onChange(chosen.filter((other) => other !== minutes))}
          />
        </span>
      ))}
    </div>
  );
}

/* Throws what is wrong. */
function check({ when, rule, guests }: Draft, stored: Draft, root: Component): void {
  const invalid = guests.find((guest) => !isAddress(guest.email) && !stored.guests.includes(guest));

  if (when.end < when.start + (when.isAllDay ? DAY_MS : 0)) throw new RequestError(t('The event ends before it begins.'));
  if (rule !== stored.rule && (readUntil(rule, when, root) ?? Infinity) < when.start)
    throw new RequestError(t('The repetition ends before the event begins.'));
  if (invalid) throw new RequestError(t('“{address}” is not an email address.', { address: invalid.email }));
}

/* An event can move only within its account. */
function calendarsFor({ calendar, resource }: OpenEvent): Collection[] {
  const all = calendars.listing.get().all ?? [];

  return all.filter(({ isWritable, owner }) => isWritable && (!resource.etag || owner === calendar.owner));
}

function Editor({ open, guests, close }: { open: OpenEvent; guests: Guest[]; close: () => void }): JSX.Element {
  const series = useMemo(open.series, [open]);
  const stored = useMemo(() => series.draft(), [series]);
  const [initial] = useState({ ...stored, guests: [...stored.guests, ...guests] });
  const [draft, setDraft] = useState(initial);
  const [calendar, setCalendar] = useState(open.calendar);
  const latest = useRef(draft); // a guest who is still being typed is added as the form is submitted
  const fields = useRef<HTMLDivElement>(null);
  const cancel = useDiscard(fields, () => !isSame(initial, latest.current), close);
  const isInvited = isInvitation(series.focused(), open.calendar);
  const { when, rule } = draft;

  function change(changes: Partial<Draft>): void {
    latest.current = { ...latest.current, ...changes };
    setDraft(latest.current);
  }

  function changeWhen(next: When): void {
    const until = next.isAllDay === when.isAllDay ? undefined : readUntil(rule, when, series.root);
    const moved = withStart(rule, when.start, next.start);
    const lastDay = until && writeUntil(until - (until % DAY_MS) + DAY_MS - 1000, next, series.root);

    change({ when: next, rule: lastDay ? withParts(moved, { UNTIL: lastDay }) : moved });
  }

  function moveTo(instant: number): void {
    const start = wallIn(zoneOf(when.zone, series.root), instant);

    changeWhen({ ...when, start, end: start + when.end - when.start });
  }

  async function submit(): Promise<void> {
    check(latest.current, stored, series.root);
    if (await saveEvent(open, latest.current, calendar)) close();
  }

  const text = (name: 'title' | 'location' | 'notes'): object => ({
    value: draft[name],
    autocapitalize: 'sentences',
    spellcheck: true,
    onInput: (event: { currentTarget: { value: string } }) => change({ [name]: event.currentTarget.value }),
  });

  return (
    <Form send={submit} button={draft.guests.length > 0 && !isInvited ? t('Save and send') : t('Save')} cancel={cancel} keep>
      <div ref={fields} class={isInvited ? 'editor-fields' : 'editor-fields two'}>
        {isInvited ? (
          <p class="quiet">{t('Only the organizer can change the meeting itself.')}</p>
        ) : (
          <div>
            <Field label={t('Title')} autofocus {...text('title')} />
            <WhenFields when={when} onChange={changeWhen} />
            <RepeatFields rule={rule} when={when} root={series.root} onChange={(next) => change({ rule: next })} />
            <Field label={t('Location')} {...text('location')} />
            <Field label={t('Notes')} lines={3} {...text('notes')} />
          </div>
        )}
        <div>
          {!isInvited && (
            <Guests
              draft={draft}
              span={instantsOf(when, series.root)}
              organizer={ownersOf(calendar)[0] ?? ''}
              booked={open.resource.etag ? { span: instantsOf(stored.when, series.root), guests: stored.guests } : undefined}
              change={change}
              moveTo={moveTo}
            />
          )}
          <Field
            label={t('Calendar')}
            value={calendar.href}
            choices={calendarsFor(open).map(({ href, name }) => [href, name])}
            onInput={(event) =>
              setCalendar(calendarsFor(open).find(({ href }) => href === event.currentTarget.value) ?? calendar)
            }
          />
          <Reminders chosen={draft.reminders} onChange={(reminders) => change({ reminders })} />
          <Checkbox
            label={t('Show me as free')}
            checked={draft.isFree}
            onChange={(e) => change({ isFree: e.currentTarget.checked })}
          />
          {calendar.isOwn && (
            <Checkbox
              label={t('Private')}
              hint={t(
                'In your calendar, colleagues see only that you are busy, on all its dates. Guests and rooms get the details.',
              )}
              checked={draft.isPrivate}
              onChange={(event) => change({ isPrivate: event.currentTarget.checked })}
            />
          )}
        </div>
      </div>
    </Form>
  );
}

async function showEditor(title: string, open: OpenEvent, guests: Guest[] = []): Promise<void> {
  await showModal({
    title,
    kind: 'editor-dialog',
    render: (close) => <Editor open={open} guests={guests} close={() => close()} />,
  });
}

export async function editEvent(occurrence: Occurrence): Promise<void> {
  await showEditor(t('Edit event'), await openEvent(occurrence));
}

/* It goes into the first calendar that the user sees and may change. */
export async function createEvent(when: When, guests?: Guest[]): Promise<void> {
  const all = await calendars.load();
  const calendar = [...visibleCalendars(all), ...all].find(({ isWritable }) => isWritable);

  if (calendar) await showEditor(t('New event'), newEvent(calendar, when), guests);
}
