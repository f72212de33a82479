/* The virtualized conversation list: only visible rows are rendered and fetched (store.ts). */
import { SearchX } from 'lucide-static';
import type { JSX, RefObject } from 'preact';
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';

import { t } from '../i18n.ts';
import { accountName, otherAccountIds } from './folders/tree.ts';
import { ListContextMenu, openContextMenu } from './list/context_menu.tsx';
import { dayHeading } from './list/dates.ts';
import { type Geometry, geometryOf } from './list/geometry.ts';
import { isByDate } from './list/order.ts';
import { Row } from './list/row.tsx';
import { route } from './location.ts';
import { Failure, Placeholder } from './placeholder.tsx';
import { preferences } from './preferences.ts';
import { cursor, focusList, selected } from './selection.ts';
import { findEmail, list, refreshList, setVisibleRange, threadAt, version } from './store.ts';
import type { View } from './view.ts';

const ROW_REM = 3.5;
const COMPACT_ROW_REM = 2.25;
const HEADING_REM = 1.75;
const SPARE_ROWS = 6; // rendered on each side of the viewport
const SKELETON_ROWS = 8;
const SCROLL_STEP_PX = 64; // scrolling by less renders nothing
const RIGHT_BUTTON = 2;

type Box = RefObject<HTMLDivElement | null>;

/* Returns the scroll position, roughly, and the height of the box. */
function useViewport(box: Box): { top: number; height: number } {
  const [top, setTop] = useState(0);
  const [height, setHeight] = useState(innerHeight);

  useLayoutEffect(() => {
    const element = box.current;
    if (!element) return undefined;
    const resizes = new ResizeObserver(() => setHeight(element.clientHeight));
    resizes.observe(element);
    element.onscroll = () => setTop(element.scrollTop - (element.scrollTop % SCROLL_STEP_PX));
    return () => resizes.disconnect();
  }, [box]);
  return { top, height };
}

/* Keeps the visible rows, above all the one at the cursor, in place when headings appear above them. */
function useScrollAnchor(box: Box, geometry: Geometry): void {
  const previous = useRef(geometry);

  useLayoutEffect(() => {
    const before = previous.current;

    previous.current = geometry;
    if (!box.current?.scrollTop) return;
    const { scrollTop, clientHeight } = box.current;
    const first = before.indexAt(scrollTop);
    const isCursorVisible = cursor.get() >= first && cursor.get() <= before.indexAt(scrollTop + clientHeight);
    const anchor = isCursorVisible ? cursor.get() : first;
    const shift = geometry.topOf(anchor) - before.topOf(anchor);
    if (shift) box.current.scrollTop += shift;
  }, [box, geometry]);
}

/* Scrolls a row into view, with the heading of its day. */
function reveal(box: HTMLElement, geometry: Geometry, index: number): void {
  const top = geometry.topOf(index) - (geometry.startsDay(index) ? geometry.headingHeight : 0);
  const bottom = geometry.topOf(index) + geometry.rowHeight;

  if (top < box.scrollTop) box.scrollTop = top;
  else if (bottom > box.scrollTop + box.clientHeight) box.scrollTop = bottom - box.clientHeight;
}

/* Scrolls with the cursor, unless a click has moved it: that row must stay where it is. */
function useRevealedCursor(box: Box, geometry: Geometry): void {
  useLayoutEffect(
    () =>
      cursor.subscribe((index) => {
        if (box.current && !box.current.querySelector(`#row-${index}:hover`)) reveal(box.current, geometry, index);
      }),
    [box, geometry],
  );
}

function Skeleton({ top }: { top: number }): JSX.Element {
  return <div class="row skeleton" style={{ top: `${top}px` }} aria-hidden="true" />;
}

function Rows({ geometry, first, last }: { geometry: Geometry; first: number; last: number }): JSX.Element[] {
  const indexes = Array.from({ length: last - first + 1 }, (_, i) => first + i);
  const selection = selected.get();

  return indexes.flatMap((index) => {
    const row = list.rows[index];
    const head = row && findEmail(row.emailId);
    const top = geometry.topOf(index);

    if (!head) return <Skeleton key={`skeleton-${index}`} top={top} />;
    const heading = (
      <div key={`day-${index}`} class="day" style={{ top: `${top - geometry.headingHeight}px` }} aria-hidden="true">
        {dayHeading(new Date(row.day))}
      </div>
    );
    return [
      ...(geometry.startsDay(index) ? [heading] : []),
      <Row
        key={index}
        head={head}
        index={index}
        top={top}
        isCursor={index === cursor.get()}
        isSelected={selection.has(head.threadId)}
        isOpen={head.threadId === route.get().thread}
      />,
    ];
  });
}

/* The matches in other accounts are counted above the list. */
function noResults(): string {
  return otherAccountIds().length ? t('No results in {mailbox}.', { mailbox: accountName(list.accountId) }) : t('No results.');
}

export function List({ view }: { view: View }): JSX.Element {
  const box = useRef<HTMLDivElement>(null);
  const isCompact = preferences.use().density === 'compact';
  const rem = useMemo(() => Number.parseFloat(getComputedStyle(document.documentElement).fontSize), []);
  const rowHeight = rem * (isCompact ? COMPACT_ROW_REM : ROW_REM);

  version.use();
  cursor.use();
  selected.use();
  const { thread } = route.use();
  const current = list;
  const length = list.total ?? (list.error ? 0 : SKELETON_ROWS);
  const geometry = useMemo(
    () => geometryOf(isByDate(list.order) ? list.rows : [], length, rowHeight, rem * HEADING_REM),
    [version.get(), length, rowHeight],
  );
  const { top, height } = useViewport(box);
  const first = Math.max(0, geometry.indexAt(top) - SPARE_ROWS);
  const last = Math.min(length - 1, geometry.indexAt(top + height) + SPARE_ROWS);
  const isCursorShown = cursor.get() >= first && cursor.get() <= last && threadAt(cursor.get());

  useScrollAnchor(box, geometry);
  useRevealedCursor(box, geometry);
  useLayoutEffect(() => current && box.current?.scrollTo(0, 0), [current]);
  useLayoutEffect(() => current && setVisibleRange(first, last), [current, first, last]);
  useLayoutEffect(() => {
    if (!thread && document.activeElement === document.body) focusList(); // so that the arrow keys work at once
  }, [thread]);

  return (
    <div class="list-area">
      {list.error && <Failure cause={list.error} retry={refreshList} />}
      {list.isIncomplete && (
        <p class="list-note" role="status">
          {t('Some messages are not stored on this computer or cannot be read, and their text was not searched.')}
        </p>
      )}
      <div
        ref={box}
        id="list"
        class={`list${isCompact ? ' compact' : ''}${selected.get().size ? ' selecting' : ''}`}
        style={{ '--row': `${rowHeight}px`, '--day': `${geometry.headingHeight}px` }}
        role="listbox"
        tabIndex={0}
        aria-label={view.title}
        aria-busy={list.total === undefined}
        onContextMenu={(event) =>
          event.target === event.currentTarget && event.button !== RIGHT_BUTTON && openContextMenu(event, cursor.get())
        }
        aria-multiselectable="true"
        aria-activedescendant={isCursorShown ? `row-${cursor.get()}` : undefined}
      >
        <div role="presentation" style={{ height: `${geometry.height}px` }}>
          <Rows geometry={geometry} first={first} last={last} />
        </div>
      </div>
      <ListContextMenu />
      {list.total === 0 && (
        <Placeholder icon={list.isSearch ? SearchX : view.icon}>{list.isSearch ? noResults() : view.emptyText}</Placeholder>
      )}
    </div>
  );
}
