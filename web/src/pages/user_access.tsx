/* Who else may use a user's account, and as whom the user may send. */
import type { ComponentChildren, JSX } from 'preact';

import { DialogButton } from '../dialog.tsx';
import { folderName } from '../format.ts';
import { ActionButton, Field, type FormValues } from '../forms.tsx';
import { t } from '../i18n.ts';
import { run, useCommand } from '../node.ts';
import { showToast } from '../notices.tsx';
import { Await, Row, Rows, Section } from '../page.tsx';
import { options, UserField } from './commands.tsx';

interface GrantsProps<G> {
  command: string; // it has the subcommands add, list and remove
  user: string;
  title: string;
  lead: string;
  none: string;
  action: string; // the title of the dialog that adds one
  button: string;
  isSealed?: boolean; // nothing can be granted
  show: (grant: G) => { title: string; note?: string; words: string[] }; // words: the arguments that remove it
  read: (values: FormValues) => { words: (string | undefined)[]; options?: string[] };
  children: ComponentChildren; // the fields of the form
}

function Grants<G>({
  command,
  user,
  title,
  lead,
  none,
  action,
  button,
  isSealed,
  show,
  read,
  children,
}: GrantsProps<G>): JSX.Element {
  const grants = useCommand<G[]>(command, 'list', user);
  const [, , reload] = grants;

  async function change(argv: string[]): Promise<void> {
    await run([command, ...argv]);
    await reload();
    showToast(t('Saved.'));
  }
  function add(values: FormValues): Promise<void> {
    const { words, options: more = [] } = read(values);

    return change(['add', ...more, '--', user, ...words.map((word = '') => word.trim())]);
  }
  return (
    <Section title={title} lead={lead}>
      <Await of={grants}>
        {(all) => (
          <Rows label={title} none={none}>
            {all.map(show).map(({ words, ...row }) => (
              <Row key={words.join('\n')} {...row}>
                <ActionButton work={() => change(['remove', '--', user, ...words])} about={words.join(', ')}>
                  {t('Remove')}
                </ActionButton>
              </Row>
            ))}
          </Rows>
        )}
      </Await>
      {isSealed ? (
        <p class="card">{t('This mailbox is sealed, so nobody else can read it.')}</p>
      ) : (
        <DialogButton title={action} button={button} send={add}>
          <p>{lead}</p>
          {children}
        </DialogButton>
      )}
    </Section>
  );
}

interface Share {
  mailbox: string;
  with: string;
  rights: string;
}

/* IMAP rights (RFC 4314). */
function levels(): [rights: string, text: string][] {
  return [
    ['lrs', t('Can read')],
    ['lrswite', t('Can read and change')],
    ['lrswitekxa', t('Can also manage and share the folder')],
  ];
}

function rightsText(rights: string): string {
  const sorted = (letters: string): string => [...letters].sort().join('');

  return levels().find(([level]) => sorted(level) === sorted(rights))?.[1] ?? t('IMAP rights {rights}', { rights });
}

export function Shares({ user, isSealed }: { user: string; isSealed: boolean }): JSX.Element {
  return (
    <Grants<Share>
      command="share"
      isSealed={isSealed}
      user={user}
      title={t('Shared folders')}
      lead={t('Other users see these folders beside their own. Sharing a folder again changes the access.')}
      none={t('This user shares no folder.')}
      action={t('Share a folder')}
      button={t('Share')}
      show={({ mailbox, with: who, rights }) => ({
        title: folderName(mailbox),
        note: `${who}: ${rightsText(rights)}`,
        words: [mailbox, who],
      })}
      read={({ mailbox, who, rights }) => ({ words: [mailbox?.trim() || 'INBOX', who], options: options({ rights }) })}
    >
      <Field label={t('Folder')} name="mailbox" placeholder={t('Inbox')} hint={t('Write a subfolder as Projects/Alpha.')} />
      <UserField label={t('Share with')} name="who" />
      <Field label={t('Access')} name="rights" choices={levels()} />
    </Grants>
  );
}

export function Delegates({ user, isSealed }: { user: string; isSealed: boolean }): JSX.Element {
  return (
    <Grants<{ delegate: string }>
      command="delegate"
      isSealed={isSealed}
      user={user}
      title={t('Delegates')}
      lead={t('A delegate can read, change, delete and send all mail of this user, with their own password.')}
      none={t('This user has no delegates.')}
      action={t('Add a delegate')}
      button={t('Add')}
      show={({ delegate }) => ({
        title: delegate,
        note: t('User name in mail clients: {login}', { login: `${user}*${delegate}` }),
        words: [delegate],
      })}
      read={({ who }) => ({ words: [who] })}
    >
      <UserField label={t('Delegate')} name="who" />
    </Grants>
  );
}

export function Senders({ user }: { user: string }): JSX.Element {
  return (
    <Grants<{ address: string }>
      command="sender"
      user={user}
      title={t('Permitted senders')}
      lead={t(
        'The user can already send as their aliases, their groups, and the mailboxes that they may open. Permit others here.',
      )}
      none={t('No other address has been permitted.')}
      action={t('Permit a sender address')}
      button={t('Add')}
      show={({ address }) => ({ title: address, words: [address] })}
      read={({ address }) => ({ words: [address] })}
    >
      <Field
        label={t('Sender address')}
        name="address"
        required
        hint={t('@example.org permits every address of that domain.')}
      />
    </Grants>
  );
}
