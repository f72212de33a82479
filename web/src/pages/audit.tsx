/* The audit log: who ran which command, on any server. */
import type { JSX } from 'preact';

import { date } from '../format.ts';
import { t } from '../i18n.ts';
import { withLocalTimes } from '../node_texts.ts';
import { Page, pageUrl } from '../page.tsx';
import { Table, useCommandTable } from '../table.tsx';
import { auditLabel } from './audit_labels.ts';

interface AuditEntry {
  id: string;
  time: string;
  node: string;
  via: 'browser' | 'shell';
  user: string;
  client: string;
  command: string;
  exit: number | null;
}

function actor({ user, via, client }: AuditEntry): JSX.Element {
  return (
    <>
      <div class="unbroken">{user}</div>
      <small class="unbroken">
        {[via === 'browser' ? t('In a browser') : t('On the command line'), client].filter(Boolean).join(' · ')}
      </small>
    </>
  );
}

function action({ command }: AuditEntry): JSX.Element {
  return (
    <>
      <div>{auditLabel(command)}</div>
      <small>
        <code lang="en">{withLocalTimes(command)}</code>
      </small>
    </>
  );
}

function result({ exit }: AuditEntry): string {
  if (exit === null) return t('Running or interrupted');
  return exit === 0 ? t('Succeeded') : t('Failed');
}

export function Audit(): JSX.Element {
  const entries = useCommandTable<AuditEntry>(['audit'], '-time');

  return (
    <Page
      title={t('Audit log')}
      lead={t('Who changed something, exported mail or created a login link, on any server. Entries are kept for 400 days.')}
    >
      <p class="quiet">
        {t('Search for an address, or for a part of the command: “admin on” finds who was made an administrator.')}{' '}
        <a href={pageUrl('settings', 'changes')}>{t('The values of changed settings')}</a>
      </p>
      <Table
        of={entries}
        label={t('Audit log')}
        empty={t('Nothing has been recorded yet.')}
        rowKey={({ id }) => id}
        columns={[
          { label: t('Time'), sort: '-time', kind: 'time', cell: ({ time }) => date(time) },
          { label: t('Who'), cell: actor },
          { label: t('What'), cell: action },
          { label: t('Result'), cell: (entry) => <span class="unbroken">{result(entry)}</span> },
          { label: t('Server'), cell: ({ node }) => <span class="unbroken">{node}</span> },
        ]}
      />
    </Page>
  );
}
