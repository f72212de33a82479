/* The banned IP addresses. */
import type { JSX } from 'preact';

import { date } from '../format.ts';
import { ActionButton, Field, Form, type FormValues } from '../forms.tsx';
import { t } from '../i18n.ts';
import { run, useCommand } from '../node.ts';
import { showToast } from '../notices.tsx';
import { Await, Page, Row, Rows, Section } from '../page.tsx';

interface Ban {
  address: string;
  until: string;
  cause: string;
}

export function Bans(): JSX.Element {
  const bans = useCommand<Ban[]>('bans', 'list');
  const [, , reload] = bans;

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
      title={t('Blocked addresses')}
      lead={t('Connections from these addresses are refused. Clients that guess passwords are blocked automatically.')}
    >
      <Await of={bans}>
        {(all) => (
          <Rows label={t('Blocked addresses')} none={t('No addresses are blocked.')}>
            {all.map(({ address, until, cause }) => (
              <Row key={address} title={address} note={t('until {time}: {cause}', { time: date(until), cause })}>
                <ActionButton work={() => lift(address)} about={address}>
                  {t('Unblock')}
                </ActionButton>
              </Row>
            ))}
          </Rows>
        )}
      </Await>
      <Section title={t('Block an address')}>
        <Form send={add} button={t('Block')} label={t('Block an address')}>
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
        </Form>
      </Section>
    </Page>
  );
}
