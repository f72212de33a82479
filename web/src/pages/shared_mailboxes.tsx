/* The list of shared mailboxes.  The page of each is that of a user. */
import type { JSX } from 'preact';

import { DialogButton } from '../dialog.tsx';
import { Field, type FormValues } from '../forms.tsx';
import { t } from '../i18n.ts';
import { RequestError, run, useCommand } from '../node.ts';
import { showToast } from '../notices.tsx';
import { Await, Page } from '../page.tsx';
import { LocalTable } from '../table.tsx';
import { options } from './commands.tsx';
import { MembersField, teamColumns } from './members.tsx';
import type { PageProps, SharedMailbox } from './types.ts';
import { UserPage } from './user.tsx';

function MailboxList(): JSX.Element {
  const query = useCommand<SharedMailbox[]>('shared-mailbox', 'list');
  const [, , reload] = query;

  async function add({ address = '', name, members }: FormValues): Promise<void> {
    if (!members) throw new RequestError(t('Select at least one member.'));
    await run(['shared-mailbox', 'add', ...options({ name, members }), '--', address.replace(/@$/, '')]);
    await reload();
    showToast(t('Saved.'));
  }
  return (
    <Page
      title={t('Shared mailboxes')}
      lead={t('A team answers the mail to a shared mailbox, such as info@, under that address, and sees each other’s replies.')}
    >
      <DialogButton title={t('Add a shared mailbox')} button={t('Add')} send={add} kind="main">
        <p>{t('Members see this mailbox beside their own, and can read, answer and delete all its mail.')}</p>
        <div class="beside">
          <Field label={t('Address')} name="address" inputMode="email" required autocomplete="off" />
          <Field label={t('Name')} name="name" autocomplete="off" hint={t('Recipients see it as the sender.')} />
        </div>
        <MembersField />
      </DialogButton>
      <Await of={query}>
        {(rows) => (
          <LocalTable
            label={t('Shared mailboxes')}
            empty={t('No shared mailboxes yet.')}
            rows={rows}
            columns={teamColumns('shared')}
          />
        )}
      </Await>
    </Page>
  );
}

export function SharedMailboxes({ rest: [name, tab] }: PageProps): JSX.Element {
  return name ? <UserPage name={name} tab={tab} list={['shared', t('Shared mailboxes')]} /> : <MailboxList />;
}
