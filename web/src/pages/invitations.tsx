/* Someone joins: the dialogs, and the sheets that new users get. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { showForm } from '../dialog.tsx';
import { ActionButton, Copyable, Field } from '../forms.tsx';
import { t } from '../i18n.ts';
import { type CommandResult, run } from '../node.ts';
import { loadNodeTexts, nodePhrase } from '../node_texts.ts';
import { QrCode } from '../qr_code.tsx';
import { linkHere } from './credentials.tsx';

interface Invited {
  user: string;
  full_name: string;
  link: string | null; // null: the user existed
}

const EXAMPLE = 'address;name;groups\nada@example.org;Ada Lovelace;all sales';

function askPerson(): Promise<CommandResult | undefined> {
  return showForm(
    t('Someone joins'),
    t('Invite'),
    ({ name = '', user = '', groups = '' }) =>
      run(['user', 'invite', '--json', '--name', name, '--groups', groups, '--', user]),
    <>
      <p>{t('You get a link with which the person chooses a password.')}</p>
      <Field label={t('Full name')} name="name" autocomplete="off" />
      <Field label={t('Email address')} name="user" type="email" required autocomplete="off" />
      <Field label={t('Groups')} name="groups" hint={t('Their addresses, separated by commas. Missing groups are created.')} />
    </>,
  );
}

function askList(): Promise<CommandResult | undefined> {
  return showForm(
    t('Several people join'),
    t('Invite'),
    ({ list }) => run(['user', 'import', '--json'], list),
    <Field
      label={t('List of people')}
      name="list"
      lines={10}
      required
      placeholder={EXAMPLE}
      hint={t(
        'An address and a name on each line, or a spreadsheet with the headings address, name and groups. Other columns are ignored.',
      )}
    />,
  );
}

function Sheet({ user, full_name, link }: Invited): JSX.Element {
  if (!link) return <p>{t('{name} exists, and was updated.', { name: user })}</p>;
  return (
    <div class="card invitation-sheet">
      <QrCode text={linkHere(link)} label={t('QR code of the link')} />
      <div>
        <h2>{full_name || user}</h2>
        <p>
          {t(
            'Your address is {address}. Within a week, open this link or scan the code, and choose a password. The link works once.',
            { address: user },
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
  const [invited, setInvited] = useState<Invited[]>([]);
  const [notes, setNotes] = useState<string[]>([]);

  async function invite(ask: typeof askList): Promise<void> {
    const result = await ask();

    if (!result) return;
    setInvited((earlier) => [...(result.out as Invited[]), ...earlier.filter(({ link }) => link)]);
    await loadNodeTexts();
    setNotes(result.errors.match(/(?<=^note: ).+/gm) ?? []);
    await onAdded();
  }
  return (
    <div class="invitations">
      <div class="actions">
        <ActionButton work={() => invite(askPerson)}>{t('Someone joins…')}</ActionButton>
        <ActionButton work={() => invite(askList)}>{t('Paste a list…')}</ActionButton>
        {invited.some(({ link }) => link) && (
          <>
            <ActionButton work={() => print()}>{t('Print the sheets')}</ActionButton>
            <span role="status">{t('This is shown only once.')}</span>
          </>
        )}
      </div>
      {notes.map((note) => (
        <p key={note} class="quiet">
          {nodePhrase(note)}
        </p>
      ))}
      {invited.map((person) => (
        <Sheet key={person.link ?? person.user} {...person} />
      ))}
    </div>
  );
}
