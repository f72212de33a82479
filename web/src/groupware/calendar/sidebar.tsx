/* The calendar's sidebar: a small month, the calendars, and the colleagues and rooms whose busy times are shown. */
import { ChevronLeft, ChevronRight, Ellipsis, Plus, Rss, X } from 'lucide-static';
import type { JSX } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';

import { showForm } from '../../dialog.tsx';
import { t } from '../../i18n.ts';
import { Icon, IconButton } from '../../icon.tsx';
import { isDrawerOpen } from '../../mail/frame.ts';
import { route } from '../../mail/location.ts';
import { preferences } from '../../mail/preferences.ts';
import { ColleagueField } from '../../mail/sharing/colleague_field.tsx';
import { findColleague } from '../../mail/sharing/principals.ts';
import { folded } from '../../mail/sidebar/folds.ts';
import { Section } from '../../mail/sidebar/sidebar.tsx';
import { Menu } from '../../menu.tsx';
import { useQuery } from '../../node.ts';
import { loadNodeTexts, nodePhrase } from '../../node_texts.ts';
import { addCollection, collectionMenu, subscribe } from '../collection_menu.tsx';
import { type Collection, calendars } from '../collections.ts';
import { textOf } from '../dav.ts';
import { loadRooms } from './availability.ts';
import { addDays, addMonths, formatDay, fullDay, isoDay, weekOf } from './days.ts';
import { colourOfColleague } from './entries.ts';
import { startEvent } from './page.tsx';
import { currentPlace, goTo, isVisible, setColleagues, setVisible, shownColleagues, spanOf } from './place.ts';

const ARROWS: Record<string, number> = { ArrowLeft: -1, ArrowRight: 1, ArrowUp: -7, ArrowDown: 7 };

function SmallMonth(): JSX.Element {
  const place = currentPlace();
  const [cursor, setCursor] = useState(place.day);
  const days = Array.from({ length: 42 }, (_, i) => addDays(weekOf(addMonths(cursor, 0)), i));
  const [start, end] = place.view === 'week' ? spanOf(place) : spanOf({ ...place, view: 'day' });
  const isMovedByKey = useRef(false);
  const grid = useRef<HTMLDivElement>(null);

  function onKeyDown(event: KeyboardEvent): void {
    const offset = ARROWS[event.key];

    if (!offset) return;
    event.preventDefault();
    isMovedByKey.current = true;
    setCursor(addDays(cursor, offset));
  }

  useEffect(() => setCursor(place.day), [isoDay(place.day)]);
  useLayoutEffect(() => {
    if (isMovedByKey.current) grid.current?.querySelector<HTMLElement>('[tabindex="0"]')?.focus();
    isMovedByKey.current = false;
  });
  return (
    <div class="small-month">
      <strong>{formatDay(cursor, { month: 'long', year: 'numeric' })}</strong>
      <IconButton icon={ChevronLeft} label={t('Previous month')} onClick={() => setCursor(addMonths(cursor, -1))} />
      <IconButton icon={ChevronRight} label={t('Next month')} onClick={() => setCursor(addMonths(cursor, 1))} />
      <div ref={grid}>
        {days.slice(0, 7).map((day) => (
          <small key={day.getDay()} aria-hidden="true">
            {formatDay(day, { weekday: 'narrow' })}
          </small>
        ))}
        {days.map((day) => (
          <button
            key={isoDay(day)}
            type="button"
            class={`plain${day.getMonth() === cursor.getMonth() ? '' : ' quiet'}${+day >= start && +day < end ? ' shown' : ''}`}
            tabIndex={+day === +cursor ? 0 : -1}
            aria-label={fullDay.format(day)}
            aria-current={isoDay(day) === isoDay(new Date()) ? 'date' : undefined}
            onKeyDown={onKeyDown}
            onClick={() => goTo({ day })}
          >
            {day.getDate()}
          </button>
        ))}
      </div>
    </div>
  );
}

