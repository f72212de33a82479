/* The user list. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { size } from '../format.ts';
import { Field, Form, type FormValues } from '../forms.tsx';
import { t } from '../i18n.ts';
import { useCommand } from '../node.ts';
import { showToast } from '../notices.tsx';
import { Await, Page, pageUrl, Row, Rows, Section } from '../page.tsx';
import { Credentials, createLoginLink, type NewCredentials, runWithPassword } from './credentials.tsx';
import type { PageProps, User } from './types.ts';
import { UserPage } from './user.tsx';

function describe({ quota, password }: User): string | undefined {
  if (password === false) return t('no password set');
  if (!quota?.storage) return undefined;
  const total = size(quota.storage);

  return quota.storage_used === undefined
    ? t('quota {size}', { size: total })
    : t('{part} of {total}', { part: size(quota.storage_used), total });
}

function UserList(): JSX.Element {
  const users = useCommand<User[]>('user', 'list');
  const [, , reload] = users;
  const [added, setAdded] = useState<NewCredentials>();

  async function add({ user = '', password: typed }: FormValues): Promise<void> {
    setAdded(undefined);
    const password = await runWithPassword(['user', 'add', user], typed);
    await reload();
    showToast(t('User {user} added.', { user }));
    setAdded({ user, password, link: await createLoginLink(user) });
  }
  return (
    <Page title={t('Users')} lead={t('Select a user to change their password, quota or other settings.')}>
      <Await of={users}>
        {(all) => (
          <Rows label={t('Users')} none={t('No users yet.')}>
            {all.map((user) => (
              <Row
                key={user.name}
                title={user.name}
                href={pageUrl('users', user.name)}
                note={describe(user)}
                mark={user.admin && t('administrator')}
              />
            ))}
          </Rows>
        )}
      </Await>
      <Section title={t('Add a user')}>
        {added && <Credentials {...added} />}
        <Form send={add} button={t('Add')} label={t('Add a user')}>
          <Field label={t('Email address')} name="user" type="email" required autocomplete="off" />
          <Field
            label={t('Password')}
            name="password"
            type="password"
            autocomplete="new-password"
            hint={t('Leave it empty to generate a password.')}
          />
        </Form>
      </Section>
    </Page>
  );
}

export function Users({ rest: [name], person }: PageProps): JSX.Element {
  return name ? <UserPage name={name} isSelf={name === person.user} /> : <UserList />;
}
