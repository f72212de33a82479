/* A person's absence, departure and return, each changed in one dialog. */
import type { JSX } from 'preact';

import type { Absence } from '../absence.tsx';
import { showForm } from '../dialog.tsx';
import { Checkbox, Field, type FormValues } from '../forms.tsx';
import { t } from '../i18n.ts';
import { boundOf, dayOf } from '../mail/settings/vacation_days.ts';
import { read, run } from '../node.ts';
import { UserField } from './commands.tsx';
import { showMemberNotes } from './members.tsx';
import type { ClusterStatus, User } from './types.ts';

/* { reply: 'Away', forward: '' } → ['--reply=Away'] */
function optionsOf(values: FormValues): string[] {
  return Object.entries(values).flatMap(([name, value]) => (value?.trim() ? [`--${name}=${value}`] : []));
}

function NewMail({ absence }: { absence?: Absence }): JSX.Element {
  return (
    <>
      <UserField
        required={false}
        label={t('Send a copy of new mail to')}
        name="forward"
        type="email"
        initial={absence?.forward}
      />
      <Field label={t('Automatic reply')} name="reply" lines={3} dir="auto" initial={absence?.reply} />
    </>
  );
}

export function askAbsence({ name, left }: User, absence?: Absence): Promise<unknown> {
  const send = ({ from = '', until = '', ...rest }: FormValues): Promise<unknown> =>
    run([
      'absence',
      'set',
      name,
      ...optionsOf({
        ...rest,
        from: boundOf('from', from, absence?.from ?? ''),
        until: boundOf('until', until, absence?.until ?? ''),
      }),
    ]);

  return showForm(
    left ? t('Reply and forward') : t('{name} is away', { name }),
    t('Save'),
    send,
    <>
      {!left && (
        <p>{t('The mailbox keeps all mail, and its filters stay as they are. The user sees this setting, and can end it.')}</p>
      )}
      <NewMail absence={absence} />
      <Field
        label={t('First day')}
        name="from"
        type="date"
        initial={dayOf('from', absence?.from ?? '')}
        hint={t('Default: today.')}
      />
      <Field
        label={t('Last day')}
        name="until"
        type="date"
        initial={dayOf('until', absence?.until ?? '')}
        hint={t('Default: until you turn it off.')}
      />
    </>,
  );
}

/* A departure replaces the absence, whose sick note must not become a permanent reply.  A repeated one offers what it has set. */
export async function askDeparture({ name, sealed, suspended }: User, absence?: Absence): Promise<unknown> {
  const [{ nodes }, absences] = await Promise.all([
    read<ClusterStatus>(['cluster', 'status']),
    read<(Absence & { user: string })[]>(['absence', 'show']),
  ]);
  const awaiting = absences.filter(({ forward, until }) => forward === name && !(Date.parse(until ?? '') < Date.now()));

  async function send({ laptops, ...rest }: FormValues): Promise<unknown> {
    const result = await run(['user', 'leave', name, ...optionsOf(rest), ...(laptops ? ['--yes'] : [])]);

    if (absence && !rest.forward?.trim() && !rest.reply?.trim()) await run(['absence', 'end', name]);
    return showMemberNotes(result);
  }
  return showForm(
    t('{name} is leaving', { name }),
    t('End access'),
    send,
    <>
      <p>
        {t(
          'Logins, app passwords, filters, devices, memberships of groups and shared mailboxes, and access to shared folders end now. No mail on the servers is deleted.',
        )}
      </p>
      {sealed ? (
        <p>{t('This mailbox is sealed, so only its owner can export it.')}</p>
      ) : (
        <UserField
          label={t('Colleague who may open the old mail')}
          name="old-mail"
          required={false}
          hint={t('This colleague can also delete it, and send from the address.')}
        />
      )}
      {awaiting.map(({ user }) => (
        <p key={user} class="card">
          {t('The absence of {user} forwards to this person. Choose another stand-in there.', { user })}
        </p>
      ))}
      <NewMail absence={suspended ? absence : absence && { ...absence, reply: '' }} />
      {nodes.some(({ users }) => users?.includes(name)) && (
        <>
          <p>
            {t(
              'Laptops get no more mail. When they next connect, they hand in their changes. Mail written there from now on is held.',
            )}
          </p>
          <Checkbox
            label={t('Remove laptops even if they are lost or offline')}
            name="laptops"
            hint={t('Changes that they have not synchronized are lost.')}
          />
        </>
      )}
    </>,
  );
}

/* Undoes what can be undone of a departure. */
export async function askReturn({ name }: User, absence?: Absence): Promise<unknown> {
  const delegates = (await read<{ delegate: string }[]>(['delegate', 'list', name])).map(({ delegate }) => delegate);

  async function send(ticked: FormValues): Promise<unknown> {
    if (ticked.absence) await run(['absence', 'end', name]);
    for (const delegate of delegates.filter((each) => ticked[each])) await run(['delegate', 'remove', '--', name, delegate]);
    return run(['user', 'resume', name]);
  }
  return showForm(
    t('{name} is back', { name }),
    t('Allow logins'),
    send,
    <>
      <p>{t('The user can log in again. Their groups and shared mailboxes are not restored: add them again.')}</p>
      {absence && <Checkbox label={t('End the automatic reply and the forward')} name="absence" initial />}
      {delegates.map((delegate) => (
        <Checkbox
          key={delegate}
          label={t('End the access of {name} to this mailbox', { name: delegate })}
          name={delegate}
          initial
        />
      ))}
    </>,
  );
}
