/* The administrator's page for one user. */
import { useState } from 'preact/hooks';
import { showDialog } from '../dialog.tsx';
import { quotaText } from '../format.ts';
import { ActionButton, Field, Form } from '../forms.tsx';
import { run, useCommand } from '../node.ts';
import { ErrorMessage, showToast } from '../notices.tsx';
import { Await, Page, pageUrl, Row, Rows, Section } from '../page.tsx';
import { AppPasswords } from './app_passwords.tsx';
import { Credentials, createLoginLink } from './credentials.tsx';
import { Deleted } from './deleted.tsx';

const KEPT_MAIL = 'Their mail is kept, and is available again if you add the same address later.';

function Login({ user }) {
  const [made, setMade] = useState();

  async function change({ password }) {
    const { said } = await run(['passwd', user, password ? '--password-stdin' : '--make-password'], password || undefined);
    setMade({ user, password: password ? '' : said.trim() });
    showToast('Password changed.');
  }
  return (
    <Section title="Password">
      {made && <Credentials {...made} />}
      <Form send={change} button="Change password" label="Password">
        <Field
          label="New password"
          name="password"
          type="password"
          autocomplete="new-password"
          hint="Leave it empty to generate a password. App passwords stay valid."
        />
      </Form>
      <div class="actions">
        <ActionButton work={async () => setMade({ user, link: await createLoginLink(user) })}>Create a login link</ActionButton>
        <ActionButton work={() => run(['logout', user]).then(() => showToast('Logged out.'))}>
          Log out of all browsers
        </ActionButton>
      </div>
    </Section>
  );
}

function Rights({ user, admin, quota, again }) {
  async function change(typed) {
    const limit = typed.limit.trim();

    await run(['user', 'set', user, '--quota', limit || 'default', '--admin', typed.admin]);
    await again();
    showToast('Saved.');
  }
  return (
    <Section title="Role and quota">
      <Form send={change} button="Save" keep label="Role and quota">
        <Field
          label="Administrator"
          name="admin"
          initial={admin ? 'on' : 'off'}
          choices={[
            ['off', 'No: can access only their own account'],
            ['on', 'Yes: can view and change all settings'],
          ]}
        />
        <Field
          label="Mail quota"
          name="limit"
          placeholder="domain default"
          initial={quotaText(quota)}
          hint="For example 5G or 500M, or none for no limit. Leave it empty for the default of the domain."
        />
      </Form>
    </Section>
  );
}

function Aliases({ user }) {
  const aliases = useCommand('alias', 'list');

  return (
    <Section title="Aliases">
      <Await of={aliases}>
        {(all) => (
          <Rows label="Aliases" none="No alias delivers to this user.">
            {all
              .filter((one) => one.targets.includes(user))
              .map((one) => (
                <Row key={one.name} title={one.name} href={pageUrl('aliases')} />
              ))}
          </Rows>
        )}
      </Await>
    </Section>
  );
}

async function remove(user) {
  const yes = await showDialog({
    title: `Remove ${user}?`,
    text: `The user can no longer log in, and new mail for them is rejected. ${KEPT_MAIL}`,
    tick: {
      name: 'mail',
      label: 'Also delete all their mail',
      hint: 'On all nodes. It can then be restored only from a backup.',
    },
    yes: 'Remove',
  });

  if (!yes) return;
  await run(['user', 'remove', user, ...(yes.mail ? ['--with-mail'] : [])]);
  showToast(`${user} was removed.`);
  location.hash = pageUrl('users');
}

export function User({ user, self }) {
  const people = useCommand('user', 'list');
  const one = people[0]?.find(({ name }) => name === user);

  return (
    <Page title={user} back={['users', 'Users']}>
      {people[0] && !one && <ErrorMessage>No such user.</ErrorMessage>}
      {people[1] && <ErrorMessage>{people[1]}</ErrorMessage>}
      {one && (
        <>
          <Login user={user} />
          <Rights key={JSON.stringify(one)} user={user} admin={one.admin} quota={one.quota} again={people[2]} />
          <Aliases user={user} />
          <AppPasswords user={user} />
          <Section title="Deleted mail">
            <Deleted user={user} />
          </Section>
          {user !== self && (
            <Section title="Remove">
              <ActionButton work={() => remove(user)} kind="danger">
                Remove this user…
              </ActionButton>
            </Section>
          )}
        </>
      )}
    </Page>
  );
}
