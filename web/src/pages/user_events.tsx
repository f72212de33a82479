/* A person's name, absence and departure, each changed in one dialog. */
import type { JSX } from 'preact';

import { type Absence, AbsenceState } from '../absence.tsx';
import { showForm } from '../dialog.tsx';
import { ActionButton, Checkbox, Field, type FormValues } from '../forms.tsx';
import { t } from '../i18n.ts';
import { boundOf, dayOf } from '../mail/settings/vacation_days.ts';
import { run, useCommand } from '../node.ts';
import { showToast } from '../notices.tsx';
import { Section } from '../page.tsx';
import type { User } from './types.ts';

/* { reply: 'Away', forward: '' } → ['--reply=Away'] */
function optionsOf(values: FormValues): string[] {
  return Object.entries(values).flatMap(([name, value]) => (value?.trim() ? [`--${name}=${value}`] : []));
}

function NewMail({ absence }: { absence?: Absence }): JSX.Element {
  return (
    <>
      <Field label={t('Send a copy of new mail to')} name="forward" type="email" initial={absence?.forward} />
      <Field label={t('Automatic reply')} name="reply" lines={3} dir="auto" initial={absence?.reply} />
    </>
  );
}

function askName({ name, full_name }: User): Promise<unknown> {
  return showForm(
    t('Change the name'),
    t('Save'),
    (values) => run(['user', 'set', name, '--name', values.name ?? '']),
    <Field label={t('Full name')} name="name" initial={full_name} autocomplete="off" />,
  );
}

function askAbsence({ name }: User, absence?: Absence): Promise<unknown> {
  const send = ({ from = '', until = '', ...rest }: FormValues): Promise<unknown> =>
    run(['absence', 'set', name, ...optionsOf({ ...rest, from: boundOf('from', from), until: boundOf('until', until) })]);

  return showForm(
    t('{name} is away', { name }),
    t('Save'),
    send,
    <>
      <p>{t('The mailbox keeps all mail, and its filters stay as they are. The user sees this setting, and can end it.')}</p>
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

function askDeparture({ name, sealed }: User, absence?: Absence): Promise<unknown> {
  const send = ({ laptops, ...rest }: FormValues): Promise<unknown> =>
    run(['user', 'leave', name, ...optionsOf(rest), ...(laptops ? ['--yes'] : [])]);

  return showForm(
    t('{name} is leaving', { name }),
    t('End access'),
    send,
    <>
      <p>{t('Logins, sessions, app passwords, filters and group memberships end now. No mail on the servers is deleted.')}</p>
      {sealed ? (
        <p>{t('This mailbox is sealed, so only its owner can export it.')}</p>
      ) : (
        <Field label={t('Colleague who may open the old mail')} name="old-mail" type="email" />
      )}
      <NewMail absence={absence} />
      <Checkbox
        label={t('Remove laptops that run Posthorn for this user')}
        name="laptops"
        hint={t('Changes that they have not synchronized are lost.')}
      />
    </>,
  );
}

export function UserEvents({
  user,
  isSelf,
  reload,
}: {
  user: User;
  isSelf: boolean;
  reload: () => Promise<void>;
}): JSX.Element {
  const [[absence] = [], , reloadAbsence] = useCommand<Absence[]>('absence', 'show', user.name);

  // A cancelled departure may have done some of its steps.
  async function after(change: Promise<unknown>): Promise<void> {
    if (await change) showToast(t('Saved.'));
    await Promise.all([reload(), reloadAbsence()]);
  }
  return (
    <Section title={t('Person')}>
      <p>
        <bdi>{user.full_name ?? t('No name is set.')}</bdi>
      </p>
      {user.suspended && (
        <p>
          <span class="mark bad">{t('suspended')}</span>
        </p>
      )}
      {absence && <AbsenceState absence={absence} />}
      <div class="actions">
        <ActionButton work={() => after(askName(user))}>{t('Change the name…')}</ActionButton>
        <ActionButton work={() => after(askAbsence(user, absence))}>{t('Is away…')}</ActionButton>
        {absence && <ActionButton work={() => after(run(['absence', 'end', user.name]))}>{t('End the absence')}</ActionButton>}
        {!isSelf && <ActionButton work={() => after(askDeparture(user, absence))}>{t('Is leaving…')}</ActionButton>}
      </div>
    </Section>
  );
}
