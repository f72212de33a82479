/* The user list. */
import type { JSX } from 'preact';

import { join } from '../format.ts';
import { plural, t } from '../i18n.ts';
import { Avatar } from '../icon.tsx';
import { Page, pageUrl, Time } from '../page.tsx';
import { type Paged, Table, useCommandTable } from '../table.tsx';
import { Invitations } from './invitations.tsx';
import type { PageProps, User } from './types.ts';
import { UserPage } from './user.tsx';
import { diskUse, SuspensionMark } from './user_summary.tsx';

export function userUrl({ name, shared_mailbox }: User): string {
  return pageUrl(shared_mailbox ? 'shared' : 'users', name);
}

function Name({ user }: { user: User }): JSX.Element {
  const { name, full_name, absent, admin, migration, password, sealed, shared_mailbox, suspended } = user;

  return (
    <div class="user-name">
      <Avatar name={full_name} email={name} />
      <span>
        <a href={userUrl(user)}>{name}</a>
        {full_name && (
          <span class="quiet">
            {' '}
            <bdi>{full_name}</bdi>
          </span>
        )}
        {absent && !suspended && <span class="mark">{t('away')}</span>}
        {admin && <span class="mark">{t('administrator')}</span>}
        {sealed && <span class="mark good">{t('sealed')}</span>}
        <SuspensionMark user={user} />
        {migration && <span class="mark">{t('on the old server')}</span>}
        {shared_mailbox && <span class="mark">{t('shared mailbox')}</span>}
        {password === false && !shared_mailbox && !suspended && <span class="mark warn">{t('no password set')}</span>}
      </span>
    </div>
  );
}

function UserList({ sort = 'name' }: { sort?: string }): JSX.Element {
  const users = useCommandTable<User, Paged<User> & { unreached: string[]; shared_mailboxes?: number }>(['user', 'list'], sort);
  const unreached = users.page?.unreached ?? [];
  const { total = 0, shared_mailboxes: shared = 0 } = users.page ?? {};

  return (
    <Page title={t('People')} lead={t('Select a person who is away, is leaving, or needs a new password.')}>
      <Invitations onAdded={users.reload} />
      <Table
        of={users}
        label={t('People')}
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
        {shared > 0 && (
          <span class="quiet">
            {join([
              plural('{n} person', '{n} people', total - shared),
              plural('{n} shared mailbox', '{n} shared mailboxes', shared),
            ])}
          </span>
        )}
      </Table>
      {unreached.length > 0 && (
        <p class="quiet">{t('No answer from {nodes}, so recent logins may be missing.', { nodes: join(unreached) })}</p>
      )}
    </Page>
  );
}

/* "#users/ADDRESS/TAB" is a user's page, and "#users//-disk" the list in that order. */
export function Users({ rest: [name, detail], person }: PageProps): JSX.Element {
  if (!name) return <UserList sort={detail} />;
  return <UserPage name={name} tab={detail} list={['users', t('People')]} isSelf={name === person.user} />;
}
