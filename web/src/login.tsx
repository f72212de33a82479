/* The login page. */
import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';

import { ActionButton, Checkbox, Field, Form, type FormValues, valuesOf } from './forms.tsx';
import { t } from './i18n.ts';
import { hasLeft, login, post, RequestError, ssoLabel } from './node.ts';
import { ErrorMessage } from './notices.tsx';
import { Page } from './page.tsx';
import { hasProviderSession, leaveForProvider, type PendingLogin, pendingLogin, ssoError, ssoUrl } from './sso.ts';
import { hasPasskeys, type PasskeyResponse, type RequestOptions, signWithPasskey } from './webauthn.ts';

/* What a refused login says is missing (docs/reference/jmap.md). */
interface Missing {
  code?: boolean;
  passkey?: RequestOptions;
  password?: boolean;
  user?: string;
}

/* A passkey that was right, but needs the password too. */
interface HalfLogin {
  response: PasskeyResponse;
  reason: string;
}

function missingOf(error: unknown): Missing {
  return error instanceof RequestError ? error.answer : {};
}

function CodeField(): JSX.Element {
  return (
    <Field
      label={t('Code')}
      name="code"
      inputmode="numeric"
      autocomplete="one-time-code"
      required
      hint={t('The six-digit code from your authenticator app.')}
    />
  );
}

function SingleSignOn({ start }: { start: () => void }): JSX.Element {
  const provider = ssoLabel.use();
  const error = ssoError.use();
  const hasSession = hasProviderSession.use();

  return (
    <>
      {error && <ErrorMessage>{error}</ErrorMessage>}
      {provider !== undefined && (
        <button type="button" class="sso" onClick={start}>
          {provider ? t('Continue with {provider}', { provider }) : t('Use single sign-on')}
        </button>
      )}
      {provider !== undefined && hasSession && (
        <p>
          <a href={ssoUrl('logout')}>{t('Log out at the identity provider too')}</a>
        </p>
      )}
    </>
  );
}

/* The step after a single sign-on, for users with two-factor authentication. */
function SecondFactor({ credentials, hasCode, hasPasskey }: PendingLogin): JSX.Element {
  async function withPasskey(): Promise<void> {
    try {
      await login(credentials);
    } catch (error) {
      const { passkey } = missingOf(error);

      if (!passkey) throw error;
      await login({ ...credentials, ...(await signWithPasskey(passkey)) });
    }
  }

  return (
    <main class="login page">
      <img class="logo" src="icon.svg" alt="" />
      <Page title={t('Confirm that it is you')} lead={t('Your mail at {host}', { host: location.hostname })}>
        {hasCode && (
          <Form send={({ code }) => login({ ...credentials, code })} button={t('Log in')} label={t('Log in')}>
            <CodeField />
          </Form>
        )}
        {hasPasskey && (
          <ActionButton work={withPasskey} kind="passkey">
            {t('Use a passkey')}
          </ActionButton>
        )}
        <button type="button" class="sso" onClick={() => pendingLogin.set(undefined)}>
          {t('Cancel')}
        </button>
      </Page>
    </main>
  );
}

/* This is also where a move ends, for an administrator who has followed it on the old server. */
function Departure(): JSX.Element | null {
  if (!hasLeft.use()) return null;
  return (
    <p class="card" role="status">
      {t('This server has left the cluster. If the site was being moved, the move is complete. Log in at another server.')}
    </p>
  );
}

export function Login(): JSX.Element {
  const pending = pendingLogin.use();

  return pending ? <SecondFactor {...pending} /> : <FirstFactor />;
}

function FirstFactor(): JSX.Element {
  const [factors, setFactors] = useState<Missing>({});
  const [partial, setPartial] = useState<HalfLogin>();
  const page = useRef<HTMLElement>(null);
  const input = (name: string): HTMLInputElement | null | undefined => page.current?.querySelector(`[name=${name}]`);

  useEffect(() => {
    if (factors.code) input('code')?.focus();
  }, [factors.code]);

  async function withPassword(typed: FormValues, prefersPasskey = false): Promise<void> {
    const credentials = { ...typed, remember: Boolean(typed.remember) };

    try {
      await login({ ...credentials, ...partial?.response });
    } catch (error) {
      const missing = missingOf(error);

      if (!missing.code && !missing.passkey) throw error;
      setPartial(undefined);
      setFactors(missing);
      if (missing.passkey && (prefersPasskey || !missing.code))
        await login({ ...credentials, ...(await signWithPasskey(missing.passkey)) });
      else if (factors.code) throw error; // a missing code is an error only once the form has asked for it
    }
  }

  async function withPasskeyAlone(remember: boolean): Promise<void> {
    const response = await signWithPasskey(await post<RequestOptions>('passkey/challenge', {}));

    try {
      await login({ ...response, remember });
    } catch (error) {
      const { password, user = '' } = missingOf(error);
      const address = input('user');

      if (!password || !address) throw error;
      address.value = user;
      input('password')?.focus();
      setPartial({ response, reason: (error as RequestError).message });
    }
  }

  function withPasskey(): Promise<void> {
    const form = page.current?.querySelector('form');
    const { code: _, ...typed } = form ? valuesOf(form) : ({} as FormValues);

    return factors.passkey && typed.password ? withPassword(typed, true) : withPasskeyAlone(Boolean(typed.remember));
  }

  return (
    <main class="login page" ref={page}>
      <img class="logo" src="icon.svg" alt="" />
      <Page title={t('Log in')} lead={t('Your mail at {host}', { host: location.hostname })}>
        <Departure />
        <SingleSignOn start={() => leaveForProvider({ remember: input('remember')?.checked })} />
        {partial && (
          <p class="card" role="alert">
            {partial.reason}
          </p>
        )}
        <Form send={(typed) => withPassword(typed)} button={t('Log in')} keep label={t('Log in')}>
          <Field label={t('Email address')} name="user" type="email" autocomplete="username" required />
          <Field label={t('Password')} name="password" type="password" autocomplete="current-password" required />
          {factors.code && <CodeField />}
          <Checkbox label={t('Stay logged in')} name="remember" hint={t('For 30 days. Not on a shared computer.')} />
        </Form>
        {hasPasskeys() && !partial && (
          <ActionButton work={withPasskey} kind="passkey">
            {t('Use a passkey')}
          </ActionButton>
        )}
        <p class="quiet">{t('Forgot your password? Your administrator can send you a login link.')}</p>
      </Page>
    </main>
  );
}
