/* A domain's DNS provider, the preview and publication of its records, and its MTA-STS mode. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { type Close, showDialog, showModal } from '../dialog.tsx';
import { ActionButton, Field, Form, type FormValues, useWork, valuesOf } from '../forms.tsx';
import { t } from '../i18n.ts';
import { read, run, useCommand } from '../node.ts';
import { ErrorMessage, showToast } from '../notices.tsx';
import { Await, Section } from '../page.tsx';

interface DomainSettings {
  domain: string;
  provider: string | null;
  endpoint: string | null;
  key: string | null;
  zone: string | null;
  automatic: boolean;
  mta_sts: 'testing' | 'enforce';
}

interface PlanItem {
  name: string;
  type: string;
  value: string | null;
}

interface Plan {
  diverts_mail: boolean;
  changes: (PlanItem & { action: 'add' | 'change' | 'remove'; was: string | null })[];
  notices: (PlanItem & {
    reason: 'foreign-mx' | 'conflict' | 'spf-limit' | 'manual' | 'unknown' | 'proxied';
    found: string | null;
  })[];
}

interface SettingsProps {
  settings: DomainSettings;
  reload: () => Promise<unknown>;
}

function providers(): [string, string][] {
  return [
    ['cloudflare', 'Cloudflare'],
    ['digitalocean', 'DigitalOcean'],
    ['rfc2136', t('Name server with dynamic updates (RFC 2136)')],
  ];
}

function ConnectForm({ settings, close }: { settings: DomainSettings; close: Close<boolean> }): JSX.Element {
  const [provider, setProvider] = useState(settings.provider ?? 'cloudflare');
  const current = provider === settings.provider ? settings : undefined;
  const [isBusy, error, start] = useWork(connect);

  async function connect({ server = '', key = '', secret = '' }: FormValues): Promise<void> {
    const endpoint = current?.endpoint ? ['--endpoint', current.endpoint] : [];
    const options = provider === 'rfc2136' ? ['--server', server, '--key', key] : endpoint;

    await run(['dns', 'connect', settings.domain, provider, ...options, '--password-stdin'], secret);
    close(true);
  }
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        start(valuesOf(event.currentTarget));
      }}
    >
      <Field
        label={t('DNS provider')}
        choices={providers()}
        initial={provider}
        onInput={(event) => setProvider(event.currentTarget.value)}
      />
      {provider === 'rfc2136' ? (
        <div key="server">
          <Field label={t('Primary name server')} name="server" required initial={current?.endpoint ?? ''} />
          <Field
            label={t('TSIG key name')}
            name="key"
            required
            initial={current?.key ?? ''}
            hint={t('For an algorithm other than hmac-sha256, put it before the name: hmac-sha512:name')}
          />
          <Field label={t('TSIG secret')} name="secret" type="password" required autocomplete="off" />
        </div>
      ) : (
        <Field
          label={t('API token')}
          name="secret"
          type="password"
          required
          autocomplete="off"
          hint={t('Create one in your account at the provider, with permission to read and edit the DNS records.')}
        />
      )}
      {error && <ErrorMessage>{error}</ErrorMessage>}
      <div class="actions">
        <button type="button" onClick={() => close()}>
          {t('Cancel')}
        </button>
        <button type="submit" class="main" aria-disabled={isBusy}>
          {isBusy ? t('Working…') : t('Connect')}
        </button>
      </div>
    </form>
  );
}

interface PlanRowProps {
  item: PlanItem;
  mark: string;
  kind: string;
  found: string | null;
  note?: string;
}

function PlanRow({ item: { name, type, value }, mark, kind, found, note }: PlanRowProps): JSX.Element {
  return (
    <li class="record">
      <div class="what">
        <span class={`mark ${kind}`}>{mark}</span> <strong>{type}</strong> <code>{name}</code>
        <div>
          <code>{value ?? t('the public IP address of that host')}</code>
        </div>
        {found && (
          <div class="quiet">
            {t('Found')} <code>{found}</code>
          </div>
        )}
        {note && <p>{note}</p>}
      </div>
    </li>
  );
}

function Preview({ plan, publish, close }: { plan: Plan; publish: () => Promise<void>; close: Close<void> }): JSX.Element {
  const actions = { add: t('will be added'), change: t('will be changed'), remove: t('will be removed') };
  const reasons = {
    'foreign-mx': t('This server also receives mail for the domain. Remove the record at your provider if it should not.'),
    conflict: t('Another record is in the way. Correct or remove it at your provider.'),
    'spf-limit': t('The SPF record would need more than 10 DNS lookups. Remove an include from it at your provider.'),
    proxied: t('This record is proxied, and no mail passes the proxy. Turn the proxy off for it at your provider.'),
    manual: t('This record is in another zone, or its value is not known. Add it yourself.'),
    unknown: t('A DNS lookup failed. Try again later.'),
  };

  return (
    <>
      {plan.diverts_mail && (
        <ErrorMessage>
          {t(
            'Another server receives this domain’s mail. Publishing diverts some or all of it to this cluster, which rejects mail for users that it does not have. Add all users and aliases first.',
          )}
        </ErrorMessage>
      )}
      {plan.changes.length === 0 && <p>{t('Nothing needs to be changed.')}</p>}
      <ul class="rows">
        {plan.notices.map((item, i) => (
          <PlanRow key={i} item={item} mark={t('left to you')} kind="bad" found={item.found} note={reasons[item.reason]} />
        ))}
        {plan.changes.map((item, i) => (
          <PlanRow key={`change ${i}`} item={item} mark={actions[item.action]} kind="good" found={item.was} />
        ))}
      </ul>
      <div class="actions">
        <button type="button" onClick={() => close()}>
          {t('Cancel')}
        </button>
        <ActionButton work={publish} kind="main">
          {plan.diverts_mail ? t('Publish and divert mail') : t('Publish')}
        </ActionButton>
      </div>
    </>
  );
}

function ProviderSection({ settings, reload }: SettingsProps): JSX.Element {
  const { domain, provider, zone, automatic } = settings;

  async function preview(): Promise<void> {
    const plan = await read<Plan>(['dns', 'publish', domain, '--dry-run']);

    async function publish(close: Close<void>): Promise<void> {
      // The exit code only repeats what the preview has shown.
      await read<Plan>(['dns', 'publish', domain, ...(plan.diverts_mail ? ['--yes'] : [])]);
      close();
      showToast(t('Published. Other servers may take up to an hour to see the changes.'));
      await reload();
    }
    void showModal({
      title: t('Changes to the DNS records'),
      render: (close) => <Preview plan={plan} publish={() => publish(close)} close={close} />,
    });
  }
  async function connect(): Promise<void> {
    const isConnected = await showModal<boolean>({
      title: t('Connect a DNS provider'),
      render: (close) => <ConnectForm settings={settings} close={close} />,
    });

    if (isConnected) await reload();
  }
  async function disconnect(): Promise<void> {
    const text = t('The records stay, but are no longer kept up to date.');

    if (!(await showDialog({ title: t('Disconnect the DNS provider?'), yes: t('Disconnect'), text }))) return;
    await run(['dns', 'disconnect', domain]);
    await reload();
  }
  return (
    <Section
      title={t('DNS provider')}
      lead={t('Posthorn can publish the records for you, add those of new nodes, and replace DKIM keys regularly.')}
    >
      {provider && (
        <p>
          <strong>{providers().find(([name]) => name === provider)?.[1] ?? provider}</strong> <code>{zone}</code>{' '}
          <span class={automatic ? 'mark good' : 'mark'}>{automatic ? t('kept up to date') : t('not published yet')}</span>
        </p>
      )}
      <div class="actions">
        {provider && (
          <ActionButton work={preview} kind="main">
            {t('Review and publish…')}
          </ActionButton>
        )}
        <button type="button" class={provider ? undefined : 'main'} onClick={connect}>
          {provider ? t('Change credentials…') : t('Connect a DNS provider')}
        </button>
        {provider && <ActionButton work={disconnect}>{t('Disconnect')}</ActionButton>}
      </div>
    </Section>
  );
}

function PolicySection({ settings, reload }: SettingsProps): JSX.Element {
  async function save({ mode = 'testing' }: FormValues): Promise<void> {
    await run(['dns', 'mta-sts', settings.domain, mode]);
    showToast(t('Saved.'));
    await reload();
  }
  return (
    <Section title="MTA-STS" lead={t('This policy asks other servers to verify the certificates of your nodes.')}>
      <Form send={save} button={t('Save')} label="MTA-STS" keep>
        <Field
          label={t('Policy mode')}
          name="mode"
          initial={settings.mta_sts}
          choices={[
            ['testing', t('Testing: senders only report failures')],
            ['enforce', t('Enforce: senders deliver only over verified TLS')],
          ]}
          hint={t('Enforce it only if every node has a valid certificate, and no other server receives mail for the domain.')}
        />
      </Form>
    </Section>
  );
}

export function Publishing({ name }: { name: string }): JSX.Element {
  const query = useCommand<DomainSettings[]>('dns', 'list', name);
  const [, , reload] = query;

  return (
    <Await of={query}>
      {([settings]) => (
        <>
          {settings && <ProviderSection settings={settings} reload={reload} />}
          {settings && <PolicySection settings={settings} reload={reload} />}
        </>
      )}
    </Await>
  );
}
