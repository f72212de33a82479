/* The user's password, passkeys and two-factor authentication. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { changeCredentials, withPassword } from '../../confirm_password.ts';
import { showDialog } from '../../dialog.tsx';
import { ActionButton, Copyable, Field, Form } from '../../forms.tsx';
import { t } from '../../i18n.ts';
import { type Me, read, useCommand } from '../../node.ts';
import { showToast } from '../../notices.tsx';
import { Page, Section } from '../../page.tsx';
import type { Passkey } from '../../pages/passkeys.tsx';
import { PasswordForm } from '../../password_form.tsx';
import { QrCode } from '../../qr_code.tsx';
import { Passkeys } from './passkeys.tsx';

interface TotpKey {
  address: string; // otpauth://…
  secret: string;
}

function Enrolment({ totp, confirm }: { totp: TotpKey; confirm: (values: { code: string }) => Promise<void> }): JSX.Element {
  return (
    <div class="card enrolment">
      <p>{t('Scan this code with an authenticator app, such as Aegis, Google Authenticator or your password manager.')}</p>
      <QrCode text={totp.address} label={t('QR code for your authenticator app')} />
      <p>{t('Or enter this key manually:')}</p>
      <Copyable text={totp.secret} label={t('the key')} secret />
      <Form send={confirm} button={t('Turn on')} kind="bare" label={t('Two-factor authentication')}>
        <Field label={t('Code from the app')} name="code" inputmode="numeric" autocomplete="one-time-code" required />
      </Form>
    </div>
  );
}

function SecondFactor({ person: { user, second_factor: isOn }, hasPasskey }: { person: Me; hasPasskey: boolean }): JSX.Element {
  const [totp, setTotp] = useState<TotpKey & { password?: string }>(); // both steps need the password

  function enrol(): Promise<void> {
    return withPassword(async (password) =>
      setTotp({ ...(await read<TotpKey>(['second-factor', 'on', user], password)), password }),
    );
  }

  async function confirm({ code }: { code: string }): Promise<void> {
    await changeCredentials(['second-factor', 'on', user, code.replace(/\s/g, '')], undefined, totp?.password);
    setTotp(undefined);
    showToast(t('Two-factor authentication is on.'));
  }

  async function requirePasskey(): Promise<void> {
    await changeCredentials(['passkey', 'require', user]);
    showToast(t('Two-factor authentication is on.'));
  }

  async function turnOff(): Promise<void> {
    const agreed = await showDialog({
      title: t('Turn off two-factor authentication?'),
      yes: t('Turn off'),
      text: t('Your password alone will be enough to log in, including from mail clients.'),
    });

    if (!agreed) return;
    await changeCredentials(['second-factor', 'off', user]);
    showToast(t('Two-factor authentication is off.'));
  }

  return (
    <Section
      title={t('Two-factor authentication')}
      lead={t(
        'With it, your password alone is not enough: you also need a code from your phone, or a passkey. Mail clients then need app passwords: create one for each client first.',
      )}
    >
      {isOn && (
        <div class="actions">
          <span class="mark good state">{t('On')}</span>
          <ActionButton work={turnOff}>{t('Turn off…')}</ActionButton>
        </div>
      )}
      {!isOn && !totp && (
        <div class="actions">
          <ActionButton work={enrol}>{t('Turn on')}</ActionButton>
          {hasPasskey && <ActionButton work={requirePasskey}>{t('Require a passkey, without codes')}</ActionButton>}
        </div>
      )}
      {!isOn && totp && <Enrolment totp={totp} confirm={confirm} />}
    </Section>
  );
}

export function Password({ person }: { person: Me }): JSX.Element {
  const passkeys = useCommand<Passkey[]>('passkey', 'list', person.user);

  return (
    <Page
      title={t('Password and two-factor')}
      lead={t('Your password is used to log in here, and by mail clients that have no app password.')}
    >
      {person.by_link && !person.sealed && (
        <p class="card">{t('You logged in with a one-time link. Choose a password now: the link will not work again.')}</p>
      )}
      <PasswordForm user={person.user} />
      <Passkeys user={person.user} query={passkeys} />
      <SecondFactor person={person} hasPasskey={Boolean(passkeys[0]?.length)} />
    </Page>
  );
}