function FetchState({ calendar: { element, isOwn } }: { calendar: Collection }): JSX.Element | null {
  const cause = textOf(element, 'p:fetch-error');

  useQuery(loadNodeTexts);
  if (cause)
    return (
      <small class="section-note fetch-error" role="status">
        {t('Not up to date: {cause}', { cause: nodePhrase(cause) })}
      </small>
    );
  return isOwn && !textOf(element, 'p:fetched') ? <small class="section-note">{t('Loading…')}</small> : null;
}

function CalendarList({ of }: { of: Collection[] }): JSX.Element {
  return (
    <ul>
      {of.map((calendar) => (
        <li key={calendar.href}>
          <div class="entry choice" style={{ '--colour': calendar.colour }}>
            <label title={calendar.name}>
              <input
                type="checkbox"
                checked={isVisible(calendar)}
                onChange={(e) => setVisible(calendar, e.currentTarget.checked)}
              />
              <span class="entry-name">{calendar.name}</span>
            </label>
            <Menu
              class="icon-button entry-menu"
              icon={Ellipsis}
              label={t('Options for {name}', { name: calendar.name })}
              items={() => collectionMenu(calendar)}
            />
          </div>
          {calendar.isSubscription && <FetchState calendar={calendar} />}
        </li>
      ))}
    </ul>
  );
}

function ColleagueChoice({ onChange }: { onChange: (typed: string) => void }): JSX.Element {
  const [typed, setTyped] = useState('');
  const [rooms = []] = useQuery(loadRooms);

  onChange(typed);
  return (
    <>
      <ColleagueField value={typed} onChange={setTyped} except={shownColleagues()} />
      <p class="actions">
        {rooms.map(({ name, email }) => (
          <button key={email} type="button" onClick={() => setTyped(email)}>
            {name}
          </button>
        ))}
      </p>
      <small>{t('You see when they are busy. To see the events themselves, ask them to share a calendar.')}</small>
    </>
  );
}

async function addColleague(): Promise<void> {
  let typed = '';

  await showForm(
    t('Show a colleague or a room'),
    t('Show'),
    async () => setColleagues([...shownColleagues(), (await findColleague(typed)).email]),
    <ColleagueChoice onChange={(text) => (typed = text)} />,
  );
}

function Colleagues(): JSX.Element {
  const shown = shownColleagues();

  return (
    <Section
      foldKey="colleagues"
      title={t('People and rooms')}
      add={{ label: t('Show a colleague or a room'), run: addColleague }}
    >
      <ul>
        {shown.map((address, i) => (
          <li key={address} class="entry choice" style={{ '--colour': colourOfColleague(i) }}>
            <span title={address}>
              <span class="colour-dot" />
              <span class="entry-name">{address}</span>
            </span>
            <IconButton
              class="entry-menu"
              icon={X}
              label={t('Remove {address}', { address })}
              onClick={() => setColleagues(shown.filter((other) => other !== address))}
            />
          </li>
        ))}
      </ul>
    </Section>
  );
}

function start(): Promise<void> {
  isDrawerOpen.set(false);
  return startEvent();
}

export function CalendarSidebar(): JSX.Element {
  route.use();
  preferences.use();
  folded.use();
  const { all } = calendars.listing.use();
  const shared = all?.filter(({ isOwn }) => !isOwn) ?? [];

  return (
    <>
      <button type="button" class="main compose-button" onClick={start}>
        <Icon of={Plus} />
        {t('New event')}
      </button>
      <nav aria-label={t('Calendars')}>
        <SmallMonth />
        {all && (
          <>
            <Section
              foldKey="calendars"
              title={t('My calendars')}
              add={{ label: t('New calendar'), run: () => addCollection(calendars) }}
            >
              <CalendarList of={all.filter(({ isOwn }) => isOwn)} />
              <button type="button" class="plain sidebar-command" onClick={subscribe}>
                <Icon of={Rss} />
                {t('Subscribe…')}
              </button>
            </Section>
            {shared.length > 0 && (
              <Section foldKey="shared-calendars" title={t('Shared with me')}>
                <CalendarList of={shared} />
              </Section>
            )}
            <Colleagues />
          </>
        )}
      </nav>
    </>
  );
}
