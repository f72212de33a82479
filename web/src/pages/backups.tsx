/* The backups, and their target. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { showDialog } from '../dialog.tsx';
import { date, relativeTime, size } from '../format.ts';
import { ActionButton, Copyable, Field, Form, type FormValues } from '../forms.tsx';
import { t } from '../i18n.ts';
import { run, useCommand } from '../node.ts';
import { ErrorMessage, showToast } from '../notices.tsx';
import { Loading, Page, Row, Rows, Section } from '../page.tsx';

interface Backup {
  file: string;
  time: string;
  octets: number;
  complete: boolean;
}

const SHOWN_MAX = 30;

function confirmChange(): Promise<FormValues | undefined> {
  return showDialog({
    title: t('Change the backup target?'),
    yes: t('Change target'),
    text: t('Existing backups stay at the old target and still need the old key. A new key will be generated.'),
  });
}

function Target({ reload, isSet }: { reload: () => Promise<void>; isSet: boolean }): JSX.Element {
  const [key, setKey] = useState<string>();

  async function setTarget({ target = '' }: FormValues): Promise<void> {
    if (isSet && !(await confirmChange())) return;
    setKey((await run(['backup', 'init', target.trim()])).said.trim());
    await reload();
  }
  return (
    <Section title={isSet ? t('Change the target') : t('Set up backups')}>
      {key && (
        <div class="card good" role="status">
          <h3>{t('Backup key')}</h3>
          <Copyable text={key} label={t('the key')} secret />
          <p>
            <strong>{t('Print it, or put it into a password manager, now.')}</strong>{' '}
            {t('Only this key can decrypt the backups. It is shown only once, and no node stores it.')}
          </p>
        </div>
      )}
      <Form send={setTarget} button={t('Set target')} label={t('Backup target')}>
        <Field
          label={t('Directory on another disk')}
          name="target"
          required
          autocomplete="off"
          placeholder="/srv/backup"
          hint={t('It must exist and be owned by the user posthorn. The manual describes backups to S3 and to other servers.')}
        />
      </Form>
    </Section>
  );
}

export function Backups(): JSX.Element {
  const [backups, error, reload] = useCommand<Backup[]>('backup', 'list');
  const last = backups?.[0];

  async function backUp(): Promise<void> {
    await run(['backup', 'run']);
    await reload();
    showToast(t('Backup completed.'));
  }
  return (
    <Page
      title={t('Backups')}
      lead={t('All mail is backed up every hour. Replication is not a backup: deletions are replicated too.')}
    >
      {error && <ErrorMessage>{error}</ErrorMessage>}
      {backups && (
        <>
          <p>
            {last
              ? t('Last backup: {time}.', { time: relativeTime(last.time) })
              : t('No backup yet. The first one will start soon.')}
          </p>
          <div class="actions">
            <ActionButton work={backUp} kind="main">
              {t('Back up now')}
            </ActionButton>
            <ActionButton work={async () => showToast((await run(['backup', 'check'])).said)}>
              {t('backup|Verify')}
            </ActionButton>
          </div>
          <Rows label={t('Backups')}>
            {backups.slice(0, SHOWN_MAX).map(({ file, time, octets, complete }) => (
              <Row key={file} title={date(time)} note={size(octets)} mark={!complete && t('incomplete')} markKind="bad" />
            ))}
          </Rows>
        </>
      )}
      {backups || error ? <Target reload={reload} isSet={Boolean(backups)} /> : <Loading />}
    </Page>
  );
}
