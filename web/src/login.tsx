/* The login page. */
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';

import { Checkbox, Field, Form, type FormValues } from './forms.tsx';
import { t } from './i18n.ts';
import { login, RequestError } from './node.ts';
import { Page } from './page.tsx';

export function Login(): JSX.Element {
  const [needsCode, setNeedsCode] = useState(false);

  useEffect(() => {
    if (needsCode) document.querySelector<HTMLElement>('[name=code]')?.focus();
  }, [needsCode]);

  async function send(typed: FormValues): Promise<void> {
    try {
      await login({ ...typed, remember: Boolean(typed.remember) });
    } catch (error) {
      // A missing code is an error only once the form has asked for it.
      if (needsCode || !(error instanceof RequestError && error.answer.code)) throw error;
      setNeedsCode(true);
    }
  }
  return (
    <main class="login page">
      <img class="logo" src="icon.svg" alt="" />
      <Page title={t('Log in')} lead={t('Your mail at {host}', { host: location.hostname })}>
        <Form send={send} button={t('Log in')} keep label={t('Log in')}>
          <Field label={t('Email address')} name="user" type="email" autocomplete="username" required />
          <Field label={t('Password')} name="password" type="password" autocomplete="current-password" required />
          {needsCode && (
            <Field
              label={t('Code')}
              name="code"
              inputmode="numeric"
              autocomplete="one-time-code"
              required
              hint={t('The six-digit code from your authenticator app.')}
            />
          )}
          <Checkbox label={t('Stay logged in')} name="remember" hint={t('For 30 days. Not on a shared computer.')} />
        </Form>
        <p class="quiet">{t('Forgot your password? Your administrator can send you a login link.')}</p>
      </Page>
    </main>
  );
}
