/* The commands for a calendar or an address book as a whole. */
import { Download, Pencil, RefreshCw, Share2, Trash2, Upload } from 'lucide-static';
import type { JSX } from 'preact';

import { showDialog, showForm, showModal } from '../dialog.tsx';
import { join, size } from '../format.ts';
import { Field, type FormValues } from '../forms.tsx';
import { plural, t } from '../i18n.ts';
import { saveBytes } from '../mail/viewers/download.tsx';
import type { MenuItem } from '../menu.tsx';
import { RequestError } from '../node.ts';
import { loadNodeTexts, nodePhrase } from '../node_texts.ts';
import { showToast } from '../notices.tsx';
import { defaultReminders, describeReminder, offeredReminders, writeDefaultReminders } from './calendar/alarms.ts';
import { COLOURS, type Collection, calendars, type HomeSet, noteChange, SUBSCRIBED } from './collections.ts';
import { documentOf, escapeXml, find, findAll, hasStatus, prop, send, textOf, xml } from './dav.ts';
import { remove } from './resources.ts';
import { shareCollection } from './share.tsx';

const IMPORT_MAX = 16 << 20; // bytes: DAV_BODY_MAX

/* Properties. ------------------------------------------------------------------------------------------------------- */

function ColourChoice({ initial }: { initial: string }): JSX.Element {
  const names = [t('Teal'), t('Blue'), t('Purple'), t('Pink'), t('Red'), t('Orange'), t('Green'), t('Grey')];

  return (
    <fieldset class="colour-choice">
      <legend>{t('Colour')}</legend>
      {[...new Set([...COLOURS, initial])].map((colour, i) => (
        <input
          key={colour}
          type="radio"
          name="colour"
          value={colour}
          aria-label={names[i] ?? colour}
          title={names[i]}
          defaultChecked={colour === initial}
          style={{ '--colour': colour }}
        />
      ))}
    </fieldset>
  );
}

function NameAndColour({ name, colour }: { name?: string; colour?: string }): JSX.Element {
  return (
    <>
      <Field name="name" label={t('Name')} initial={name} maxLength={200} autocapitalize="sentences" required autofocus />
      {colour && <ColourChoice initial={colour} />}
    </>
  );
}

function setting({ name, colour }: FormValues, ...more: string[]): string {
  const title = name ? [`<d:displayname>${escapeXml(name.trim().normalize())}</d:displayname>`] : [];

  return `<d:set>${prop(...title, ...(colour ? [`<i:calendar-color>${colour}</i:calendar-color>`] : []), ...more)}</d:set>`;
}

function unusedColour(): string {
  const used = calendars.listing.get().all?.map(({ colour }) => colour) ?? [];

  return COLOURS.find((colour) => !used.includes(colour)) ?? COLOURS[0];
}

async function create(href: string, properties: string): Promise<void> {
  await send('MKCOL', href, xml('d:mkcol', properties)).catch((error) => {
    if (!hasStatus(error, 405)) throw error; // a repeated request finds it
  });
  await noteChange(href);
}

export async function addCollection(home: HomeSet): Promise<void> {
  const href = `${await home.href()}${crypto.randomUUID()}/`;
  const isCalendar = home === calendars;

  await showForm(
    isCalendar ? t('New calendar') : t('New address book'),
    t('Create'),
    (values) => create(href, setting(values)),
    <NameAndColour colour={isCalendar ? unusedColour() : undefined} />,
  );
}

/* Feeds are announced as webcal: or http:, but fetched only by https. */
function feedUrl(typed: string): string {
  const url = `https://${typed.replace(/^[\s<]*(?:(?:webcals?|https?):\/\/)*|[\s>]+$/gi, '')}`;

  if (!URL.canParse(url) || /\s/.test(url)) throw new RequestError(t('This is not the address of a calendar.'));
  return new URL(url).href;
}

export async function subscribe(): Promise<void> {
  const href = `${await calendars.href()}${SUBSCRIBED}${crypto.randomUUID()}/`;

  await showForm(
    t('Subscribe to a calendar'),
    t('Subscribe'),
    (values) => create(href, setting(values, `<p:source>${escapeXml(feedUrl(values.url ?? ''))}</p:source>`)),
    <>
      <Field
        name="url"
        label={t('Address of the calendar')}
        hint={t('The server fetches it every six hours. You can read its events, but not change them.')}
        inputMode="url"
        required
        autofocus
      />
      <NameAndColour colour={unusedColour()} />
    </>,
  );
}

const joinedReminders = (calendar: Collection, isAllDay: boolean): string => defaultReminders(calendar, isAllDay).join();
const splitReminders = (joined: string): number[] => (joined ? joined.split(',').map(Number) : []);
const reminderField = (isAllDay: boolean): string => (isAllDay ? 'allDayReminder' : 'reminder');

/* Another client may have set one that is not offered here, or several. */
function DefaultReminder({ calendar, isAllDay }: { calendar: Collection; isAllDay: boolean }): JSX.Element {
  const initial = joinedReminders(calendar, isAllDay);
  const describe = (joined: string): string =>
    join(splitReminders(joined).map((minutes) => describeReminder(minutes, isAllDay)));

  return (
    <Field
      name={reminderField(isAllDay)}
      label={isAllDay ? t('Default reminder for all-day events') : t('Default reminder')}
      hint={isAllDay ? undefined : t('New events get it, and so do invitations that you accept.')}
      initial={initial}
      choices={[...new Set(['', ...offeredReminders(isAllDay).map(String), initial])].map((joined) => [
        joined,
        describe(joined) || t('No reminder'),
      ])}
    />
  );
}

