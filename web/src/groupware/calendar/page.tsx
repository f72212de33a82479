/* The calendar: its toolbar, and the grid, the agenda or the results of a search. */
import { CalendarDays, ChevronLeft, ChevronRight, EllipsisVertical, Plus, Printer, Search, SearchX } from 'lucide-static';
import type { JSX } from 'preact';
import { useCallback, useEffect, useMemo, useState } from 'preact/hooks';

import { delay } from '../../concurrency.ts';
import { join } from '../../format.ts';
import { t } from '../../i18n.ts';
import { IconButton } from '../../icon.tsx';
import { route } from '../../mail/location.ts';
import { Failure, Placeholder } from '../../mail/placeholder.tsx';
import { preferences } from '../../mail/preferences.ts';
import type { Shortcut } from '../../mail/shortcuts.ts';
import { Menu, type MenuItem } from '../../menu.tsx';
import { useQuery } from '../../node.ts';
import { Loading } from '../../page.tsx';
import { type Collection, calendars } from '../collections.ts';
import { focusSearch, SearchField, SidebarButton, useApp } from '../parts.tsx';
import { useLast } from '../use_last.ts';
import { Agenda } from './agenda.tsx';
import { undo } from './changes.tsx';
import { isoDay } from './days.ts';
import { createEvent } from './editor.tsx';
import { type Entry, entriesOfColleague, entryOfOccurrence, loadBusyColleagues } from './entries.ts';
import { Grid } from './grid.tsx';
import { Month } from './month.tsx';
import { loadOccurrences } from './occurrences.ts';
import {
  currentPlace,
  goTo,
  type Place,
  searched,
  shownColleagues,
  spanOf,
  step,
  stepped,
  titleOfPlace,
  VIEWS,
  viewNames,
  visibleCalendars,
} from './place.ts';
import { searchEvents } from './search.ts';
import { Sheet } from './sheet.tsx';
import { HOUR_MS, localWall, OWN_ZONE } from './times.ts';

const SEARCH_DELAY_MS = 250;
const PREFETCH_MS = 200; // of rest, after which the next range is loaded
const FOUND_MAX = 300;

const goToToday = (): void => goTo({ day: new Date() });

/* It begins at the next full hour today, or at nine on the day that is shown. */
export function startEvent(): Promise<void> {
  const { day } = currentPlace();
  const start =
    isoDay(day) === isoDay(new Date()) ? Math.ceil(localWall(new Date()) / HOUR_MS) * HOUR_MS : localWall(day) + 9 * HOUR_MS;

  return createEvent({ isAllDay: false, start, end: start + HOUR_MS, zone: OWN_ZONE });
}

function shortcuts(): Shortcut[] {
  return [
    ['c', t('New event'), startEvent],
    ['t', t('Today'), goToToday],
    ['j', t('Later'), () => step(1)],
    ['k', t('Earlier'), () => step(-1)],
    ...VIEWS.map((view): Shortcut => [view[0] ?? '', viewNames()[view], () => goTo({ view })]),
    ['z', t('Undo'), undo],
    ['/', t('Search'), focusSearch],
    ['p', t('Print'), () => print()],
  ];
}

function phoneMenu({ view: current }: Place): MenuItem[] {
  return [
    { label: t('Today'), icon: CalendarDays, run: goToToday },
    ...VIEWS.map((view) => ({ label: viewNames()[view], checked: view === current, run: () => goTo({ view }) })),
    { label: t('Search'), icon: Search, run: focusSearch },
  ];
}

function Toolbar({ place, title }: { place: Place; title: string }): JSX.Element {
  const words = searched.use();

  return (
    <div class={words ? 'title-bar calendar-bar searching' : 'title-bar calendar-bar'}>
      <SidebarButton />
      <button type="button" class="wide-only" onClick={goToToday}>
        {t('Today')}
      </button>
      <IconButton icon={ChevronLeft} label={t('Earlier')} onClick={() => step(-1)} />
      <IconButton icon={ChevronRight} label={t('Later')} onClick={() => step(1)} />
      <h1 tabindex={-1} aria-live="polite">
        {title}
      </h1>
      <SearchField label={t('Search events')} value={words} onInput={searched.set} />
      <fieldset class="view-choice wide-only" aria-label={t('View')}>
        {VIEWS.map((view) => (
          <button key={view} type="button" aria-pressed={view === place.view && !words} onClick={() => goTo({ view })}>
            {viewNames()[view]}
          </button>
        ))}
      </fieldset>
      <IconButton class="wide-only" icon={Printer} label={t('Print')} onClick={() => print()} />
      <IconButton class="phone-only" icon={Plus} label={t('New event')} onClick={startEvent} />
      <Menu class="icon-button narrow-only" icon={EllipsisVertical} label={t('View')} items={() => phoneMenu(place)} />
    </div>
  );
}

