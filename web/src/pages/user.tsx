/* The administrator's page for one user. */
import { Fragment, type JSX } from 'preact';

import { changeCredentials } from '../confirm_password.ts';
import { showDialog } from '../dialog.tsx';
import { quotaText } from '../format.ts';
import { ActionButton, Field, Form, type FormValues } from '../forms.tsx';
import { t } from '../i18n.ts';
import { read, refreshMe, run, useCommand } from '../node.ts';
import { ErrorMessage, showToast } from '../notices.tsx';
import { Await, Page, pageUrl, Row, Rows, Section } from '../page.tsx';
import { SealState } from '../seal_state.tsx';
import { useSealStatus } from '../sealing.ts';
import { ExportLink } from '../transfer/files.tsx';
import { AppPasswords } from './app_passwords.tsx';
import { Deleted } from './deleted.tsx';
import { MakeRoom } from './make_room.tsx';
import { type Passkey, PasskeyList } from './passkeys.tsx';
import { UserPlacement } from './placement.tsx';
import { RestoreFromHistory } from './restore.tsx';
import type { Alias, User } from './types.ts';
import { Delegates, Senders, Shares } from './user_access.tsx';
import { UserEvents } from './user_events.tsx';
import { Password } from './user_password.tsx';

function PasskeysAndFactor({ user }: { user: string }): JSX.Element {
  const [factor, , reload] = useCommand<{ second_factor: string }>('second-factor', 'show', user);

  async function turnOff(): Promise<void> {
    const text = t('The password alone will be enough to log in as {user}, including from mail clients.', { user });

    if (!(await showDialog({ title: t('Turn off two-factor authentication?'), yes: t('Turn off'), text }))) return;
    await changeCredentials(['second-factor', 'off', user]);
    await reload();
    showToast(t('Two-factor authentication is off.'));
  }
  return (
    <Section
      title={t('Passkeys')}
      lead={t('Users add passkeys in their own settings. If one is lost, remove it, and create a login link.')}
    >
      <PasskeyList user={user} query={useCommand<Passkey[]>('passkey', 'list', user)} />
      {factor?.second_factor === 'on' && (
        <div class="actions">
          <span>{t('Two-factor authentication is on.')}</span>
          <ActionButton work={turnOff}>{t('Turn off…')}</ActionButton>
        </div>
      )}
    </Section>
  );
}

function RoleAndQuota({ user, reload }: { user: User; reload: () => Promise<void> }): JSX.Element {
  async function change({ limit = '', admin = 'off' }: FormValues): Promise<void> {
    await run(['user', 'set', user.name, '--quota', limit.trim() || 'default', '--admin', admin]);
    await reload();
    showToast(t('Saved.'));
  }
  return (
    <Section title={t('Role and quota')}>
      <Form send={change} button={t('Save')} keep label={t('Role and quota')}>
        <Field
          label={t('Administrator')}
          name="admin"
          initial={user.admin ? 'on' : 'off'}
          choices={[
            ['off', t('No: can access only their own account')],
            ['on', t('Yes: can view and change all settings')],
          ]}
        />
        <Field
          label={t('Mail quota')}
          name="limit"
          placeholder={t('domain default')}
          initial={quotaText(user.quota)}
          hint={t('For example 5G or 500M, or none for no limit. Leave it empty for the default of the domain.')}
        />
      </Form>
    </Section>
  );
}

function Aliases({ user }: { user: string }): JSX.Element {
  return (
    <Section title={t('Aliases')}>
      <Await of={useCommand<Alias[]>('alias', 'list', `--search=${user}`)}>
        {(aliases) => (
          <Rows label={t('Aliases')} none={t('No alias delivers to this user.')}>
            {aliases
              .filter(({ targets }) => targets.includes(user))
              .map(({ name }) => (
                <Row key={name} title={name} href={pageUrl('aliases')} />
              ))}
          </Rows>
        )}
      </Await>
    </Section>
  );
}

function Suspension({ user: { name, suspended }, reload }: { user: User; reload: () => Promise<void> }): JSX.Element {
  async function toggle(): Promise<void> {
    await run(['user', suspended ? 'resume' : 'suspend', name]);
    await reload();
    showToast(t('Saved.'));
  }
  return (
    <Section title={t('Suspension')} lead={t('A suspended user cannot log in. Mail is kept, and new mail still arrives.')}>
      <ActionButton work={toggle}>{suspended ? t('Lift the suspension') : t('Suspend this user')}</ActionButton>
    </Section>
  );
}

