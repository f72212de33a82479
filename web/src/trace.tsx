/* The message trace (docs/trace.md): the search form, the entries and their details, for the console and for webmail. */
import type { ComponentChildren, JSX } from 'preact';
import { useCallback, useState } from 'preact/hooks';

import { showModal } from './dialog.tsx';
import { date, folderName } from './format.ts';
import { ActionButton, Field, type FormValues, valuesOf } from './forms.tsx';
import { t } from './i18n.ts';
import { read, useCommand } from './node.ts';
import { loadNodeTexts, nodePhrase } from './node_texts.ts';
import { ErrorMessage } from './notices.tsx';
import { Loading } from './page.tsx';
import { type Column, type Paged, PlainTable, type TableView, useTable } from './table.tsx';

/* From `trace --json`.  Text that does not apply is empty. */
export interface TraceEntry {
  time: string;
  node: string;
  outcome: string;
  id: string;
  sender: string;
  from: string;
  recipient: string;
  user: string;
  target: string;
  account: string;
  message_id: string;
  subject: string;
  mailbox: string;
  client: string;
  remote: string;
  reason: string;
}

export interface TraceResult {
  entries: TraceEntry[];
  more: boolean;
  unreached: { node: string; reason: string }[];
}

type Row = TraceEntry & { key: string };
type TracePage = Paged<Row> & Omit<TraceResult, 'entries'>;

/* Returns further buttons for the details of an entry. */
type EntryActions = (entry: TraceEntry, close: () => void) => ComponentChildren;

const LIMIT_MAX = 2000; // TRACE_QUERY_LIMIT_MAX

function outcomes(): Record<string, [label: string, kind?: 'good' | 'bad']> {
  return {
    delivered: [t('trace|Delivered'), 'good'],
    junked: [t('trace|Put in Junk')],
    filed: [t('trace|Filed by a filter'), 'good'],
    discarded: [t('trace|Discarded'), 'bad'],
    rejected: [t('trace|Rejected by a filter'), 'bad'],
    duplicate: [t('trace|Duplicate')],
    forwarded: [t('trace|Forwarded')],
    queued: [t('trace|Queued')],
    sent: [t('trace|Sent'), 'good'],
    deferred: [t('trace|Deferred')],
    bounced: [t('trace|Bounced'), 'bad'],
    dropped: [t('trace|Cancelled'), 'bad'],
    greylisted: [t('trace|Greylisted')],
    refused: [t('trace|Refused'), 'bad'],
  };
}

function Outcome({ of: { outcome } }: { of: TraceEntry }): JSX.Element {
  const [label, kind] = outcomes()[outcome] ?? [outcome];

  return <span class={`mark outcome ${kind ?? ''}`}>{label}</span>;
}

const senderOf = ({ from, sender, client }: TraceEntry): string => from || sender || client || t('(no sender)');

/* The user or outside address that the recipient led to, if that is another. */
function destinationOf({ recipient, user, target }: TraceEntry): string {
  const destination = target || user;

  return destination.toLowerCase() === recipient.toLowerCase() ? '' : destination;
}

/* Another server's "try again later" must not read as advice to the user. */
function reasonOf({ outcome, reason }: TraceEntry): string {
  const text = reason.replace(/(.+?)(; |$)/g, (_, clause, end) => nodePhrase(clause) + end);

  return outcome === 'deferred' ? t('A retry follows automatically. Cause: “{text}”', { text }) : text;
}

function Facts({ entry }: { entry: TraceEntry }): JSX.Element {
  const facts: [string, ComponentChildren][] = [
    [t('Time'), date(entry.time)],
    [t('Outcome'), <Outcome key="outcome" of={entry} />],
    [t('Reason'), reasonOf(entry)],
    [t('Folder'), folderName(entry.mailbox)],
    [t('Subject'), entry.subject],
    [t('From'), entry.from],
    [t('Envelope sender'), entry.sender || t('(no sender)')],
    [t('Sent from the account'), entry.account],
    [t('To'), entry.recipient],
    [t('Passed on to'), destinationOf(entry)],
    [t('Sending IP address'), entry.client],
    [t('Receiving server'), entry.remote],
    [t('Message-ID'), entry.message_id],
    [t('Trace ID'), entry.id],
    [t('Node'), entry.node],
  ];

  return (
    <dl class="trace-facts">
      {facts.flatMap(([label, value]) => (value ? [<dt key={label}>{label}</dt>, <dd key={`${label}=`}>{value}</dd>] : []))}
    </dl>
  );
}

function showDetails(entry: TraceEntry, actions?: EntryActions): void {
  showModal({
    title: t('Details'),
    kind: 'trace-details',
    render: (close) => (
      <>
        <Facts entry={entry} />
        <div class="actions">
          {actions?.(entry, close)}
          <button type="button" autofocus onClick={() => close()}>
            {t('Close')}
          </button>
        </div>
      </>
    ),
  });
}

function Lines({ first, second }: { first: ComponentChildren; second: string }): JSX.Element {
  return (
    <>
      {first}
      {second && <div class="quiet">{second}</div>}
    </>
  );
}

function Addresses({ entry }: { entry: TraceEntry }): JSX.Element {
  const recipients = [entry.recipient, destinationOf(entry)].filter(Boolean);

  return (
    <>
      {senderOf(entry)}
      <div>{recipients.map((address) => `→\u00a0${address}`).join(' ')}</div>
    </>
  );
}

