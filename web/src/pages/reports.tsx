/* The DMARC and TLS reports that other providers have sent, by sender and result. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { date, join } from '../format.ts';
import { Field } from '../forms.tsx';
import { locale, t } from '../i18n.ts';
import { useCommand } from '../node.ts';
import { Await, Page, Section } from '../page.tsx';
import { LocalTable } from '../table.tsx';
import { Tabs } from '../tabs.tsx';
import type { PageProps } from './types.ts';

interface Counted {
  domain: string;
  origin: string;
  failed: boolean;
  count: number;
}

interface DmarcRow extends Counted {
  source: string;
  dkim: string;
  spf: string;
  disposition: string;
  reporters: string[];
}

interface TlsRow extends Counted {
  reporter: string;
  result: string;
  mx: string;
  reason: string;
}

interface Reporter {
  kind: string;
  domain: string;
  reporter: string;
  reports: number;
  passed: number;
  failed: number;
  until: string;
}

interface Summary {
  reporters: Reporter[];
  dmarc: DmarcRow[];
  tls: TlsRow[];
  omitted: number;
}

const number = (n: number): string => n.toLocaleString(locale);
const isOurFailure = (row: Counted): boolean => row.failed && row.origin === 'own';

/* A forgery that fails is no cause for alarm. */
function Result({ row, children }: { row: Counted; children: string }): JSX.Element {
  return <span class={`mark ${isOurFailure(row) ? 'bad' : ''} ${row.failed ? '' : 'good'}`}>{children}</span>;
}

function originText(origin: string): string {
  if (origin === 'own') return t('Your servers');
  return origin === 'forwarded' ? t('A forwarder') : t('Unknown sender');
}

function dmarcText({ failed, dkim, spf, disposition }: DmarcRow): string {
  if (failed && disposition === 'reject') return t('Failed, refused');
  if (failed) return disposition === 'quarantine' ? t('Failed, filed as junk') : t('DMARC|Failed');
  if (dkim === 'pass' && spf === 'fail') return t('Passed by DKIM only');
  return dkim === 'fail' ? t('Passed by SPF only') : t('Passed');
}

function tlsText(result: string): string {
  return (
    new Map([
      ['success', t('TLS|Encrypted')],
      ['starttls-not-supported', t('No STARTTLS')],
      ['certificate-expired', t('Certificate expired')],
      ['certificate-host-mismatch', t('Certificate for another name')],
      ['certificate-not-trusted', t('Certificate not trusted')],
      ['sts-policy-fetch-error', t('MTA-STS policy unreachable')],
    ]).get(result) ?? result
  );
}

function Dmarc({ rows }: { rows: DmarcRow[] }): JSX.Element {
  return (
    <Section
      title={t('Mail in the name of your domains (DMARC)')}
      lead={t('Failures of unknown senders are usually forgeries, and need no action unless you use that service.')}
    >
      {rows.some(isOurFailure) && (
        <p>
          {t('Some of your own mail has failed.')} <a href="#domains">{t('Check the SPF and DKIM records.')}</a>
        </p>
      )}
      <LocalTable
        label={t('DMARC results')}
        empty={t('No DMARC reports in this period.')}
        rows={rows}
        columns={[
          { label: t('heading|Sender'), cell: (row) => row.source || t('Various') },
          { label: t('Origin'), cell: (row) => originText(row.origin) },
          { label: t('Domain'), cell: (row) => row.domain },
          { label: t('Result'), cell: (row) => <Result row={row}>{dmarcText(row)}</Result> },
          { label: t('Messages'), kind: 'number', cell: (row) => number(row.count) },
          { label: t('Reported by'), cell: (row) => join(row.reporters) },
        ]}
      />
    </Section>
  );
}

function Tls({ rows }: { rows: TlsRow[] }): JSX.Element {
  return (
    <Section title={t('Connections to your servers (TLS)')}>
      {rows.some(isOurFailure) && (
        <p>
          {t('Some senders could not connect securely.')} <a href="#certificate">{t('Check the certificate.')}</a>
        </p>
      )}
      <LocalTable
        label={t('TLS results')}
        empty={t('No TLS reports in this period.')}
        rows={rows}
        columns={[
          { label: t('heading|Sender'), cell: (row) => row.reporter },
          { label: t('Domain'), cell: (row) => row.domain },
          { label: t('Result'), cell: (row) => <Result row={row}>{tlsText(row.result)}</Result> },
          { label: t('Connections'), kind: 'number', cell: (row) => number(row.count) },
          { label: t('Details'), cell: (row) => [row.mx, row.reason].filter(Boolean).join(': ') },
        ]}
      />
    </Section>
  );
}

function Reporters({ rows }: { rows: Reporter[] }): JSX.Element {
  return (
    <Section title={t('Reporting providers')}>
      <LocalTable
        label={t('Reports by provider')}
        empty={t('Providers send reports daily once a domain has DMARC and TLS reporting records.')}
        rows={rows}
        columns={[
          { label: t('Provider'), cell: (row) => row.reporter },
          { label: t('Domain'), cell: (row) => `${row.domain} (${row.kind.toUpperCase()})` },
          { label: t('Reports'), kind: 'number', cell: (row) => number(row.reports) },
          { label: t('Passed'), kind: 'number', cell: (row) => number(row.passed) },
          { label: t('DMARC|Failed'), kind: 'number', cell: (row) => number(row.failed) },
          { label: t('Latest report'), kind: 'time', cell: (row) => date(row.until) },
        ]}
      />
    </Section>
  );
}

export function Reports({ rest: [tab] }: PageProps): JSX.Element {
  const [since, setSince] = useState('');
  const summary = useCommand<Summary>('reports', ...(since ? [`--since=${since}`] : []));

  return (
    <Page title={t('Reports')} lead={t('What other providers report about mail from and to your domains.')}>
      <div onChange={(event) => setSince((event.target as HTMLSelectElement).value)}>
        <Field
          label={t('Period')}
          name="since"
          choices={[
            ['', t('All stored reports')],
            ['7d', t('The last 7 days')],
            ['2d', t('The last 2 days')],
          ]}
        />
      </div>
      <Await of={summary}>
        {({ dmarc, tls, reporters, omitted }) => (
          <>
            {omitted > 0 && <p class="quiet">{t('The smallest rows are left out. Choose a shorter period to see them.')}</p>}
            <Tabs
              path={['reports']}
              current={tab}
              tabs={[
                ['dmarc', t('DMARC results'), <Dmarc rows={dmarc} />],
                ['tls', t('TLS results'), <Tls rows={tls} />],
                ['providers', t('Reports by provider'), <Reporters rows={reporters} />],
              ]}
            />
          </>
        )}
      </Await>
    </Page>
  );
}
