/* The user's password and two-factor authentication. */

import { useState } from 'preact/hooks';
import { encode } from 'uqr';
import { showDialog } from '../dialog.tsx';
import { ActionButton, Copyable, Field, Form } from '../forms.tsx';
import { read, refreshMe, run } from '../node.ts';
import { showToast } from '../notices.tsx';
import { Page, Section } from '../page.tsx';

function QrCode({ text }) {
  const { data, size } = encode(text, { border: 3 });
  const dark = data.flatMap((row, y) => row.flatMap((on, x) => (on ? [`M${x} ${y}h1v1h-1z`] : [])));

  return (
    <svg class="qr" viewBox={`0 0 ${size} ${size}`} role="img" aria-label="QR code for your authenticator app">
      <rect width={size} height={size} fill="#fff" />
      <path d={dark.join('')} fill="#000" />
    </svg>
  );
}

function SecondFactor({ user, isOn }) {
  const [made, setMade] = useState();

  async function confirm({ code }) {
    await run(['second-factor', 'on', user, code]);
    await refreshMe();
    setMade();
    showToast('Two-factor authentication is on.');
  }
  async function turnOff() {
    const yes = await showDialog({
      title: 'Turn off two-factor authentication?',
      yes: 'Turn off',
      text: 'Your password alone will be enough to log in, including from mail clients.',
    });

    if (!yes) return;
    await run(['second-factor', 'off', user]);
    await refreshMe();
    showToast('Two-factor authentication is off.');
  }
  return (
    <Section
      title="Two-factor authentication"
      lead="Logging in requires a code from your phone as well as your password.
      Mail clients then need app passwords: create one for each client first."
    >
      {isOn && (
        <>
          <p>Enabled.</p>
          <ActionButton work={turnOff}>Turn off…</ActionButton>
        </>
      )}
      {!isOn && !made && (
        <ActionButton work={async () => setMade(await read(['second-factor', 'on', user]))}>Turn on</ActionButton>
      )}
      {!isOn && made && (
        <div class="card">
          <p>Scan this code with an authenticator app, such as Aegis, Google Authenticator or your password manager.</p>
          <QrCode text={made.address} />
          <p>
            Or enter this key manually: <Copyable text={made.secret} label="the key" secret />
          </p>
          <Form send={confirm} button="Turn on" kind="bare" label="Two-factor authentication">
            <Field label="Code from the app" name="code" inputmode="numeric" autocomplete="one-time-code" required />
          </Form>
        </div>
      )}
    </Section>
  );
}

export function Account({ person: { user, second_factor: isOn } }) {
  async function change({ password, again }) {
    if (password !== again) throw new Error('The passwords do not match. Type the same password twice.');
    await run(['passwd', user, '--password-stdin'], password);
    await refreshMe();
    showToast('Password changed.');
  }
  return (
    <Page title="Password" lead="Used to log in here, and by mail clients that have no app password.">
      <Form send={change} button="Change password" label="Your password">
        <input hidden readonly autocomplete="username" value={user} />
        <Field label="New password" name="password" type="password" autocomplete="new-password" required />
        <Field label="Repeat password" name="again" type="password" autocomplete="new-password" required />
      </Form>
      <SecondFactor user={user} isOn={isOn} />
      <Section title="Other browsers" lead="If you forgot to log out somewhere.">
        <ActionButton work={() => run(['logout', user]).then(() => showToast('All other browsers are logged out.'))}>
          Log out everywhere else
        </ActionButton>
      </Section>
    </Page>
  );
}
