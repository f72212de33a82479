/* The user list. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { join, size } from '../format.ts';
import { Field, Form, type FormValues } from '../forms.tsx';
import { t } from '../i18n.ts';
import { Avatar } from '../icon.tsx';
import { showToast } from '../notices.tsx';
import { FormShortcut, Page, pageUrl, Section, Time } from '../page.tsx';
import { type Paged, Table, useCommandTable } from '../table.tsx';
import { Credentials, createLoginLink, type NewCredentials, runWithPassword } from './credentials.tsx';
import { Invitations } from './invitations.tsx';
import type { PageProps, User } from './types.ts';
import { UserPage } from './user.tsx';

function Name({
  user: { name, full_name, absent, admin, migration, password, sealed, suspended },
}: {
  user: User;
}): JSX.Element {
  return (
    <div class="user-name">
      <Avatar email={name} />
      <span>
        <a href={pageUrl('users', name)}>{name}</a>
        {full_name && (
          <span class="quiet">
            {' '}
            <bdi>{full_name}</bdi>
          </span>
        )}
        {absent && !suspended && <span class="mark">{t('away')}</span>}
        {admin && <span class="mark">{t('administrator')}</span>}
        {sealed && <span class="mark good">{t('sealed')}</span>}
        {suspended && <span class="mark bad">{t('suspended')}</span>}
        {migration && <span class="mark">{t('on the old server')}</span>}
        {password === false && <span class="mark bad">{t('no password set')}</span>}
      </span>
    </div>
  );
}

function diskUse({ disk, quota }: User): string {
  if (typeof disk !== 'number') return t('unknown');
  return quota?.storage ? t('{part} of {total}', { part: size(disk), total: size(quota.storage) }) : size(disk);
}

export function AddUser({ onAdded, kind }: { onAdded: () => Promise<unknown>; kind?: string }): JSX.Element {
  const [added, setAdded] = useState<NewCredentials>();

  async function add({ user = '', password: typed }: FormValues): Promise<void> {
    setAdded(undefined);
    const made = await runWithPassword(['user', 'add', user], typed);
    setAdded({ user, ...made }); // it cannot be shown again, whatever fails next
    showToast(t('User {user} added.', { user }));
    // A link does not open a sealed mailbox.
    if (!made.recoveryKey) setAdded({ user, ...made, link: await createLoginLink(user) });
    await onAdded();
  }
  return (
    <>
      {added && <Credentials {...added} />}
      <Form send={add} button={t('Add')} label={t('Add a user')} kind={kind}>
        <Field label={t('Email address')} name="user" type="email" required autocomplete="off" />
        <Field
          label={t('Password')}
          name="password"
          type="password"
          autocomplete="new-password"
          hint={t('Leave it empty to generate a password.')}
        />
      </Form>
    </>
  );
}

function UserList({ sort = 'name' }: { sort?: string }): JSX.Element {
  const users = useCommandTable<User, Paged<User> & { unreached: string[] }>(['user', 'list'], sort);
  const unreached = users.page?.unreached ?? [];

  return (
    <Page title={t('Users')} lead={t('Select a user to change their password, quota or other settings.')}>
      <Invitations onAdded={users.reload} />
      <Table
        of={users}
        label={t('Users')}
        empty={t('No users yet.')}
        rowKey={({ name }) => name}
        columns={[
          { label: t('User'), sort: 'name', cell: (user) => <Name user={user} /> },
          { label: t('Disk use'), sort: '-disk', kind: 'number', cell: diskUse },
          {
            label: t('Last login'),
            sort: '-login',
            kind: 'time',
            cell: ({ last_login }) =>
              last_login ? <Time of={last_login} /> : <span class="quiet">{t('login|none recorded')}</span>,
          },
        ]}
      >
        <FormShortcut form={t('Add a user')} />
      </Table>
      {unreached.length > 0 && (
        <p class="quiet">{t('No answer from {nodes}, so recent logins may be missing.', { nodes: join(unreached) })}</p>
      )}
      <Section title={t('Add a user')}>
        <AddUser onAdded={users.reload} />
      </Section>
    </Page>
  );
}

/* "#users/ADDRESS" is a user's page, and "#users//-disk" the list in that order. */
export function Users({ rest: [name, sort], person }: PageProps): JSX.Element {
  return name ? <UserPage key={name} name={name} isSelf={name === person.user} /> : <UserList sort={sort} />;
}
