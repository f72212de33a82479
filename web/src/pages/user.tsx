/* The administrator's page for one user or shared mailbox. */
import type { JSX } from 'preact';

import { changeCredentials } from '../confirm_password.ts';
import { showDialog } from '../dialog.tsx';
import { ActionButton } from '../forms.tsx';
import { t } from '../i18n.ts';
import { useCommand } from '../node.ts';
import { ErrorMessage, showToast } from '../notices.tsx';
import { Await, Page, pageUrl, Section } from '../page.tsx';
import { SealState } from '../seal_state.tsx';
import { useSealStatus } from '../sealing.ts';
import { type Tab, Tabs } from '../tabs.tsx';
import { ExportLink } from '../transfer/files.tsx';
import { AppPasswords } from './app_passwords.tsx';
import { Deleted } from './deleted.tsx';
import { MakeRoom } from './make_room.tsx';
import { type Passkey, PasskeyList } from './passkeys.tsx';
import { UserPlacement } from './placement.tsx';
import { RestoreFromHistory } from './restore.tsx';
import type { User } from './types.ts';
import { Delegates, Senders, Shares } from './user_access.tsx';
import { Password } from './user_password.tsx';
import { UserSummary } from './user_summary.tsx';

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

function Security({ user: { name, sealed }, isLocked }: { user: User; isLocked: boolean }): JSX.Element {
  const seal = useSealStatus(name);
  const [status, , reload] = seal;

  return (
    <>
      <Password user={name} isSealed={Boolean(sealed || status?.messages.sealed)} onChanged={reload} />
      <PasskeysAndFactor user={name} />
      <Section
        title={t('Sealed mailbox')}
        lead={t('Users seal their mailbox in their own settings, as it needs their password.')}
      >
        <Await of={seal}>{(loaded) => <SealState status={loaded} />}</Await>
      </Section>
      <AppPasswords isLocked={isLocked} user={name} />
    </>
  );
}

function tabsOf(user: User, isSelf: boolean, reload: () => Promise<void>): (Tab | false)[] {
  const { name } = user;
  const isSealed = Boolean(user.sealed);
  const isLocked = isSealed && !isSelf;

  return [
    ['summary', t('Summary'), <UserSummary user={user} isSelf={isSelf} reload={reload} />],
    !user.shared_mailbox && ['security', t('Password and security'), <Security user={user} isLocked={isLocked} />],
    [
      'access',
      t('Access'),
      <>
        <Shares user={name} isSealed={isSealed} />
        {!user.shared_mailbox && <Delegates user={name} isSealed={isSealed} />}
        <Senders user={name} />
      </>,
    ],
    [
      'storage',
      t('Storage'),
      <>
        <Transfer user={name} isLocked={isLocked} />
        <MakeRoom subject={name} />
        <UserPlacement user={name} />
      </>,
    ],
    [
      'restore',
      t('Restore'),
      <>
        <Section title={t('Deleted mail')}>
          <Deleted user={name} />
        </Section>
        <RestoreFromHistory user={name} />
      </>,
    ],
  ];
}

interface UserPageProps {
  name: string;
  tab?: string;
  list: [route: string, label: string]; // the page above it
  isSelf?: boolean;
}

export function UserPage({ name, tab, list, isSelf = false }: UserPageProps): JSX.Element {
  const query = useCommand<User[]>('user', 'list', `--search=${name}`);
  const [users, , reload] = query;
  const user = users?.find((other) => other.name === name);

  return (
    <Page title={name} back={list}>
      <Await of={query}>
        {() =>
          user ? (
            <Tabs path={[list[0], name]} current={tab} tabs={tabsOf(user, isSelf, reload)} />
          ) : (
            <ErrorMessage>{t('No such user.')}</ErrorMessage>
          )
        }
      </Await>
    </Page>
  );
}
