/* Outbound mail: the relays, the rules that choose among them, and a test message. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { type Close, DialogButton, showDialog, showModal } from '../dialog.tsx';
import { ActionButton, Checkbox, Field, Form, type FormValues } from '../forms.tsx';
import { t } from '../i18n.ts';
import { messageOf, RequestError, read, run, useCommand } from '../node.ts';
import { showToast, withLanguages } from '../notices.tsx';
import { Await, Page, Row, Rows, Section } from '../page.tsx';
import { MoreOptions, Outcome, options } from './commands.tsx';
import { type Relay, type Routing, RoutingRules } from './relay_rules.tsx';
import type { PageProps } from './types.ts';

/* The presets of services/dns/preset.c. */
const PROVIDERS = [
  ['ses', 'Amazon SES'],
  ['mailgun', 'Mailgun'],
  ['postmark', 'Postmark'],
  ['sendgrid', 'SendGrid'],
] as const;

function addressOf({ host, port }: Relay): string {
  return `${host.includes(':') ? `[${host}]` : host}:${port}`;
}

function CustomFields({ relay }: { relay?: Relay }): JSX.Element {
  return (
    <>
      <Field
        label={t('Host and port')}
        name="host"
        required
        placeholder="smtp.example.net:587"
        initial={relay && addressOf(relay)}
      />
      <Field
        label={t('Encryption')}
        name="tls"
        initial={relay?.tls === 'off' ? 'insecure' : relay?.tls}
        choices={[
          ['', t('TLS, as is usual for the port')],
          ['starttls', 'STARTTLS'],
          ['tls', t('TLS from the start')],
          ['insecure', t('None: only within a private network')],
        ]}
      />
    </>
  );
}

function Credentials({ preset, relay }: { preset: string; relay?: Relay }): JSX.Element {
  const isToken = preset === 'postmark' || preset === 'sendgrid';

  return (
    <>
      {!isToken && (
        <Field
          label={t('User name')}
          name="user"
          autocomplete="off"
          required={preset !== ''}
          initial={relay?.user}
          hint={
            preset
              ? t('Use the SMTP credentials from the provider.')
              : !relay?.password && t('Leave it empty if the relay needs no login.')
          }
        />
      )}
      <Field
        label={isToken ? t('API token') : t('Password')}
        name="password"
        type="password"
        autocomplete="new-password"
        required={preset !== '' || relay?.password}
        hint={relay?.password && t('Enter it even if it has not changed.')}
      />
    </>
  );
}

function RecipientLimit({ relay }: { relay?: Relay }): JSX.Element {
  return (
    <MoreOptions>
      <Field
        label={t('Most recipients per message')}
        name="recipients"
        inputmode="numeric"
        placeholder="50"
        initial={relay?.recipients?.toString()}
      />
    </MoreOptions>
  );
}

function isUsed({ use, senders = [] }: Routing, name: string): boolean {
  return [...use, ...senders].some(({ via }) => via.some(({ route }) => route === name));
}

async function store(name: string, { password = '', ...more }: FormValues): Promise<void> {
  await run(['route', 'add', ...options({ ...more, 'password-stdin': password !== '' }), '--', name], password);
}

/* Tests the values under a temporary name, which no mail uses.  Returns why they failed, or undefined. */
async function tryOut(values: FormValues): Promise<string | undefined> {
  const name = `test-${Date.now().toString(36)}`;

  await store(name, values);
  const failure = await run(['route', 'test', name]).then(() => undefined, messageOf);

  await run(['route', 'remove', name]);
  return failure;
}

/* Replaces a relay if the new values pass the test, or if the administrator insists.  Throws otherwise. */
async function replace(name: string, values: FormValues): Promise<void> {
  const failure = await tryOut(values);

  if (failure !== undefined) {
    const title = t('The test failed. Save anyway?');
    const text = withLanguages(`${failure} ${t('If you save these settings, mail through this relay may stop.')}`);

    if (!(await showDialog({ title, text, yes: t('Save anyway') })))
      throw new RequestError(`${t('The relay was not changed.')} ${failure}`);
  }
  await store(name, values);
}

function NewRelayFields({ routing }: { routing: Routing }): JSX.Element {
  const [preset, setPreset] = useState('');

  return (
    <>
      <Field
        label={t('Provider')}
        name="preset"
        choices={[['', t('Any SMTP server')], ...PROVIDERS]}
        initial={preset}
        onInput={({ currentTarget }) => setPreset(currentTarget.value)}
      />
      {preset === '' && <CustomFields />}
      {preset === 'ses' && <Field label={t('Region')} name="region" required placeholder="eu-west-1" />}
      {preset === 'mailgun' && (
        <Field
          label={t('Region')}
          name="region"
          choices={[
            ['us', 'US'],
            ['eu', 'EU'],
          ]}
        />
      )}
      <Credentials preset={preset} />
      <Field label={t('Name')} name="name" autocomplete="off" placeholder={preset || 'relay'} />
      <RecipientLimit />
      <Checkbox
        label={t('Test it, then send all mail through it')}
        name="everything"
        initial={!routing.routes.some(({ name }) => isUsed(routing, name))}
      />
    </>
  );
}

