/* The banned IP addresses. */
import type { JSX } from 'preact';

import { DialogButton } from '../dialog.tsx';
import { date } from '../format.ts';
import { ActionButton, Field, type FormValues } from '../forms.tsx';
import { t } from '../i18n.ts';
import { run } from '../node.ts';
import { nodePhrase } from '../node_texts.ts';
import { showToast, withLanguages } from '../notices.tsx';
import { Page } from '../page.tsx';
import { Table, useCommandTable } from '../table.tsx';

interface Ban {
  address: string;
  until: string;
  cause: string;
}

export function Bans(): JSX.Element {
  const bans = useCommandTable<Ban>(['bans', 'list'], 'address');
  const { reload } = bans;

  async function add({ address = '', time = '' }: FormValues): Promise<void> {
    await run(['bans', 'add', address.trim(), time]);
    await reload();
    showToast(t('{address} is blocked.', { address }));
  }
  async function lift(address: string): Promise<void> {
    await run(['bans', 'lift', address]);
    await reload();
    showToast(t('{address} can connect again.', { address }));
  }
  return (
    <Page
      title={t('Blocked IP addresses')}
      lead={t('Connections from these addresses are refused. Clients that guess passwords are blocked automatically.')}
    >
      <DialogButton title={t('Block an IP address')} button={t('Block')} send={add} kind="main">
        <Field label={t('IP address or network')} name="address" required autocomplete="off" placeholder="192.0.2.7" />
        <Field
          label={t('duration|For')}
          name="time"
          initial="30d"
          choices={[
            ['1h', t('an hour')],
            ['1d', t('a day')],
            ['30d', t('30 days')],
            ['365d', t('a year')],
          ]}
        />
      </DialogButton>
      <Table
        of={bans}
        label={t('Blocked IP addresses')}
        empty={t('No addresses are blocked.')}
        rowKey={({ address }) => address}
        columns={[
          { label: t('Address'), sort: 'address', cell: ({ address }) => address },
          { label: t('Reason'), sort: 'cause', cell: ({ cause }) => withLanguages(nodePhrase(cause)) },
          { label: t('Blocked until'), sort: 'until', kind: 'time', cell: ({ until }) => date(until) },
          {
            label: t('Actions'),
            kind: 'actions',
            cell: ({ address }) => (
              <ActionButton work={() => lift(address)} about={address}>
                {t('Unblock')}
              </ActionButton>
            ),
          },
        ]}
      />
    </Page>
  );
}
