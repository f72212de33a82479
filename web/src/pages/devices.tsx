/* Printers and scanners that send mail without a login. */
import type { JSX } from 'preact';

import { DialogButton, showDialog } from '../dialog.tsx';
import { ActionButton, Field, type FormValues } from '../forms.tsx';
import { t } from '../i18n.ts';
import { run, useCommand } from '../node.ts';
import { showToast } from '../notices.tsx';
import { Await, Page, Row, Rows } from '../page.tsx';
import { options } from './commands.tsx';

interface Device {
  name: string;
  ip: string;
  from: string;
}

export function Devices(): JSX.Element {
  const devices = useCommand<Device[]>('device', 'list');
  const [, , reload] = devices;

  async function add({ name = '', ip, from }: FormValues): Promise<void> {
    await run(['device', 'add', ...options({ ip, from }), '--', name.trim()]);
    await reload();
    showToast(t('Saved.'));
  }
  async function remove(name: string): Promise<void> {
    if (!(await showDialog({ title: t('Remove {name}?', { name }), yes: t('Remove') }))) return;
    await run(['device', 'remove', '--', name]);
    await reload();
    showToast(t('{name} was removed.', { name }));
  }
  return (
    <Page
      title={t('Devices')}
      lead={t(
        'A printer or scanner that cannot log in may send mail from its IP address, with one sender address. It must use the submission port.',
      )}
    >
      <DialogButton title={t('Add a device')} button={t('Add')} send={add} kind="main">
        <Field label={t('Name')} name="name" required autocomplete="off" placeholder="scanner" />
        <Field label={t('IP address or network')} name="ip" required placeholder="10.0.0.20" />
        <Field label={t('Sender address')} name="from" required inputmode="email" hint={t('It must be a user or an alias.')} />
      </DialogButton>
      <Await of={devices}>
        {(all) => (
          <Rows label={t('Devices')} none={t('No device may send without a login.')}>
            {all.map(({ name, ip, from }) => (
              <Row key={name} title={name} note={t('Sends from {ip} as {from}', { ip, from })}>
                <ActionButton work={() => remove(name)} about={name}>
                  {t('Remove')}
                </ActionButton>
              </Row>
            ))}
          </Rows>
        )}
      </Await>
    </Page>
  );
}
