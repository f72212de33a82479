/* Import of any user's mail: from an IMAP server, in the background on the node, and from files. */
import type { JSX } from 'preact';
import { useRef, useState } from 'preact/hooks';

import { showDialog } from '../dialog.tsx';
import { folderName, relativeTime } from '../format.ts';
import { ActionButton, Checkbox, Field, Form, type FormValues, valuesOf } from '../forms.tsx';
import { plural, t } from '../i18n.ts';
import { run, useCommand } from '../node.ts';
import { nodePhrase, nodeRefusal } from '../node_texts.ts';
import { ErrorMessage, showToast, withLanguages } from '../notices.tsx';
import { Await, Page, Section } from '../page.tsx';
import { DropZone, FileImports } from '../transfer/files.tsx';
import { importFiles } from '../transfer/imports.ts';
import { MoreOptions, options, UserField, usePolling } from './commands.tsx';
import type { PageProps } from './types.ts';

interface ImportRequest {
  user: string;
  host: string;
  login?: string | null;
  master?: string | null;
  folder?: string | null;
  tls?: string | null;
  any_certificate: boolean;
  follow: boolean;
}

interface ServerImport extends ImportRequest {
  state: 'waiting' | 'running' | 'done' | 'incomplete' | 'failed' | 'cancelled';
  ended: string | null;
  progress: { mailbox: string; done: number; total: number } | null;
  mailboxes: number;
  mailboxes_done: number;
  imported: number;
  missing: number;
  notices: string[];
  error: string | null;
}

const ACTIVE_MS = 1000;
const IDLE_MS = 10000;

async function start(request: ImportRequest, password = ''): Promise<void> {
  const { user, host, login, master, folder, tls, follow } = request;
  const given = options({ user, as: login, master, folder, tls, follow, 'any-certificate': request.any_certificate });

  await run(['import', 'start', ...given, '--', host], password);
  showToast(t('The import has started. You can close this page.'));
}

async function repeat(job: ServerImport): Promise<void> {
  const answer = await showDialog({
    title: t('Import again for {user}?', { user: job.user }),
    text: t('Only new mail and changes are fetched. The node has not kept the password.'),
    field: { name: 'password', type: 'password', autocomplete: 'off', label: t('Password on the old server') },
    yes: t('Start import'),
  });

  if (answer) await start(job, answer.password);
}

function stateOf({ state }: ServerImport): [text: string, kind: string] {
  const states: Record<ServerImport['state'], [string, string]> = {
    waiting: [t('waiting'), ''],
    running: [t('running'), ''],
    done: [t('done'), 'good'],
    incomplete: [t('incomplete'), 'bad'],
    failed: [t('failed'), 'bad'],
    cancelled: [t('cancelled'), ''],
  };

  return states[state];
}

function Progress({ job: { user, progress, mailboxes, mailboxes_done: done } }: { job: ServerImport }): JSX.Element {
  if (!progress) return <div class="quiet">{t('Connecting…')}</div>;
  const folder = folderName(progress.mailbox);
  const all = Math.max(mailboxes, done + 1);

  return (
    <>
      <div class="quiet">
        {t('Folder {n} of {total}.', { n: done + 1, total: all })}{' '}
        {progress.total > 0 && t('Importing message {done} of {total} into {folder}…', { ...progress, folder })}
      </div>
      <progress aria-label={user} max={all} value={done + (progress.total ? progress.done / progress.total : 0)} />
    </>
  );
}

function ImportRow({ job, reload }: { job: ServerImport; reload: () => Promise<void> }): JSX.Element {
  const { user, host, state, ended, imported, missing, notices, error } = job;
  const [text, kind] = stateOf(job);

  return (
    <li>
      <div class="what">
        <strong>{user}</strong>
        <span class={`mark ${kind}`}>{text}</span>
        <div class="quiet">{[host, ended && relativeTime(ended)].filter(Boolean).join(', ')}</div>
        {state === 'running' && <Progress job={job} />}
        {(imported > 0 || state === 'done') && <div>{plural('{n} message imported.', '{n} messages imported.', imported)}</div>}
        {missing > 0 && (
          <ErrorMessage>
            {plural('{n} message could not be imported.', '{n} messages could not be imported.', missing)}
          </ErrorMessage>
        )}
        {error && <ErrorMessage>{nodeRefusal(error)}</ErrorMessage>}
        {notices.length > 0 && (
          <details>
            <summary>{t('Details')}</summary>
            <div class="command-output">{withLanguages(notices.map((notice) => nodePhrase(notice)).join('\n'))}</div>
          </details>
        )}
      </div>
      <div class="actions">
        <ActionButton work={() => (ended ? repeat(job) : run(['import', 'cancel', '--', user])).then(reload)} about={user}>
          {ended ? t('Import again…') : t('Cancel')}
        </ActionButton>
      </div>
    </li>
  );
}

