/* Tables that are searched, sorted and paged on the server (admin/paging.h).
 *
 *     const bans = useCommandTable<Ban>(['bans', 'list'], '-until');
 *     <Table of={bans} label={t('Bans')} empty={t('No bans.')} rowKey={(ban) => ban.address} columns={[
 *       { label: t('Address'), sort: 'address', cell: (ban) => ban.address },
 *       { label: t('Actions'), kind: 'actions', cell: (ban) => <ActionButton …/> },
 *     ]} />
 *
 * The first column names its row.  On a phone, each row becomes a card. */
import { ArrowDown, ArrowUp, ChevronLeft, ChevronRight, Search } from 'lucide-static';
import type { ComponentChildren, JSX } from 'preact';
import { useCallback, useEffect, useRef, useState } from 'preact/hooks';

import { fold } from './format.ts';
import { ActionButton } from './forms.tsx';
import { t } from './i18n.ts';
import { Icon } from './icon.tsx';
import { messageOf, read, unreachable } from './node.ts';
import { ErrorMessage } from './notices.tsx';
import { Loading } from './page.tsx';

export interface Column<R> {
  label: string;
  cell: (row: R) => ComponentChildren;
  sort?: string; // the key for --sort; with a leading "-", the first click sorts in descending order
  kind?: 'number' | 'time' | 'actions';
}

/* What the user wants to see. */
export interface TableView {
  search: string;
  sort: string; // "key", "-key", or '' for the command's own order
  offset: number;
  limit: number;
}

export interface Paged<R> {
  total: number;
  offset: number;
  rows: R[];
}

export interface TableState<R, P extends Paged<R> = Paged<R>> {
  view: TableView;
  page?: P; // the previous page stays until the next one has arrived
  error?: string;
  isLoading: boolean;
  change: (view: Partial<TableView>) => void;
  reload: () => Promise<void>;
}

const PAGE_ROWS = 15; // with three lines each, they fit two screens of a laptop
const TYPING_MS = 200;

/* Loads again when the view or `load` changes, so `load` must come from useCallback(). */
export function useTable<R, P extends Paged<R> = Paged<R>>(
  load: (view: TableView) => Promise<P>,
  sort = '',
  search = '',
): TableState<R, P> {
  const [view, setView] = useState<TableView>({ search, sort, offset: 0, limit: PAGE_ROWS });
  const [state, setState] = useState<{ page?: P; error?: string; isLoading: boolean }>({ isLoading: true });
  const isUnreachable = unreachable.use();
  const newest = useRef(0);
  const change = (part: Partial<TableView>): void => setView((old) => ({ ...old, offset: 0, ...part }));
  const reload = useCallback(async () => {
    const request = ++newest.current;

    setState((old) => ({ ...old, isLoading: true }));
    try {
      const page = await load(view);

      if (request !== newest.current) return;
      if (page.rows.length || !view.offset) setState({ page, isLoading: false });
      else change({ offset: Math.max(0, Math.min(view.offset - view.limit, lastOffset(page.total, view.limit))) }); // it shrank
    } catch (thrown) {
      if (request !== newest.current) return;
      // Above rows, the banner of an unreachable node says enough.
      setState(({ page }) => ({ page, error: page && unreachable.get() ? undefined : messageOf(thrown), isLoading: false }));
    }
  }, [load, view]);

  useEffect(() => {
    if (unreachable.get()) reload();
  }, [reload]);
  useEffect(() => {
    if (!isUnreachable) reload();
  }, [reload, isUnreachable]);
  return { ...state, view, change, reload };
}

function lastOffset(total: number, limit: number): number {
  return Math.floor((total - 1) / limit) * limit;
}

/* Returns the options that ask a list command for a view. */
function pagingOptions({ search, sort, offset, limit }: TableView): string[] {
  return [...(search ? [`--search=${search}`] : []), ...(sort ? [`--sort=${sort}`] : []), `--offset=${offset}`, `-n=${limit}`];
}

/* useTable() for a command that takes PAGING_OPTIONS. */
export function useCommandTable<R, P extends Paged<R> = Paged<R>>(argv: string[], sort = '', search = ''): TableState<R, P> {
  const key = JSON.stringify(argv);

  return useTable<R, P>(
    useCallback((view) => read<P>([...JSON.parse(key), ...pagingOptions(view)]), [key]),
    sort,
    search,
  );
}

interface Sorting {
  sort: string;
  onSort: (sort: string) => void;
}

const keyOf = (sort: string): string => sort.replace(/^-/, '');

function Heading<R>({ column: { label, sort, kind }, sorting }: { column: Column<R>; sorting?: Sorting }): JSX.Element {
  if (!sort || !sorting)
    return (
      <th scope="col" class={`unsortable ${kind ?? ''}`}>
        {kind === 'actions' ? <span class="visually-hidden">{label}</span> : label}
      </th>
    );
  const key = keyOf(sort);
  const isCurrent = keyOf(sorting.sort) === key;
  const isAscending = sorting.sort === key;
  const reversed = isAscending ? `-${key}` : key;
  const direction = isAscending ? 'ascending' : 'descending';

  return (
    <th scope="col" class={kind} aria-sort={isCurrent ? direction : undefined}>
      <button type="button" class="plain" onClick={() => sorting.onSort(isCurrent ? reversed : sort)}>
        {label}
        {isCurrent && <Icon of={isAscending ? ArrowUp : ArrowDown} />}
      </button>
    </th>
  );
}

