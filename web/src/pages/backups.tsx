/* The backups: their target, their list, checks and restores. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { date, relativeTime, size } from '../format.ts';
import { ActionButton, Form, type FormValues } from '../forms.tsx';
import { t } from '../i18n.ts';
import { run, useCommand } from '../node.ts';
import { showToast } from '../notices.tsx';
import { Await, Page, Row, Rows, Section } from '../page.tsx';
import { Tabs } from '../tabs.tsx';
import { kindOf, SetCredentials, SetTarget, UnsavedKey } from './backup_target.tsx';
import { Outcome, options } from './commands.tsx';
import { BackupKeyField, RestoreFromBackup } from './restore.tsx';
import type { PageProps } from './types.ts';

interface Backup {
  file: string;
  time: string;
  octets: number;
  complete: boolean;
}

interface Settings {
  target: string | null;
  endpoint: string | null;
  region: string | null;
  host_key: string | null;
  append_only: boolean;
}

const SHOWN_FIRST = 5;

function Target({ settings }: { settings: Settings }): JSX.Element {
  const { target, endpoint, region, host_key: hostKey, append_only: isAppendOnly } = settings;
  const facts = [
    [t('Backup target'), target],
    [t('Endpoint'), endpoint],
    [t('Region'), region],
    [t('Fingerprint of the host key'), hostKey],
    [
      t('Append-only'),
      isAppendOnly && t('Nodes delete nothing. Prune old backups from another host, as the manual describes.'),
    ],
  ];

  return (
    <dl>
      {facts.map(
        ([term, text]) =>
          text && (
            <>
              <dt>{term}</dt>
              <dd>{text}</dd>
            </>
          ),
      )}
    </dl>
  );
}

function List({ backups, reload }: { backups: Backup[]; reload: () => Promise<void> }): JSX.Element {
  const [shown, setShown] = useState(SHOWN_FIRST);
  const [last] = backups;

  async function backUp(): Promise<void> {
    await run(['backup', 'run']).finally(reload); // an incomplete backup is listed, too
    showToast(t('Backup completed.'));
  }
  return (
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
      </div>
      <Rows label={t('Backups')}>
        {backups.slice(0, shown).map(({ file, time, octets, complete }) => (
          <Row key={file} title={date(time)} note={size(octets)} mark={!complete && t('incomplete')} markKind="bad" />
        ))}
      </Rows>
      {backups.length > shown && (
        <button type="button" onClick={() => setShown(Infinity)}>
          {t('Show all {n} backups', { n: backups.length })}
        </button>
      )}
    </>
  );
}

function Check(): JSX.Element {
  const [output, setOutput] = useState<string>();

  async function check({ key = '' }: FormValues): Promise<void> {
    setOutput(undefined);
    setOutput((await run(['backup', 'check', ...options({ 'key-stdin': key.trim() !== '' })], key.trim())).said);
  }
  return (
    <Section title={t('Check the newest backup')}>
      <Form send={check} button={t('backup|Verify')} label={t('Check the newest backup')}>
        <BackupKeyField
          hint={t('Optional. With the key, a trial restore is made, which needs as much free space as the backup.')}
        />
      </Form>
      {output !== undefined && <Outcome title={t('The backup is intact.')} output={output} />}
    </Section>
  );
}

/* The list comes from the target, which may be slow or refuse the login; the rest of the page works without it. */
function Configured({
  settings,
  target,
  tab,
  children,
}: {
  settings: Settings;
  target: string;
  tab?: string;
  children: JSX.Element;
}): JSX.Element {
  const backups = useCommand<Backup[]>('backup', 'list');
  const [all = [], , reload] = backups;
  const kind = kindOf(target);
  const times = [...new Set(all.map(({ time }) => time))];
  const state = (
    <>
      <Target settings={settings} />
      <Await of={backups}>{(loaded) => <List backups={loaded} reload={reload} />}</Await>
      {all.length > 0 && <Check />}
    </>
  );
  const restore = (
    <Await of={backups}>
      {() => (times.length ? <RestoreFromBackup times={times} /> : <p>{t('No backup yet. The first one will start soon.')}</p>)}
    </Await>
  );

  return (
    <Tabs
      path={['backups']}
      current={tab}
      tabs={[
        ['state', t('State'), state],
        ['restore', t('Restore'), restore],
        ['target', t('Change the target'), children],
        kind !== 'directory' && ['credentials', t('Change the credentials'), <SetCredentials kind={kind} reload={reload} />],
      ]}
    />
  );
}

export function Backups({ rest: [tab] }: PageProps): JSX.Element {
  const settings = useCommand<Settings>('backup', 'show');
  const [, , reload] = settings;

  return (
    <Page
      title={t('Backups')}
      lead={t(
        'Once a target is set, all mail is backed up every hour. Replication is not a backup: deletions are replicated too.',
      )}
    >
      <UnsavedKey />
      <Await of={settings}>
        {(loaded) =>
          loaded.target ? (
            <Configured key={JSON.stringify(loaded)} settings={loaded} target={loaded.target} tab={tab}>
              <SetTarget reload={reload} isSet />
            </Configured>
          ) : (
            <SetTarget reload={reload} isSet={false} />
          )
        }
      </Await>
    </Page>
  );
}