function Transfer({ user, isLocked }: { user: string; isLocked: boolean }): JSX.Element {
  return (
    <Section
      title={t('Import and export')}
      lead={
        isLocked
          ? t('This mailbox is sealed, so only its owner can export it.')
          : t('An export is a ZIP archive of mbox files. The log records who downloaded it.')
      }
    >
      <div class="actions">
        {!isLocked && <ExportLink user={user} />}
        <a href={pageUrl('import', user)}>{t('Import mail for this user')}</a>
      </div>
    </Section>
  );
}

async function rename(name: string, isSelf: boolean): Promise<void> {
  const answer = await showDialog<{ address: string }>({
    title: t('Rename {name}', { name }),
    text: t('Mail clients must then log in with the new address.'),
    field: { name: 'address', label: t('New address'), initial: name },
    yes: t('Rename'),
  });

  if (!answer) return;
  await run(['user', 'rename', name, answer.address]);
  if (isSelf) await refreshMe();
  const [renamed] = await read<User[]>(['user', 'list', answer.address]);

  showToast(t('{name} was renamed.', { name }));
  location.hash = pageUrl('users', renamed?.name ?? answer.address);
}

async function remove(name: string): Promise<void> {
  const answer = await showDialog({
    title: t('Remove {name}?', { name }),
    text: t(
      'The user can no longer log in, and new mail for them is rejected. Their mail is kept, and is available again if you add the same address later.',
    ),
    tick: {
      name: 'mail',
      label: t('Also delete all their mail'),
      hint: t('On all nodes. It can then be restored only from a backup.'),
    },
    yes: t('Remove'),
  });

  if (!answer) return;
  await run(['user', 'remove', name, ...(answer.mail ? ['--with-mail'] : [])]);
  showToast(t('{name} was removed.', { name }));
  location.hash = pageUrl('users');
}

export function UserPage({ name, isSelf }: { name: string; isSelf: boolean }): JSX.Element {
  const [users, error, reload] = useCommand<User[]>('user', 'list', `--search=${name}`);
  const user = users?.find((other) => other.name === name);
  const seal = useSealStatus(name);
  const [sealStatus, , reloadSeal] = seal;
  const isSealed = Boolean(user?.sealed);
  const isLocked = isSealed && !isSelf;

  return (
    <Page title={name} back={['users', t('Users')]}>
      {users && !user && <ErrorMessage>{t('No such user.')}</ErrorMessage>}
      {error && <ErrorMessage>{error}</ErrorMessage>}
      {user && (
        // A departure changes most sections.
        <Fragment key={user.suspended}>
          <UserEvents user={user} isSelf={isSelf} reload={reload} />
          <Password user={name} isSealed={isSealed || Boolean(sealStatus?.messages.sealed)} onChanged={reloadSeal} />
          <PasskeysAndFactor user={name} />
          <Section
            title={t('Sealed mailbox')}
            lead={t('Users seal their mailbox in their own settings, as it needs their password.')}
          >
            <Await of={seal}>{(status) => <SealState status={status} />}</Await>
          </Section>
          <RoleAndQuota key={JSON.stringify(user)} user={user} reload={reload} />
          <Aliases user={name} />
          <AppPasswords isLocked={isLocked} user={name} />
          <Shares user={name} isSealed={isSealed} />
          <Delegates user={name} isSealed={isSealed} />
          <Senders user={name} />
          <Transfer user={name} isLocked={isLocked} />
          <Section title={t('Deleted mail')}>
            <Deleted user={name} />
          </Section>
          <MakeRoom subject={name} />
          <RestoreFromHistory user={name} />
          <UserPlacement user={name} />
          <Section title={t('Rename')} lead={t('Mail, filters and shares are kept. The old address becomes an alias.')}>
            <ActionButton work={() => rename(name, isSelf)}>{t('Rename…')}</ActionButton>
          </Section>
          {!isSelf && <Suspension user={user} reload={reload} />}
          {!isSelf && (
            <Section title={t('Remove')}>
              <ActionButton work={() => remove(name)} kind="danger">
                {t('Remove this user…')}
              </ActionButton>
            </Section>
          )}
        </Fragment>
      )}
    </Page>
  );
}