function AddRelay({ routing, reload }: { routing: Routing; reload: () => Promise<void> }): JSX.Element {
  async function add({ name = '', everything, ...values }: FormValues): Promise<void> {
    const route = name.trim().toLowerCase() || values.preset || 'relay';
    const { routes } = await read<Routing>(['route', 'list']); // an attempt that failed its test has stored one
    const exists = routes.some((relay) => relay.name === route);

    if (exists && !(await showDialog({ title: t('Replace the relay “{name}”?', { name: route }), yes: t('Replace') }))) return;
    await (exists ? replace : store)(route, values);
    try {
      if (everything) {
        await run(['route', 'test', route]); // so that a wrong password never holds up all mail
        await run(['route', 'use', `--via=${route}`]);
      }
    } finally {
      await reload();
    }
    showToast(t('Saved.'));
  }
  return (
    <DialogButton title={t('Add a relay')} button={t('Add')} send={add} kind="main">
      <NewRelayFields routing={routing} />
    </DialogButton>
  );
}

function EditRelay({ relay, close }: { relay: Relay; close: Close<true> }): JSX.Element {
  // Postmark's token is also the user name, which only its preset can set in secret.
  const preset = relay.preset === 'postmark' && !relay.user ? relay.preset : '';

  async function save(values: FormValues): Promise<void> {
    await replace(relay.name, { ...values, preset });
    close(true);
  }
  return (
    <Form send={save} button={t('Test and save')} kind="bare" keep>
      {preset === '' && <CustomFields relay={relay} />}
      <Credentials preset={preset} relay={relay} />
      <RecipientLimit relay={relay} />
      <button type="button" onClick={() => close()}>
        {t('Cancel')}
      </button>{' '}
    </Form>
  );
}

function describe(relay: Relay): string {
  const encryption = { off: t('not encrypted'), starttls: 'STARTTLS' }[relay.tls] ?? 'TLS';

  return [addressOf(relay), encryption, relay.user].filter(Boolean).join(', ');
}

function RelayList({ routing, reload }: { routing: Routing; reload: () => Promise<void> }): JSX.Element {
  const [tested, setTested] = useState<{ name: string; output: string }>();

  async function test(name: string): Promise<void> {
    setTested(undefined);
    setTested({ name, output: (await run(['route', 'test', name])).said });
  }
  async function edit(relay: Relay): Promise<void> {
    const title = t('Edit the relay “{name}”', { name: relay.name });

    if (!(await showModal<true>({ title, render: (close) => <EditRelay relay={relay} close={close} /> }))) return;
    setTested(undefined);
    await reload();
    await run(['route', 'test', relay.name]); // the health check keeps the old values' outcome until the next use
    showToast(t('Saved.'));
  }
  async function remove(name: string): Promise<void> {
    if (!(await showDialog({ title: t('Remove {name}?', { name }), yes: t('Remove') }))) return;
    await run(['route', 'remove', name]);
    setTested(undefined);
    await reload();
    showToast(t('{name} was removed.', { name }));
  }
  return (
    <>
      <Rows label={t('Relays')} none={t('There is no relay. Mail goes directly to the servers of its recipients.')}>
        {routing.routes.map((relay) => (
          <Row
            key={relay.name}
            title={relay.name}
            note={describe(relay)}
            mark={!isUsed(routing, relay.name) && t('not in use')}
          >
            <ActionButton work={() => test(relay.name)} about={relay.name}>
              {t('Test')}
            </ActionButton>
            <ActionButton work={() => edit(relay)} about={relay.name}>
              {t('Edit')}
            </ActionButton>
            <ActionButton work={() => remove(relay.name)} about={relay.name}>
              {t('Remove')}
            </ActionButton>
          </Row>
        ))}
      </Rows>
      {tested && <Outcome title={t('The relay “{name}” works.', { name: tested.name })} output={tested.output} />}
    </>
  );
}

function TestMessage({ from: user }: { from: string }): JSX.Element {
  const [output, setOutput] = useState<string>();

  async function send({ to = '', from }: FormValues): Promise<void> {
    setOutput(undefined);
    setOutput((await run(['send-test', ...options({ from }), '--', to.trim()])).said);
  }
  return (
    <Section title={t('Test message')} lead={t('It takes the same route as any other mail to that address.')}>
      <Form send={send} button={t('Send')} label={t('Test message')} keep>
        <Field label={t('To')} name="to" required inputmode="email" />
        <Field label={t('From')} name="from" initial={user} inputmode="email" />
      </Form>
      {output !== undefined && <Outcome title={t('The message was accepted.')} output={output} />}
    </Section>
  );
}

export function Relays({ person }: PageProps): JSX.Element {
  const routing = useCommand<Routing>('route', 'list');
  const [, , reload] = routing;

  return (
    <Page
      title={t('Relays')}
      lead={t('A relay sends your mail for you. Use one if port 25 is blocked, or if other servers distrust your IP address.')}
    >
      <Await of={routing}>
        {(loaded) => (
          <>
            <RelayList routing={loaded} reload={reload} />
            <AddRelay routing={loaded} reload={reload} />
            <RoutingRules routing={loaded} reload={reload} />
          </>
        )}
      </Await>
      <TestMessage from={person.user} />
    </Page>
  );
}