async function edit(collection: Collection): Promise<void> {
  const { href, name, colour, isCalendar, isBirthdays, isOwn, isWritable } = collection;
  const kinds = isBirthdays ? [true] : isCalendar && isOwn && isWritable ? [false, true] : []; // of default reminders: is it for all-day events?

  async function store(values: FormValues): Promise<void> {
    const changes = { colour: values.colour, name: values.name === name ? undefined : values.name };
    const reminders = kinds.flatMap((isAllDay) => {
      const chosen = values[reminderField(isAllDay)] ?? '';

      return chosen === joinedReminders(collection, isAllDay) ? [] : writeDefaultReminders(splitReminders(chosen), isAllDay);
    });

    if (changes.name || changes.colour) await send('PROPPATCH', href, xml('d:propertyupdate', setting(changes, ...reminders)));
    await noteChange(href);
  }

  await showForm(
    t('Edit “{name}”', { name }),
    t('Save'),
    store,
    <>
      <NameAndColour name={name} colour={isCalendar ? colour : ''} />
      {kinds.map((isAllDay) => (
        <DefaultReminder key={isAllDay} calendar={collection} isAllDay={isAllDay} />
      ))}
    </>,
  );
}

/* Files. ------------------------------------------------------------------------------------------------------------ */

async function reportImport(report: Document): Promise<void> {
  const [added = 0, updated = 0, kept = 0, missing = 0] = ['new', 'updated', 'kept', 'missing'].map((name) =>
    Number(find(report, 'p:count')?.getAttribute(name)),
  );
  const summary = t('Added: {added}. Updated: {updated}. Already here: {kept}.', { added, updated, kept });
  const named = findAll(report, 'p:left-out'); // also those that were imported with a doubt

  if (!missing && named.length === 0) return showToast(summary);
  await loadNodeTexts();
  showModal({
    title: missing ? plural('{n} entry was not imported', '{n} entries were not imported', missing) : t('Check these entries'),
    render: (close) => (
      <>
        <p>{summary}</p>
        <ul>
          {named.map((entry, i) => (
            <li key={i}>
              <bdi>{textOf(entry, 'p:title')}</bdi> <small>{nodePhrase(textOf(entry, 'p:cause'))}</small>
            </li>
          ))}
        </ul>
        <div class="actions">
          <button type="button" onClick={() => close()}>
            {t('Close')}
          </button>
        </div>
      </>
    ),
  });
}

export async function importFile({ href }: Collection, file: Blob): Promise<void> {
  if (file.size > IMPORT_MAX)
    throw new RequestError(t('The file is too large: the limit is {size}.', { size: size(IMPORT_MAX) }));
  const report = await send('POST', `${href}?import`, file, { 'Content-Type': 'application/octet-stream' })
    .then(documentOf)
    .finally(() => noteChange(href));

  await reportImport(report);
}

export async function chooseImport(collection: Collection): Promise<void> {
  const { name, isCalendar } = collection;

  await showForm(
    t('Import into “{name}”', { name }),
    t('Import'),
    ({ file = '' }) => importFile(collection, new Blob([file])),
    <Field
      type="file"
      name="file"
      label={isCalendar ? t('Calendar file (.ics, or Google’s .zip)') : t('Contacts file (.vcf or .csv)')}
      hint={t('Importing a file again makes no duplicates.')}
      accept={isCalendar ? '.ics,.ical,.zip,text/calendar,application/zip' : '.vcf,.vcard,.csv,text/vcard,text/csv'}
      required
    />,
  );
}

async function exportFile({ href, name, isCalendar }: Collection): Promise<void> {
  const content = await (await send('GET', `${href}?export`)).blob();

  saveBytes([content], `${name.replace(/[/\\]/g, '_')}.${isCalendar ? 'ics' : 'vcf'}`);
}

/* The menu. --------------------------------------------------------------------------------------------------------- */

async function refresh({ href }: Collection): Promise<void> {
  await send('POST', `${href}?refresh`, '');
  await noteChange(href);
}

async function askToDelete({ href, name, isCalendar, isSubscription }: Collection): Promise<void> {
  const contents = isCalendar
    ? t('Its events are deleted too, and the guests of its meetings are told.')
    : t('Its contacts are deleted too.');
  const question = isSubscription
    ? { title: t('Unsubscribe from “{name}”?', { name }), yes: t('Unsubscribe') }
    : { title: t('Delete “{name}”?', { name }), text: contents, yes: t('Delete') };

  if (await showDialog(question)) await remove(href);
}

export function collectionMenu(collection: Collection): MenuItem[] {
  const { isOwn, isDefault, isBirthdays, isWritable, isSubscription, element } = collection;
  const items: [isOffered: unknown, label: string, icon: string, run: (of: Collection) => unknown][] = [
    [true, t('Edit…'), Pencil, edit],
    [find(element, 'd:invite'), t('Share…'), Share2, shareCollection],
    [isWritable, t('Import…'), Upload, chooseImport],
    [true, t('Export'), Download, exportFile],
    [isOwn && isSubscription, t('Update now'), RefreshCw, refresh],
    [isOwn && !isDefault && !isBirthdays, isSubscription ? t('Unsubscribe') : t('Delete'), Trash2, askToDelete],
  ];

  return items.flatMap(([isOffered, label, icon, run]) => (isOffered ? [{ label, icon, run: () => run(collection) }] : []));
}
