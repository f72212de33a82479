/* Mail clients: app passwords and server settings. */
import { useEffect, useState } from 'preact/hooks';
import { showDialog } from '../dialog.tsx';
import { relativeTime } from '../format.ts';
import { ActionButton, Copyable, Field, Form } from '../forms.tsx';
import { run, useCommand } from '../node.ts';
import { showToast } from '../notices.tsx';
import { Await, Page, Row, Rows, Section } from '../page.tsx';

const ADDRESS = (user) => `?emailaddress=${encodeURIComponent(user)}`;

/* Returns the servers of the Thunderbird autoconfig: [{ type, hostname, port, socketType, username }]; null: none is public. */
async function findServers(user) {
  const answer = await fetch(`/mail/config-v1.1.xml${ADDRESS(user)}`);

  if (!answer.ok) return null;
  const page = new DOMParser().parseFromString(await answer.text(), 'text/xml');
  return [...page.querySelectorAll('incomingServer, outgoingServer')].map((server) => ({
    type: server.getAttribute('type'),
    ...Object.fromEntries([...server.children].map((one) => [one.localName, one.textContent])),
  }));
}

function Servers({ user }) {
  const [servers, setServers] = useState();

  useEffect(() => {
    findServers(user).then(setServers, () => setServers(null));
  }, [user]);
  if (servers === undefined) return null;
  if (!servers) return <p class="quiet">This server does not listen on any port that remote mail clients can use.</p>;
  return (
    <>
      <p>Most mail clients detect these settings from your address. To set one up manually:</p>
      <dl>
        <dt>User name</dt>
        <dd>
          <Copyable text={servers[0]?.username ?? user} label="the user name" />
        </dd>
        {servers.map(({ type, hostname, port, socketType }) => (
          <>
            <dt>{type === 'smtp' ? 'Outgoing (SMTP)' : `Incoming (${type.toUpperCase()})`}</dt>
            <dd>
              <Copyable text={hostname} label={`the server for ${type}`} /> port {port},{' '}
              {socketType === 'SSL' ? 'SSL/TLS' : socketType}
            </dd>
          </>
        ))}
      </dl>
      <p>
        <a href={`/mail/profile.mobileconfig${ADDRESS(user)}`}>Set up an iPhone, iPad or Mac</a>: open this link on the device,
        and enter an app password when prompted.
      </p>
    </>
  );
}

export function AppPasswords({ user }) {
  const passwords = useCommand('app-password', 'list', user);
  const [made, setMade] = useState();

  async function add({ name, only }) {
    setMade({
      name,
      password: (await run(['app-password', 'add', user, name, ...(only ? ['--only', 'send'] : [])])).said.trim(),
    });
    await passwords[2]();
  }
  async function remove({ name }) {
    const yes = await showDialog({
      title: `Remove the app password “${name}”?`,
      yes: 'Remove',
      text: 'The client that uses it cannot read or send mail until it is given a new password.',
    });

    if (!yes) return;
    await run(['app-password', 'remove', user, name]);
    await passwords[2]();
    showToast(`“${name}” can no longer log in.`);
  }
  return (
    <Section
      title="App passwords"
      lead="Create one for each mail client. If a device is lost, remove its password; the others keep working."
    >
      <Await of={passwords}>
        {(all) => (
          <Rows label="App passwords" none="None yet.">
            {all.map((one) => (
              <Row
                key={one.name}
                title={one.name}
                mark={one.only_send && 'send only'}
                note={`created ${relativeTime(one.created)}, starts with ${one.start}`}
              >
                <ActionButton work={() => remove(one)} about={one.name}>
                  Remove
                </ActionButton>
              </Row>
            ))}
          </Rows>
        )}
      </Await>
      {made && (
        <div class="card good" role="status">
          <h3>Password for {made.name}</h3>
          <Copyable text={made.password} label="the password" secret />
          <p class="quiet">Enter it in the mail client now. It is shown only once.</p>
        </div>
      )}
      <Form send={add} button="Create password" label="New app password">
        <Field label="Device or client" name="name" required autocomplete="off" placeholder="My phone" />
      </Form>
    </Section>
  );
}

export function MailClients({ person: { user } }) {
  return (
    <Page title="Mail clients" lead="How to read and write your mail on a phone or computer.">
      <AppPasswords user={user} />
      <Section title="Server settings">
        <div class="card">
          <Servers user={user} />
        </div>
      </Section>
    </Page>
  );
}