function Cell<R>({ column: { label, cell, kind }, row }: { column: Column<R>; row: R }): JSX.Element {
  return (
    <td class={kind === 'actions' ? 'buttons' : kind} data-label={kind === 'actions' ? undefined : label}>
      <div class={kind === 'actions' ? 'actions' : undefined}>{cell(row)}</div>
    </td>
  );
}

interface Layout<R> {
  label: string;
  columns: [Column<R>, ...Column<R>[]];
  rowKey: (row: R) => string;
}

/* Shows the given rows, without search and pages. */
export function PlainTable<R>({
  label,
  columns,
  rowKey,
  rows,
  sorting,
}: Layout<R> & { rows: R[]; sorting?: Sorting }): JSX.Element {
  const [first, ...others] = columns;

  return (
    <table class="table" aria-label={label}>
      <thead>
        <tr>
          {columns.map((column) => (
            <Heading key={column.label} column={column} sorting={sorting} />
          ))}
        </tr>
      </thead>
      <tbody>
        {rows.map((row) => (
          <tr key={rowKey(row)}>
            <th scope="row" class={first.kind}>
              {first.cell(row)}
            </th>
            {others.map((column) => (
              <Cell key={column.label} column={column} row={row} />
            ))}
          </tr>
        ))}
      </tbody>
    </table>
  );
}

export function SearchBox({
  label,
  initial,
  onSearch,
}: {
  label: string;
  initial?: string;
  onSearch: (text: string) => void;
}): JSX.Element {
  const timer = useRef<number | undefined>(undefined);

  function onInput(text: string): void {
    clearTimeout(timer.current);
    timer.current = setTimeout(() => onSearch(text.trim()), TYPING_MS);
  }

  useEffect(() => () => clearTimeout(timer.current), []);
  return (
    <div class="table-search">
      <Icon of={Search} />
      <input
        type="search"
        aria-label={t('Search: {list}', { list: label })}
        placeholder={t('Search')}
        autocapitalize="none"
        spellcheck={false}
        defaultValue={initial}
        onKeyDown={(event) => event.key === 'Enter' && event.preventDefault()} // it would submit a form around it
        onInput={(event) => onInput(event.currentTarget.value)}
      />
    </div>
  );
}

/* The buttons keep the focus at the first and last page, so they are never `disabled`. */
function Pager<R>({ of: { page, view, change } }: { of: TableState<R> }): JSX.Element | null {
  if (!page?.rows.length) return null;
  const { offset, total, rows } = page;
  const step = (label: string, icon: string, to: number | false): JSX.Element => (
    <button
      type="button"
      class="icon-button"
      aria-label={label}
      title={label}
      aria-disabled={to === false}
      onClick={() => to !== false && change({ offset: to })}
    >
      <Icon of={icon} />
    </button>
  );

  return (
    <div class="pager">
      <span aria-live="polite">{t('{first}–{last} of {total}', { first: offset + 1, last: offset + rows.length, total })}</span>
      {total > rows.length && (
        <>
          {step(t('Previous page'), ChevronLeft, offset > 0 && Math.max(0, offset - view.limit))}
          {step(t('Next page'), ChevronRight, offset + rows.length < total && offset + view.limit)}
        </>
      )}
    </div>
  );
}

interface TableProps<R> extends Layout<R> {
  of: TableState<R>;
  empty: string;
  searchable?: boolean; // false: the page has its own filters
  children?: ComponentChildren; // more controls for the toolbar
}

export function Table<R>({ of: table, empty, searchable = true, children, ...layout }: TableProps<R>): JSX.Element {
  const { page, view, error, isLoading, change, reload } = table;

  return (
    <div class="paged">
      <div class="table-bar">
        {searchable && <SearchBox label={layout.label} initial={view.search} onSearch={(search) => change({ search })} />}
        {children}
        <Pager of={table} />
      </div>
      {error && (
        <div class="table-note">
          <ErrorMessage>{error}</ErrorMessage>
          <ActionButton work={reload}>{t('Try again')}</ActionButton>
        </div>
      )}
      <div aria-busy={isLoading && page !== undefined}>
        {page?.rows.length ? (
          <PlainTable {...layout} rows={page.rows} sorting={{ sort: view.sort, onSort: (sort) => change({ sort }) }} />
        ) : (
          !error && (
            <div class="table-note quiet">
              {page && !isLoading ? (
                <p>{view.search ? t('Nothing matches “{text}”.', { text: view.search }) : empty}</p>
              ) : (
                <Loading />
              )}
            </div>
          )
        )}
      </div>
    </div>
  );
}

interface LocalTableProps<R> {
  label: string;
  empty: string;
  rows: R[];
  columns: [Column<R>, ...Column<R>[]];
}

/* Searches and pages rows that are all loaded, and keeps their order. */
export function LocalTable<R extends object>({ rows, ...layout }: LocalTableProps<R>): JSX.Element {
  const load = useCallback(
    async ({ search, offset, limit }: TableView) => {
      const found = rows.filter((row) => fold(Object.values(row).join(' ')).includes(fold(search.trim())));

      return { total: found.length, offset, rows: found.slice(offset, offset + limit) };
    },
    [rows],
  );

  return <Table of={useTable<R>(load)} rowKey={(row) => JSON.stringify(row)} {...layout} />;
}