function ServerForm({ user, reload }: { user?: string; reload: () => Promise<void> }): JSX.Element {
  // Only the server stays in the form: a leftover login would fetch one user's mail for the next.
  const [lastHost, setLastHost] = useState('');

  async function send({ password, user: into = '', host = '', follow, any, ...more }: FormValues): Promise<void> {
    await start({ ...more, user: into, host, follow: Boolean(follow), any_certificate: Boolean(any) }, password);
    setLastHost(host);
    await reload();
  }
  return (
    <Form send={send} button={t('Start import')} label={t('From an IMAP server')}>
      <UserField label={t('Import for')} name="user" initial={user} />
      <Field label={t('Old server')} name="host" required initial={lastHost} placeholder="imap.example.net" />
      <Field
        label={t('User name on the old server')}
        name="login"
        autocomplete="off"
        hint={t('Leave it empty if it is the same address.')}
      />
      <Field
        label={t('Password on the old server')}
        name="password"
        type="password"
        required
        autocomplete="new-password"
        hint={t('It is kept in memory until the import ends. Gmail and iCloud need an app password.')}
      />
      <MoreOptions>
        <Field label={t('Into the folder')} name="folder" hint={t('Leave it empty to keep the folders as they are.')} />
        <Field
          label={t('Master user')}
          name="master"
          autocomplete="off"
          hint={t('Logs in for the user, with its own password.')}
        />
        <Field
          label={t('Encryption')}
          name="tls"
          choices={[
            ['', t('TLS, as is usual for the port')],
            ['starttls', 'STARTTLS'],
            ['implicit', t('TLS from the start')],
            ['off', t('None: only within a private network')],
          ]}
        />
        <Checkbox label={t('Accept any certificate from the old server')} name="any" />
        <Checkbox label={t('Also delete and rename what was deleted or renamed there since the last import')} name="follow" />
      </MoreOptions>
    </Form>
  );
}

function FromServer({ user, node }: { user?: string; node: string }): JSX.Element {
  const imports = useCommand<ServerImport[]>('import', 'list');
  const [all, , reload] = imports;

  usePolling(reload, all?.some(({ ended }) => !ended) ? ACTIVE_MS : IDLE_MS);
  return (
    <Section
      title={t('From an IMAP server')}
      lead={t(
        'The node {node} fetches the mail in the background. If it restarts, this list is emptied; start the import again to resume.',
        { node },
      )}
    >
      <Await of={imports}>
        {(jobs) =>
          jobs.length > 0 && (
            <ul class="rows imports" aria-label={t('From an IMAP server')}>
              {jobs.map((job) => (
                <ImportRow key={job.user} job={job} reload={reload} />
              ))}
            </ul>
          )
        }
      </Await>
      <ServerForm user={user} reload={reload} />
    </Section>
  );
}

function FromFiles({ user: initial }: { user?: string }): JSX.Element {
  const form = useRef<HTMLFormElement>(null);
  const [lacksUser, setLacksUser] = useState(false);

  function upload(files: File[]): void {
    const { user = '', folder = '' } = form.current ? valuesOf(form.current) : {};

    setLacksUser(!user.trim()); // or the mail would go to the administrator's own account
    if (user.trim()) importFiles(files, { user: user.trim(), folder: folder.trim() });
  }
  return (
    <Section
      title={t('From files')}
      lead={t('Upload mbox files, .eml files, or a ZIP archive of them. Keep the console open until the import has ended.')}
    >
      <form ref={form} aria-label={t('From files')} onSubmit={(event) => event.preventDefault()}>
        <UserField label={t('Import for')} name="user" initial={initial} />
        <Field label={t('Into the folder')} name="folder" hint={t('Leave it empty to keep the folders as they are.')} />
        {lacksUser && <ErrorMessage>{t('Name the user first.')}</ErrorMessage>}
        <DropZone onFiles={upload} />
      </form>
      <FileImports />
    </Section>
  );
}

export function Imports({ person, rest: [user] }: PageProps): JSX.Element {
  return (
    <Page title={t('Import')} lead={t('Folders, dates and flags are kept. Repeating an import adds no duplicates.')}>
      <FromServer user={user} node={person.node} />
      <FromFiles user={user} />
    </Page>
  );
}
