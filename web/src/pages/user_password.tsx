/* The section in which an administrator resets a user's password. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { DialogButton, showDialog } from '../dialog.tsx';
import { ActionButton, Field, type FormValues } from '../forms.tsx';
import { t } from '../i18n.ts';
import { run } from '../node.ts';
import { showToast } from '../notices.tsx';
import { Section } from '../page.tsx';
import { tidySecret } from '../sealing.ts';
import { Credentials, createLoginLink, type NewCredentials, runWithPassword } from './credentials.tsx';

function confirmNewKey(user: string): Promise<unknown> {
  return showDialog({
    title: t('Start again without the old mail?'),
    text: t(
      '{user} gets a new key and a new recovery key. Existing mail moves to the folder “Locked”, and stays unreadable until the old password or recovery key is found.',
      { user },
    ),
    yes: t('Start again'),
  });
}

interface PasswordProps {
  user: string;
  isSealed: boolean; // or some mail still is
  onChanged: () => Promise<void>;
}

export function Password({ user, isSealed, onChanged }: PasswordProps): JSX.Element {
  const [credentials, setCredentials] = useState<NewCredentials>();

  async function change({ password, secret }: FormValues): Promise<void> {
    const isNewKey = isSealed && !secret;

    if (isNewKey && !(await confirmNewKey(user))) return;
    const argv = ['passwd', user, ...(isNewKey ? ['--new-key'] : [])];

    setCredentials({ user, ...(await runWithPassword(argv, password, secret && tidySecret(secret))) });
    showToast(t('Password changed.'));
    await onChanged();
  }
  async function logOut(): Promise<void> {
    await run(['logout', user]);
    setCredentials((shown) => (shown?.link ? undefined : shown)); // the link is revoked
    showToast(t('Logged out.'));
  }
  return (
    <Section
      title={t('Password')}
      lead={
        isSealed &&
        t('This mailbox is sealed. With a login link and the recovery key, the user can choose a password and keep all mail.')
      }
    >
      {credentials && <Credentials {...credentials} />}
      <div class="actions">
        <DialogButton title={t('Set a new password')} button={t('Change password')} send={change}>
          <p>{t('The old password stops working, in browsers and in mail clients.')}</p>
          <Field
            label={t('New password')}
            name="password"
            type="password"
            autocomplete="new-password"
            hint={t('Leave it empty to generate a password. App passwords stay valid.')}
          />
          {isSealed && (
            <Field
              label={t('Recovery key or earlier password')}
              name="secret"
              type="password"
              autocomplete="off"
              hint={t('Without it, the new password cannot read existing mail.')}
            />
          )}
        </DialogButton>
        <ActionButton work={async () => setCredentials({ user, link: await createLoginLink(user) })}>
          {t('Create a login link')}
        </ActionButton>
        <ActionButton work={logOut}>{t('Log out of all browsers')}</ActionButton>
      </div>
    </Section>
  );
}
