/* A domain's DNS records, in the fields that registrars ask for. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { asciiDomain } from '../format.ts';
import { ActionButton, Copyable } from '../forms.tsx';
import { t } from '../i18n.ts';
import { RequestError, run, useCommand } from '../node.ts';
import { nodePhrase } from '../node_texts.ts';
import { ErrorMessage, showToast, withLanguages } from '../notices.tsx';
import { Await } from '../page.tsx';
import { PlainTable } from '../table.tsx';

interface DnsRecord {
  group: 'needed' | 'better' | 'later';
  state: 'right' | 'missing' | 'differs' | 'unknown' | 'stale';
  purpose: string;
  name: string;
  type: string;
  value?: string | null;
  found?: string | null;
  note?: string | null;
}

/* Registrars append the domain.  A name in another zone stays whole, and ends with a dot. */
function hostOf(name: string, domain: string): string {
  const zone = asciiDomain(domain);

  if (name === zone) return '@';
  return name.endsWith(`.${zone}`) ? name.slice(0, -zone.length - 1) : `${name}.`;
}

/* The numbers before the target of MX and SRV have fields of their own. */
function Value({ record: { type, name, value, found, state, purpose, note } }: { record: DnsRecord }): JSX.Element {
  const labels = { MX: [t('Priority')], SRV: [t('Priority'), t('Weight'), t('Port')] }[type] ?? [];
  const words = value?.split(' ');

  return (
    <>
      {words ? (
        <div class="actions">
          <Copyable text={words.slice(labels.length).join(' ')} label={t('the value of {type} {name}', { type, name })} />
          {labels.map((label, i) => (
            <span key={label}>
              {label} <b>{words[i]}</b>
            </span>
          ))}
        </div>
      ) : (
        <div>{type.startsWith('A') ? t('the public IP address of that host') : t('unknown')}</div>
      )}
      {found && state !== 'right' && (
        <div>
          {t('Found')} <code>{found}</code>
        </div>
      )}
      <small>{withLanguages([purpose, note].flatMap((text) => (text ? [nodePhrase(text)] : [])).join(' – '))}</small>
    </>
  );
}

function State({ record: { state, group } }: { record: DnsRecord }): JSX.Element {
  const isRequired = group === 'needed';
  const [text, kind] = {
    right: [t('correct'), 'good'],
    missing: isRequired ? [t('missing'), 'bad'] : [t('not set'), ''],
    differs: [t('differs'), isRequired ? 'bad' : 'warn'],
    unknown: [t('unknown'), ''],
    stale: [t('to be removed'), 'warn'],
  }[state];

  return <span class={`mark ${kind}`}>{text}</span>;
}

function RecordTable({ records, domain }: { records: DnsRecord[]; domain: string }): JSX.Element {
  const groups = [
    ['needed', t('Required'), t('Without these records, mail does not arrive, or your mail is treated as spam.')],
    ['better', t('Recommended'), t('With these records, more servers trust your mail.')],
    ['later', t('Optional'), t('Add these once the other records are correct.')],
  ] as const;
  const [[shown, title, lead], show] = useState<(typeof groups)[number]>(groups[0]);
  // A stale record needs attention, so it stands with the required ones.
  const of = (name: string): DnsRecord[] =>
    records.filter(({ group, state }) => (state === 'stale' ? 'needed' : group) === name);
  const progress = (some: DnsRecord[]): string =>
    t('{part} of {total}', { part: some.filter(({ state }) => state === 'right').length, total: some.length });

  return (
    <div class="records">
      <div class="periods">
        {groups.map((group) => (
          <button key={group[0]} type="button" aria-pressed={group[0] === shown} onClick={() => show(group)}>
            {`${group[1]} (${progress(of(group[0]))})`}
          </button>
        ))}
      </div>
      <p class="quiet">
        {lead} {t('The host @ is the domain itself. A host that ends with a dot belongs to another zone.')}
      </p>
      <div class="bounded">
        <PlainTable
          label={title}
          rows={of(shown)}
          rowKey={(record) => JSON.stringify(record)}
          columns={[
            { label: t('Type'), cell: ({ type }) => type },
            {
              label: t('Host'),
              cell: ({ name }) => <Copyable text={hostOf(name, domain)} label={t('the name {name}', { name })} />,
            },
            { label: t('Value'), cell: (record) => <Value record={record} /> },
            { label: t('State'), cell: (record) => <State record={record} /> },
          ]}
        />
      </div>
    </div>
  );
}

async function downloadZone(domain: string): Promise<void> {
  const { said } = await run(['dns', '--zone', '--', domain]).catch((error) => {
    if (error instanceof RequestError && error.answer.said) return error.answer; // it also fails if records are missing
    throw error;
  });
  const href = `data:text/plain;charset=utf-8,${encodeURIComponent(String(said))}`;

  Object.assign(document.createElement('a'), { href, download: `${domain}.zone` }).click();
}

export function DomainRecords({ name }: { name: string }): JSX.Element {
  const query = useCommand<DnsRecord[]>('dns', name);
  const [, , reload] = query;

  async function createKey(): Promise<void> {
    await run(['dkim', 'rotate', name]);
    await reload();
    showToast(t('DKIM key created. Signing starts once its DNS record is published.'));
  }
  return (
    <>
      <p class="lead">
        {t(
          'Other servers use these DNS records to deliver and authenticate your mail. Add the missing ones at your DNS provider.',
        )}
      </p>
      <div class="actions">
        <ActionButton work={reload} kind="main">
          {t('Check again')}
        </ActionButton>
        <ActionButton work={() => downloadZone(name)}>{t('Download the zone file')}</ActionButton>
      </div>
      <Await of={query}>
        {(records) => (
          <>
            {records.every(({ state }) => state === 'unknown') && (
              <ErrorMessage>{t('DNS lookups failed, so the published records are unknown.')}</ErrorMessage>
            )}
            {records.some(({ state }) => state === 'stale') && (
              <ErrorMessage>
                {t('Some records lead to a server that has left or cannot be reached. Remove them at your DNS provider.')}
              </ErrorMessage>
            )}
            {!records.some((record) => record.name.includes('._domainkey.')) && (
              <p>
                {t('Mail from this domain is not signed yet.')}{' '}
                <ActionButton work={createKey}>{t('Create a DKIM key')}</ActionButton>
              </p>
            )}
            <RecordTable records={records} domain={name} />
          </>
        )}
      </Await>
    </>
  );
}
