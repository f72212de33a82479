/* The parts of a page that imports files, for webmail's settings and for the admin console. */
import { Download, Upload } from 'lucide-static';
import type { JSX } from 'preact';
import { useRef, useState } from 'preact/hooks';

import { folderName } from '../format.ts';
import { plural, t } from '../i18n.ts';
import { Icon } from '../icon.tsx';
import { nodePhrase } from '../node_texts.ts';
import { ErrorMessage } from '../notices.tsx';
import { cancelImport, dismissImport, type ImportJob, type ImportResult, importJobs, isFinished } from './imports.ts';

function failureOf({ outcome, error }: ImportResult, user?: string): string | null {
  if (outcome === 'not-mail') return t('This file is not mail. Choose an mbox file, .eml files, or a ZIP archive of them.');
  if (outcome === 'too-large') return t('This file holds too much for one import. Import its folders one by one.');
  if (outcome === 'over-quota' && user)
    return t('The quota of {user} is too small. Raise it, then import the file again.', { user });
  if (outcome === 'over-quota')
    return t(
      'Your mailbox is too full for this file. Delete mail or ask your administrator for more space, then import it again.',
    );
  return error && t('The import failed: {cause}', { cause: nodePhrase(error) });
}

function Result({ result, user }: { result: ImportResult; user?: string }): JSX.Element {
  const { outcome, imported, duplicates, removed, unreadable, errors } = result;
  const failure = failureOf(result, user);
  const counts = [
    (outcome === 'done' || imported > 0) && plural('{n} message imported.', '{n} messages imported.', imported),
    duplicates > 0 && plural('{n} was already in the folder.', '{n} were already in the folder.', duplicates),
    removed > 0 &&
      plural(
        '{n} was imported earlier, and has since been moved or deleted.',
        '{n} were imported earlier, and have since been moved or deleted.',
        removed,
      ),
  ];

  return (
    <>
      <div role="status">{counts.filter(Boolean).join(' ')}</div>
      {failure && <ErrorMessage>{failure}</ErrorMessage>}
      {unreadable > 0 && (
        <ErrorMessage>
          {[
            plural('{n} item could not be read:', '{n} items could not be read:', unreadable),
            ...errors.map((cause) => nodePhrase(cause)),
          ].join('\n')}
        </ErrorMessage>
      )}
    </>
  );
}

function Running({ job: { name, uploaded, progress } }: { job: ImportJob }): JSX.Element {
  if (uploaded === undefined) return <div class="quiet">{t('Waiting…')}</div>;
  const text = progress
    ? t('Importing message {done} of {total} into {folder}…', {
        ...progress,
        folder: folderName(progress.folder),
      })
    : t('Uploading: {percent}%', { percent: Math.floor(100 * uploaded) });

  return (
    <>
      <div class="quiet">{uploaded === 1 && !progress ? t('Reading the file…') : text}</div>
      <progress aria-label={name} value={progress ? progress.done / progress.total : uploaded} />
    </>
  );
}

function Job({ job }: { job: ImportJob }): JSX.Element {
  const { name, user, result, error } = job;
  const isDone = isFinished(job);

  return (
    <li>
      <div class="what">
        <strong>{name}</strong>
        {user && <span class="mark">{user}</span>}
        {!isDone && <Running job={job} />}
        {result && <Result result={result} user={user} />}
        {error && <ErrorMessage>{error}</ErrorMessage>}
      </div>
      <button type="button" onClick={() => (isDone ? dismissImport(job) : cancelImport(job))}>
        {isDone ? t('Dismiss') : t('Cancel')}
      </button>
    </li>
  );
}

export function DropZone({ onFiles }: { onFiles: (files: File[]) => void }): JSX.Element {
  const input = useRef<HTMLInputElement>(null);
  const [isTarget, setTarget] = useState(false);

  function onDrag(event: DragEvent): void {
    if (!event.dataTransfer?.types.includes('Files')) return;
    event.preventDefault();
    event.stopPropagation();
    setTarget(event.type === 'dragover');
    if (event.type === 'drop') onFiles([...event.dataTransfer.files]);
  }

  function onChosen({ currentTarget }: Event & { currentTarget: HTMLInputElement }): void {
    onFiles([...(currentTarget.files ?? [])]);
    currentTarget.value = ''; // so that the same file can be chosen again
  }

  return (
    <fieldset
      class={isTarget ? 'import-drop target' : 'import-drop'}
      aria-label={t('Files')}
      onDragOver={onDrag}
      onDragLeave={onDrag}
      onDrop={onDrag}
    >
      <button type="button" class="main" onClick={() => input.current?.click()}>
        <Icon of={Upload} />
        {t('Choose files…')}
      </button>
      <span class="quiet">{t('or drop them here')}</span>
      <input ref={input} type="file" multiple hidden aria-label={t('Files to import')} onChange={onChosen} />
    </fieldset>
  );
}

export function FileImports(): JSX.Element | null {
  const jobs = importJobs.use();

  if (!jobs.length) return null;
  return (
    <ul class="rows imports" aria-label={t('Imports')}>
      {jobs.map((job) => (
        <Job key={job.id} job={job} />
      ))}
    </ul>
  );
}

/* Without `user`, it exports the mail of the user who is logged in. */
export function ExportLink({ user }: { user?: string }): JSX.Element {
  return (
    <a class="export-link" href={user ? `/api/export?user=${encodeURIComponent(user)}` : '/api/export'} download>
      <Icon of={Download} />
      {t('Download all mail')}
    </a>
  );
}