/* Users do not care which node has handled a message. */
function columns(isAdmin: boolean, actions?: EntryActions): [Column<Row>, ...Column<Row>[]] {
  return [
    { label: t('Time'), kind: 'time', cell: (e) => <Lines first={date(e.time)} second={isAdmin ? e.node : ''} /> },
    { label: t('Message'), cell: (e) => <Lines first={<Addresses entry={e} />} second={e.subject} /> },
    { label: t('Outcome'), cell: (e) => <Lines first={<Outcome of={e} />} second={reasonOf(e)} /> },
    {
      label: t('Actions'),
      kind: 'actions',
      cell: (e) => (
        <button
          type="button"
          aria-label={`${t('Details')}: ${e.subject || senderOf(e)}`}
          onClick={() => showDetails(e, actions)}
        >
          {t('Details')}
        </button>
      ),
    },
  ];
}

/* The fields are named as the options of the command. */
function SearchForm({
  isAdmin,
  text,
  onSearch,
}: {
  isAdmin: boolean;
  text?: string;
  onSearch: (options: string[]) => void;
}): JSX.Element {
  function search(values: FormValues): void {
    onSearch(Object.entries(values).flatMap(([name, value]) => (value?.trim() ? [`--${name}=${value.trim()}`] : [])));
  }
  return (
    <form
      class="trace-search"
      aria-label={t('Search')}
      onSubmit={(event) => {
        event.preventDefault();
        search(valuesOf(event.currentTarget));
      }}
    >
      <Field label={t('Subject or name')} name="search" initial={text} placeholder={t('Any part of it')} />
      <Field label={t('From')} name="from" placeholder={t('Address or domain')} />
      <Field label={t('To')} name="to" placeholder={t('Address or domain')} />
      <Field
        label={t('Period')}
        name="since"
        choices={[
          ['', t('Any time')],
          ['1h', t('Last hour')],
          ['1d', t('Last 24 hours')],
          ['7d', t('Last 7 days')],
        ]}
      />
      <Field
        label={t('Outcome')}
        name="outcome"
        choices={[['', t('Any outcome')], ...Object.entries(outcomes()).map(([name, [label]]) => [name, label] as const)]}
      />
      {isAdmin && <Field label={t('Message-ID')} name="message-id" />}
      {isAdmin && <Field label={t('Trace ID')} name="id" />}
      <button type="submit" class="main">
        {t('Search')}
      </button>
    </form>
  );
}

function Unreached({ nodes }: { nodes: TraceResult['unreached'] }): JSX.Element | null {
  if (!nodes.length) return null;
  return (
    <div class="card bad" role="status">
      {nodes.map(({ node, reason }) => (
        <p key={node}>{t('Entries of {node} are missing: {reason}.', { node, reason: nodePhrase(reason) })}</p>
      ))}
    </div>
  );
}

function OffNotice(): JSX.Element | null {
  const [settings] = useCommand<{ key: string; value: string }[]>('config', 'list');

  if (!settings?.some(({ key, value }) => key === 'trace.keep' && /^0(?!\d)/.test(value))) return null;
  return <p class="card bad">{t('The message trace is turned off in the settings, so nothing is recorded.')}</p>;
}

/* Users never see refusals without a recipient. */
function NoEntries({ isAdmin }: { isAdmin: boolean }): JSX.Element {
  return (
    <div class="quiet" role="status">
      {isAdmin && <OffNotice />}
      <p>
        {t(
          'No entries match. From and To need a full address or a domain, not a part of one. For a part, use “Subject or name”.',
        )}
      </p>
      {isAdmin && (
        <p>
          {t(
            'Mail refused before its recipient was named, for example as too large, is found only by sender. A refused connection, as from a banned IP address, is found only with From and To empty.',
          )}
        </p>
      )}
    </div>
  );
}

async function loadPage(argv: string[], { limit }: TableView): Promise<TracePage> {
  const [{ entries, ...rest }] = await Promise.all([read<TraceResult>([...argv, `-n=${limit}`]), loadNodeTexts()]);

  return { ...rest, offset: 0, total: entries.length, rows: entries.map((entry, i) => ({ ...entry, key: String(i) })) };
}

/* Shows the trace of `user`; without one, that of all mail.  `text` is searched for at first. */
export function TraceSearch({ user, text, actions }: { user?: string; text?: string; actions?: EntryActions }): JSX.Element {
  const [options, setOptions] = useState(text ? [`--search=${text}`] : []);
  const load = useCallback(
    (view: TableView) => loadPage(['trace', ...(user ? [user] : []), ...options], view),
    [user, options],
  );
  const { page, view, error, isLoading, change } = useTable<Row, TracePage>(load);

  return (
    <>
      <SearchForm isAdmin={!user} text={text} onSearch={setOptions} />
      {error && <ErrorMessage>{error}</ErrorMessage>}
      {isLoading && <Loading />}
      {page && !error && (
        <div class="trace-entries" aria-busy={isLoading}>
          <Unreached nodes={page.unreached} />
          {page.rows.length > 0 ? (
            <PlainTable
              label={t('Message trace')}
              columns={columns(!user, actions)}
              rows={page.rows}
              rowKey={({ key }) => key}
            />
          ) : (
            <NoEntries isAdmin={!user} />
          )}
          {page.more && view.limit < LIMIT_MAX && (
            <ActionButton work={() => change({ limit: Math.min(4 * view.limit, LIMIT_MAX) })}>
              {t('Show older entries')}
            </ActionButton>
          )}
          {page.more && view.limit >= LIMIT_MAX && (
            <p class="quiet">{t('There are older entries. Narrow the search to see them.')}</p>
          )}
        </div>
      )}
    </>
  );
}
