import { useState } from 'preact/hooks';
import { size } from '../format.ts';
import { Field, Form } from '../forms.tsx';
import { run, useCommand } from '../node.ts';
import { showToast } from '../notices.tsx';
import { Await, Page, pageUrl, Row, Rows, Section } from '../page.tsx';
import { Credentials, createLoginLink } from './credentials.tsx';
import { User } from './user.tsx';

function describe({ quota, password }) {
  if (!password) return 'no password set';
  if (!quota?.storage) return null;
  return quota.storage_used === undefined
    ? `quota ${size(quota.storage)}`
    : `${size(quota.storage_used)} of ${size(quota.storage)}`;
}

function Everybody() {
  const people = useCommand('user', 'list');
  const [added, setAdded] = useState();

  async function add({ user, password }) {
    setAdded();
    const { said } = await run(['user', 'add', user, password ? '--password-stdin' : '--make-password'], password || undefined);
    await people[2]();
    showToast(`User ${user} added.`);
    setAdded({ user, password: password ? '' : said.trim(), link: await createLoginLink(user) });
  }
  return (
    <Page title="Users" lead="Select a user to change their password, quota or other settings.">
      <Await of={people}>
        {(all) => (
          <Rows label="Users" none="No users yet.">
            {all.map((one) => (
              <Row
                key={one.name}
                title={one.name}
                href={pageUrl('users', one.name)}
                note={describe(one)}
                mark={one.admin && 'administrator'}
              />
            ))}
          </Rows>
        )}
      </Await>
      <Section title="Add a user">
        {added && <Credentials {...added} />}
        <Form send={add} button="Add" label="Add a user">
          <Field label="Email address" name="user" type="email" required autocomplete="off" />
          <Field
            label="Password"
            name="password"
            type="password"
            autocomplete="new-password"
            hint="Leave it empty to generate a password."
          />
        </Form>
      </Section>
    </Page>
  );
}

export function Users({ rest: [user], person }) {
  return user ? <User user={user} self={person.user} /> : <Everybody />;
}
