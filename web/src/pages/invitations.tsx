/* Someone joins: the dialogs, and the sheets that new users get. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { DialogButton } from '../dialog.tsx';
import { date } from '../format.ts';
import { ActionButton, Copyable, Field, type FormValues } from '../forms.tsx';
import { plural, t } from '../i18n.ts';
import { type CommandResult, onUserChange, RequestError, run, useCommand, withoutCommands } from '../node.ts';
import { nodePhrase, nodeRefusal } from '../node_texts.ts';
import { showToast, withLanguages } from '../notices.tsx';
import { observable } from '../observable.ts';
import { pageUrl } from '../page.tsx';
import { QrCode } from '../qr_code.tsx';
import { isGroup } from './aliases.tsx';
import { options } from './commands.tsx';
import { Credentials, createLoginLink, linkHere, type NewCredentials, runWithPassword } from './credentials.tsx';
import { GroupBoxes } from './members.tsx';
import type { Alias } from './types.ts';

interface Invited {
  user: string;
  full_name: string;
  link: string | null; // null: the user existed
  expires?: string; // of the link
}

const EXAMPLE = 'ada@example.org;Ada Lovelace;all,sales';

/* In the module, so that a visit to another page does not lose the links. */
const sheets = observable<Invited[]>([]);

onUserChange(() => sheets.set([]));

/* A user's new link replaces the earlier one. */
function addSheets({ out }: CommandResult): void {
  const added = out as Invited[];
  const renewed = new Set(added.filter(({ link }) => link).map(({ user }) => user));

  sheets.set([...added, ...sheets.get().filter(({ user, link }) => link && !renewed.has(user))]);
}

/* Shows a new sheet for a user who has not chosen a password. */
export async function inviteAgain(user: string): Promise<void> {
  addSheets(await run(['user', 'invite', '--json', '--yes', '--', user]));
  location.hash = pageUrl('users');
}

function PersonFields(): JSX.Element {
  const [aliases = []] = useCommand<Alias[]>('alias', 'list');

  return (
    <>
      <p>{t('You get a link with which the person chooses a password.')}</p>
      <Field label={t('Full name')} name="name" autocomplete="off" />
      <Field label={t('Email address')} name="user" type="email" required autocomplete="off" />
      <GroupBoxes groups={aliases.filter(isGroup)} />
    </>
  );
}

function invitePerson({ name = '', user = '', ...groups }: FormValues): Promise<CommandResult> {
  return run(['user', 'invite', '--json', '--name', name, '--groups', Object.keys(groups).join(), '--', user]);
}

/* The catalogue of the node's texts takes "line 3: …" for an error in a Sieve script. */
function listError(error: string): string {
  const [, line, cause = error] = /^line (\d+): (.+)/.exec(error) ?? [];
  const text = nodeRefusal(cause, '', withoutCommands);

  return line ? t('Line {line}: {text}', { line, text }) : text.charAt(0).toUpperCase() + text.slice(1);
}

function inviteList({ list }: FormValues): Promise<CommandResult> {
  return run(['user', 'import', '--json'], list).catch((error) => {
    const errors: string[] = error.answer?.errors?.match(/(?<=^posthorn: ).+/gm) ?? [];

    if (!errors[0]?.startsWith('line ')) throw error;
    throw new RequestError([t('Nobody was added.'), ...errors.map(listError)].join('\n'));
  });
}

function Sheet({ user, full_name, link, expires }: Invited): JSX.Element {
  if (!link || !expires) return <p>{t('{name} exists, and was updated.', { name: user })}</p>;
  return (
    <div class="card invitation-sheet">
      <QrCode text={linkHere(link)} label={t('QR code of the link')} />
      <div>
        <h2>{full_name || user}</h2>
        <p>
          {t(
            'Your address is {address}. Open this link or scan the code, and choose a password. The link works once, until {time}.',
            { address: user, time: date(expires) },
          )}
        </p>
        <Copyable text={linkHere(link)} label={t('the link')} />
        <p>
          {t('Then read your mail at {url}, or add the address to the mail app of your phone.', {
            url: `${location.origin}/mail/`,
          })}
        </p>
      </div>
    </div>
  );
}

export function Invitations({ onAdded }: { onAdded: () => Promise<unknown> }): JSX.Element {
  const invited = sheets.use();
  const [notes, setNotes] = useState<string[]>([]);
  const [added, setAdded] = useState<NewCredentials>();

  async function add({ user = '', name, password: typed }: FormValues): Promise<void> {
    const made = await runWithPassword(['user', 'add', user, ...options({ name })], typed);

    setAdded({ user, ...made }); // it cannot be shown again, whatever fails next
    showToast(t('User {user} added.', { user }));
    // A link does not open a sealed mailbox.
    if (!made.recoveryKey) setAdded({ user, ...made, link: await createLoginLink(user) });
    await onAdded();
  }
  async function show(result: CommandResult): Promise<void> {
    const links = (result.out as Invited[]).filter(({ link }) => link);

    if (links.length) showToast(plural('{n} person was added.', '{n} people were added.', links.length));
    addSheets(result);
    setNotes(result.errors.match(/(?<=^note: ).+/gm) ?? []);
    await onAdded();
  }
  return (
    <div class="invitations">
      <div class="actions">
        <DialogButton
          title={t('Someone joins')}
          button={t('Invite')}
          send={(values) => invitePerson(values).then(show)}
          kind="main"
        >
          <PersonFields />
        </DialogButton>
        <DialogButton title={t('Paste a list')} button={t('Invite')} send={(values) => inviteList(values).then(show)}>
          <Field
            label={t('List of people')}
            name="list"
            lines={10}
            wrap="off" // errors name lines by number
            spellcheck={false}
            required
            placeholder={`${t('address;name;groups')}\n${EXAMPLE}`}
            hint={t(
              'An address and a name on each line, or a spreadsheet with the headings address, name and groups. Other columns are ignored.',
            )}
          />
        </DialogButton>
        <DialogButton title={t('Add with a password')} button={t('Add')} send={add}>
          <Field label={t('Email address')} name="user" type="email" required autocomplete="off" />
          <Field label={t('Full name')} name="name" autocomplete="off" />
          <Field
            label={t('Password')}
            name="password"
            type="password"
            autocomplete="new-password"
            hint={t('Leave it empty to generate a password.')}
          />
        </DialogButton>
        {invited.some(({ link }) => link) && (
          <>
            <ActionButton work={() => print()}>{t('Print the sheets')}</ActionButton>
            <ActionButton work={() => sheets.set([])}>{t('I have handed them out')}</ActionButton>
            <span role="status">{t('This is shown only once.')}</span>
          </>
        )}
      </div>
      {added && <Credentials {...added} />}
      <div class="invitation-sheets">
        {notes.map((note) => (
          <p key={note} class="quiet">
            {withLanguages(nodePhrase(note))}
          </p>
        ))}
        {invited.map((person) => (
          <Sheet key={person.link ?? person.user} {...person} />
        ))}
      </div>
    </div>
  );
}
