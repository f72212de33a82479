/* The form in which users choose their own password. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { changeCredentials } from './confirm_password.ts';
import { showModal } from './dialog.tsx';
import { Field, Form } from './forms.tsx';
import { t } from './i18n.ts';
import { me, RequestError } from './node.ts';
import { showToast } from './notices.tsx';
import { RecoveryForm, RecoveryKey } from './recovery.tsx';
import { isRecoveryKey } from './sealing.ts';

/* The domain's default seals an imported user, who has only a hash, with the first password. */
function showNewKey(user: string, secret: string): Promise<unknown> {
  return showModal({
    title: t('Your mailbox is sealed.'),
    render: (close) => (
      <>
        <p>{t('If you lose both your password and your recovery key, your mail is lost.')}</p>
        <RecoveryKey user={user} secret={secret} />
        <div class="actions">
          <button type="button" class="main" onClick={() => close()}>
            {t('I have saved it')}
          </button>
        </div>
      </>
    ),
  });
}

export function PasswordForm({ user, kind }: { user: string; kind?: string }): JSX.Element {
  const person = me.use();
  const [isChosen, setChosen] = useState(false); // after a login by link

  async function change({ password, again }: { password: string; again: string }): Promise<void> {
    if (password !== again) throw new RequestError(t('The passwords do not match. Type the same password twice.'));
    const { said } = await changeCredentials(['passwd', user, '--password-stdin'], password);

    if (isRecoveryKey(said.trim())) await showNewKey(user, said.trim());
    if (person?.by_link) setChosen(true);
    else showToast(t('Password changed. Other browsers were logged out, and mail clients need the new password.'));
  }

  if (isChosen)
    return (
      <p class="card good" role="status">
        {t('Your password is set. Use it here and in your mail clients.')} <a href="/mail/">{t('Open your mail')}</a>
      </p>
    );
  if (person?.sealed && person.by_link)
    return (
      <>
        <p class="card">
          {t('Your mailbox is sealed, and a login link does not open it. Use your recovery key to choose a password.')}
        </p>
        <RecoveryForm user={user} kind={kind} />
      </>
    );
  return (
    <Form
      send={change}
      button={person?.by_link ? t('Set password') : t('Change password')}
      label={t('Your password')}
      kind={kind}
    >
      <input hidden readonly autocomplete="username" value={user} />
      <Field label={t('New password')} name="password" type="password" autocomplete="new-password" required />
      <Field label={t('Repeat password')} name="again" type="password" autocomplete="new-password" required />
    </Form>
  );
}