const versionsOf = (shown: Collection[]): string =>
  shown.map(({ href, version, colour, name }) => href + version + colour + name).join();

function Results({ shown, words }: { shown: Collection[]; words: string }): JSX.Element {
  const load = useCallback(async (): Promise<Entry[]> => {
    await delay(SEARCH_DELAY_MS);
    return words === searched.get() ? (await searchEvents(shown, words)).map(entryOfOccurrence) : new Promise(() => {});
  }, [versionsOf(shown), words]);
  const [loaded, error, retry] = useQuery(load);
  const found = useLast(loaded);

  if (error) return <Failure cause={error} retry={retry} />;
  if (!found) return <Loading />;
  if (found.length === 0)
    return <Placeholder icon={SearchX}>{t('No event in the visible calendars has these words.')}</Placeholder>;
  return (
    <>
      {found.length > FOUND_MAX && <p role="status">{t('Only the first {n} are shown. Add a word.', { n: FOUND_MAX })}</p>}
      <Agenda entries={found.slice(0, FOUND_MAX)} />
    </>
  );
}

/* Colleagues' changes are not announced, so their busy times are read again when the user returns to the window. */
function useVisits(): number {
  const [visits, setVisits] = useState(0);

  useEffect(() => {
    const count = (): void => setVisits((n) => n + 1);

    addEventListener('focus', count);
    return () => removeEventListener('focus', count);
  }, []);
  return visits;
}

function Events({ shown, place }: { shown: Collection[]; place: Place }): JSX.Element {
  const span = spanOf(place);
  const addresses = shownColleagues();
  const [loaded, error, retry] = useQuery(useCallback(() => loadOccurrences(shown, span), [versionsOf(shown), ...span]));
  const [asked, busyError, retryBusy] = useQuery(
    useCallback(() => loadBusyColleagues(addresses, span), [addresses.join(), versionsOf(shown), useVisits(), ...span]),
  );
  const occurrences = useLast(loaded);
  const colleagues = useLast(asked);
  const entries = useMemo(
    () =>
      [...(occurrences?.map(entryOfOccurrence) ?? []), ...(colleagues?.flatMap(entriesOfColleague) ?? [])].sort(
        (a, b) => a.start - b.start,
      ),
    [occurrences, colleagues],
  );
  const unknown = colleagues?.filter(({ busy }) => !busy).map(({ name }) => name) ?? [];
  const others = new Map([
    ...shown.filter(({ isOwn }) => !isOwn).map(({ owner }) => [owner, owner] as const),
    ...(colleagues?.map(({ address, name }) => [address, name] as const) ?? []),
  ]);

  useEffect(() => {
    const timer = setTimeout(() => loaded && loadOccurrences(shown, spanOf(stepped(place, 1))).catch(() => {}), PREFETCH_MS);

    return () => clearTimeout(timer);
  }, [loaded]);
  return (
    <div class="events" aria-busy={!loaded && !error}>
      {error && <Failure cause={error} retry={retry} />}
      {busyError && !error && <Failure cause={busyError} retry={retryBusy} />}
      {unknown.length > 0 && <p role="status">{t('Availability is unknown for {names}.', { names: join(unknown) })}</p>}
      {place.view !== 'agenda' && <Sheet entries={entries} span={span} />}
      {place.view === 'month' && <Month place={place} entries={entries} />}
      {(place.view === 'day' || place.view === 'week') && <Grid place={place} entries={entries} others={others} />}
      {place.view === 'agenda' && loaded && entries.length === 0 && (
        <Placeholder icon={CalendarDays}>{t('No events in these four weeks.')}</Placeholder>
      )}
      {place.view === 'agenda' && (
        <Agenda entries={entries.filter(({ start, end }) => start < span[1] && end >= span[0])} span={span} />
      )}
    </div>
  );
}

export function CalendarPage(): JSX.Element {
  route.use();
  preferences.use();
  const { all, error } = calendars.listing.use();
  const words = searched.use();
  const place = currentPlace();
  const title = words.trim() ? t('Search results') : titleOfPlace(place);
  const shown = all && visibleCalendars(all);

  useApp(title, shortcuts);
  useEffect(() => void calendars.load().catch(() => {}), []); // the listing has the error
  return (
    <div class="pane whole calendar">
      <Toolbar place={place} title={title} />
      {error && <Failure cause={error} retry={() => calendars.reload().catch(() => {})} />}
      {!shown && !error && <Loading />}
      {shown && (words.trim() ? <Results shown={shown} words={words} /> : <Events shown={shown} place={place} />)}
    </div>
  );
}
