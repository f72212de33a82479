/* Restoring mail as it was at some time: from the node's own history, or from a backup. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { date } from '../format.ts';
import { Checkbox, Field, Form, type FormValues } from '../forms.tsx';
import { t } from '../i18n.ts';
import { run } from '../node.ts';
import { Section } from '../page.tsx';
import { utcTime } from '../time.ts';
import { MoreOptions, Outcome, options, UserField } from './commands.tsx';

export function BackupKeyField({ hint, required }: { hint?: string; required?: boolean }): JSX.Element {
  return (
    <Field
      label={t('Backup key')}
      name="key"
      type="password"
      autocomplete="off"
      placeholder="AGE-SECRET-KEY-…"
      {...{ hint, required }}
    />
  );
}

function FolderFields(): JSX.Element {
  return (
    <MoreOptions>
      <Field
        label={t('Only this folder')}
        name="folder"
        hint={t('Its subfolders are included. Write a subfolder as Projects/Alpha.')}
      />
      <Field
        label={t('Into the folder')}
        name="into"
        hint={t('Leave it empty for a new folder that is named after the date.')}
      />
    </MoreOptions>
  );
}

export function RestoreFromHistory({ user }: { user: string }): JSX.Element {
  const [output, setOutput] = useState<string>();

  async function restore({ at = '', folder, into }: FormValues): Promise<void> {
    const time = utcTime(new Date(at)); // the node's time zone may differ from the browser's

    setOutput(undefined);
    setOutput((await run(['restore', ...options({ at: time, folder, into }), '--', user])).said);
  }
  return (
    <Section
      title={t('Restore to a point in time')}
      lead={t('Copies the mail that was moved or deleted since then into a new folder. For older mail, use a backup.')}
    >
      <Form send={restore} button={t('Restore')} label={t('Restore to a point in time')} keep>
        <Field label={t('Date and time')} name="at" type="datetime-local" step="1" required />
        <FolderFields />
      </Form>
      {output !== undefined && <Outcome title={t('The restore has finished.')} output={output} />}
    </Section>
  );
}

/* `times`: of the backups, newest first. */
export function RestoreFromBackup({ times }: { times: string[] }): JSX.Element {
  const [isForAll, setForAll] = useState(false);
  const [output, setOutput] = useState<string>();

  async function restore({ user = '', key = '', ...more }: FormValues): Promise<void> {
    const whom = isForAll ? ['--all'] : ['--', user.trim()];

    setOutput(undefined);
    const { said, errors } = await run(['backup', 'restore', '--key-stdin', ...options(more), ...whom], key);
    setOutput(said + errors);
  }
  return (
    <Section
      title={t('Restore from a backup')}
      lead={t('Adds the mail that is missing today, in a new folder. Nothing is overwritten. Add a removed user again first.')}
    >
      <Form send={restore} button={t('Restore')} label={t('Restore from a backup')} keep>
        <Checkbox label={t('All users')} onChange={({ currentTarget }) => setForAll(currentTarget.checked)} />
        {!isForAll && <UserField label={t('User')} name="user" />}
        <Field
          label={t('Backup')}
          name="at"
          choices={[['', t('The newest')], ...times.map((time) => [time, date(time)] as const)]}
        />
        <BackupKeyField required />
        <FolderFields />
      </Form>
      {output !== undefined && <Outcome title={t('The restore has finished.')} output={output} />}
    </Section>
  );
}
