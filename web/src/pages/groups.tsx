/* Groups: the aliases whose members each get a copy. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { DialogButton } from '../dialog.tsx';
import { ActionButton, Checkbox, Field, type FormValues } from '../forms.tsx';
import { t } from '../i18n.ts';
import { RequestError, read, run, useCommand, useQuery } from '../node.ts';
import { ErrorMessage, showToast } from '../notices.tsx';
import { Await, Page, pageUrl } from '../page.tsx';
import { LocalTable } from '../table.tsx';
import { isGroup, refuseExistingAlias, removeAlias } from './aliases.tsx';
import { options, splitList, UserField } from './commands.tsx';
import { EditableFact, Facts } from './facts.tsx';
import { MembersField, showMemberNotes, someOf, teamColumns } from './members.tsx';
import type { Alias, PageProps } from './types.ts';

function senderChoices(): [Alias['senders'], string][] {
  return [
    ['anyone', t('Anyone')],
    ['domain', t('Only people of this domain')],
    ['members', t('Only members')],
  ];
}

function SendersField({ initial = 'anyone' }: { initial?: string }): JSX.Element {
  const [senders, setSenders] = useState(initial);

  return (
    <Field
      label={t('Who may write to it')}
      name="senders"
      choices={senderChoices()}
      initial={senders}
      onInput={(event) => setSenders(event.currentTarget.value)}
      hint={senders !== 'anyone' && t('Mail from other senders is refused.')}
    />
  );
}

function MemberFields({ initial }: { initial?: string[] }): JSX.Element {
  return (
    <>
      <MembersField initial={initial} />
      <Field
        label={t('Other groups or outside addresses')}
        name="others"
        autocomplete="off"
        hint={t('Separate addresses with commas.')}
      />
    </>
  );
}

/* Reads MemberFields. */
function membersOption({ members = '', others = '' }: FormValues): string {
  const all = [...members.split(',').filter(Boolean), ...splitList(others)];

  if (!all.length) throw new RequestError(t('Select at least one member.'));
  return `--members=${all.join()}`;
}

function GroupFacts({ group, reload }: { group: Alias; reload: () => Promise<void> }): JSX.Element {
  const set = (option: string): Promise<unknown> => run(['alias', 'set', option, '--', group.name]).then(showMemberNotes);

  return (
    <Facts>
      <EditableFact label={t('Name')} value={group.full_name} save={({ name }) => set(`--name=${name}`)} reload={reload}>
        <Field label={t('Name')} name="name" initial={group.full_name ?? ''} autocomplete="off" />
      </EditableFact>
      <EditableFact
        label={t('Members')}
        value={someOf(group.targets, 60)}
        save={(values) => set(membersOption(values))}
        reload={reload}
      >
        <p>{t('Members get the mail that arrives from now on. Former members keep what they have.')}</p>
        <MemberFields initial={group.targets} />
      </EditableFact>
      <EditableFact
        label={t('Who may write to it')}
        value={new Map(senderChoices()).get(group.senders)}
        save={({ senders }) => set(`--senders=${senders}`)}
        reload={reload}
      >
        <SendersField initial={group.senders} />
      </EditableFact>
      <EditableFact
        label={t('Mailing list')}
        value={group.list ? t('setting|On') : t('setting|Off')}
        save={({ list = 'off' }) => set(`--list=${list}`)}
        reload={reload}
      >
        <p>
          {t(
            'Turn this on if some members are at other providers. They can then unsubscribe with one click, and mail from outside authors is sent in the name of the group, so that it is not taken for a forgery.',
          )}
        </p>
        <Checkbox label={t('Send as a mailing list')} name="list" initial={group.list} />
      </EditableFact>
      <EditableFact
        label={t('Owner')}
        value={group.owner}
        save={({ owner = '' }) => set(`--owner=${owner.trim() || 'none'}`)}
        reload={reload}
      >
        <p>{t('The owner is told when mail to a member bounces. Without an owner, postmaster is told.')}</p>
        <UserField label={t('Owner')} name="owner" required={false} initial={group.owner ?? ''} />
      </EditableFact>
    </Facts>
  );
}

function GroupPage({ name }: { name: string }): JSX.Element {
  const query = useCommand<Alias[]>('alias', 'list', `--search=${name}`);
  const [found, , reload] = query;
  const group = found?.find((alias) => alias.name === name && isGroup(alias));

  return (
    <Page title={name} back={['groups', t('Groups')]}>
      <Await of={query}>
        {() =>
          group ? (
            <>
              <GroupFacts group={group} reload={reload} />
              <ActionButton kind="danger" work={() => removeAlias(group, () => location.assign(pageUrl('groups')))}>
                {t('Remove…')}
              </ActionButton>
            </>
          ) : (
            <ErrorMessage>{t('No such group.')}</ErrorMessage>
          )
        }
      </Await>
    </Page>
  );
}

async function loadGroups(): Promise<(Alias & { address: string; members: string[] })[]> {
  return (await read<Alias[]>(['alias', 'list']))
    .filter(isGroup)
    .map((group) => ({ ...group, address: group.name, members: group.targets }));
}

function GroupList(): JSX.Element {
  const query = useQuery(loadGroups);
  const [, , reload] = query;

  async function add({ address: typed = '', name, senders, ...values }: FormValues): Promise<void> {
    const address = typed.trim().replace(/@$/, '');

    await refuseExistingAlias(address);
    await run(['alias', 'set', membersOption(values), ...options({ name, senders }), '--', address]);
    await reload();
    showToast(t('Saved.'));
  }
  return (
    <Page
      title={t('Groups')}
      lead={t(
        'Each member gets a copy of the mail to a group, such as all@. Replies come from the member, who can also choose the group as sender.',
      )}
    >
      <DialogButton title={t('Add a group')} button={t('Add')} send={add} kind="main">
        <div class="beside">
          <Field label={t('Address')} name="address" inputMode="email" required autocomplete="off" />
          <Field label={t('Name')} name="name" autocomplete="off" />
        </div>
        <MemberFields />
        <SendersField />
      </DialogButton>
      <Await of={query}>
        {(groups) => (
          <LocalTable<(typeof groups)[number]>
            label={t('Groups')}
            empty={t('No groups yet.')}
            rows={groups}
            columns={[
              ...teamColumns('groups'),
              { label: t('Who may write to it'), cell: ({ senders }) => new Map(senderChoices()).get(senders) },
            ]}
          />
        )}
      </Await>
    </Page>
  );
}

export function Groups({ rest: [name] }: PageProps): JSX.Element {
  return name ? <GroupPage name={name} /> : <GroupList />;
}
