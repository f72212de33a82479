/* The domains, and the page of each. */
import type { JSX } from 'preact';

import { DialogButton, showDialog } from '../dialog.tsx';
import { ActionButton, Checkbox, Field, type FormValues } from '../forms.tsx';
import { t } from '../i18n.ts';
import { run, useCommand } from '../node.ts';
import { showToast } from '../notices.tsx';
import { Await, Page, pageUrl, Row, Rows } from '../page.tsx';
import { Tabs } from '../tabs.tsx';
import { Publishing } from './domain_publishing.tsx';
import { DomainRecords } from './domain_records.tsx';
import { EditableFact, Facts } from './facts.tsx';
import { MakeRoom } from './make_room.tsx';
import { DomainHolders } from './placement.tsx';
import type { PageProps } from './types.ts';

interface DomainEntry {
  name: string;
  alias_of?: string;
  seal: boolean;
  copy_to?: string | null;
}

function DomainFacts({
  domain: { name, seal, copy_to },
  reload,
}: {
  domain: DomainEntry;
  reload: () => Promise<void>;
}): JSX.Element {
  const set = (option: string): Promise<unknown> => run(['domain', 'set', option, '--', name]);

  return (
    <Facts>
      <EditableFact
        label={t('Copy of all mail')}
        value={copy_to ?? t('setting|Off')}
        save={({ address }) => set(`--copy-to=${address || 'none'}`)}
        reload={reload}
      >
        <p>
          {t(
            'From now on, this address gets a copy of all mail from and to the domain, also between colleagues and of sealed mailboxes. Users can see that copies are kept.',
          )}
        </p>
        <Field
          label={t('Send the copies to')}
          name="address"
          type="email"
          initial={copy_to ?? ''}
          hint={t('Leave it empty to keep no copies.')}
        />
      </EditableFact>
      <EditableFact
        label={t('Sealed mailboxes')}
        value={seal ? t('setting|On') : t('setting|Off')}
        save={(values) => set(`--seal=${values.seal ?? 'off'}`)}
        reload={reload}
      >
        <p>
          {t(
            'A sealed mailbox is encrypted with its user’s password. You cannot read or share it, and a password reset needs its recovery key.',
          )}
        </p>
        <Checkbox
          label={t('Seal the mailboxes of new users')}
          name="seal"
          initial={seal}
          hint={t('Existing users stay as they are.')}
        />
      </EditableFact>
    </Facts>
  );
}

function DomainSettings({ name }: { name: string }): JSX.Element {
  const query = useCommand<DomainEntry[]>('domain', 'list');
  const [domains, , reload] = query;
  const domain = domains?.find((other) => other.name === name);

  async function remove(): Promise<void> {
    const text = t('Mail for this domain will be rejected.');

    if (!(await showDialog({ title: t('Remove {name}?', { name }), yes: t('Remove'), text }))) return;
    await run(['domain', 'remove', name]);
    showToast(t('{name} was removed.', { name }));
    location.hash = pageUrl('domains');
  }
  return (
    <>
      <Await of={query}>{() => domain && <DomainFacts domain={domain} reload={reload} />}</Await>
      <DomainHolders name={name} />
      <MakeRoom subject={`@${name}`} />
      <ActionButton work={remove} kind="danger">
        {t('Remove this domain…')}
      </ActionButton>
    </>
  );
}

function Domain({ name, tab }: { name: string; tab?: string }): JSX.Element {
  return (
    <Page title={name} back={['domains', t('Domains')]}>
      <Tabs
        path={['domains', name]}
        current={tab}
        tabs={[
          ['dns', t('DNS records'), <DomainRecords name={name} />],
          ['publishing', t('Automatic publishing'), <Publishing name={name} />],
          ['settings', t('Copies and storage'), <DomainSettings name={name} />],
        ]}
      />
    </Page>
  );
}

async function addDomain({ domain = '', primary = '' }: FormValues): Promise<void> {
  await run(['domain', 'add', domain.trim(), ...(primary.trim() ? ['--alias-of', primary.trim()] : [])]);
  location.hash = pageUrl('domains', domain.trim().toLowerCase());
}

function DomainList(): JSX.Element {
  return (
    <Page
      title={t('Domains')}
      lead={t('The domains that this cluster receives mail for. Select a domain to check its DNS records.')}
    >
      <DialogButton title={t('Add a domain')} button={t('Add')} send={addDomain} kind="main">
        <Field label={t('Domain')} name="domain" required autocomplete="off" placeholder="example.org" />
        <Field
          label={t('Alias of')}
          name="primary"
          autocomplete="off"
          hint={t('Optional: an existing domain whose addresses also work in the new one.')}
        />
      </DialogButton>
      <Await of={useCommand<DomainEntry[]>('domain', 'list')}>
        {(domains) => (
          <Rows label={t('Domains')} none={t('No domains yet: add yours.')}>
            {domains.map(({ name, alias_of, copy_to }) => (
              <Row
                key={name}
                title={alias_of ? `${name} → ${alias_of}` : name}
                href={pageUrl('domains', name)}
                note={copy_to && `${t('Copy of all mail')}: ${copy_to}`}
              />
            ))}
          </Rows>
        )}
      </Await>
    </Page>
  );
}

export function Domains({ rest: [name, tab] }: PageProps): JSX.Element {
  return name ? <Domain name={name} tab={tab} /> : <DomainList />;
}
