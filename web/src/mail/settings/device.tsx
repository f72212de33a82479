/* The settings that apply to this browser only: notifications, offline mail, and installation as an app. */
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';

import { eraseSavedMail, isAllowed, type Permission, saveLogin, setAllowed } from '../../device_storage.ts';
import { date } from '../../format.ts';
import { ActionButton, Checkbox, useWork } from '../../forms.tsx';
import { plural, t } from '../../i18n.ts';
import { type Me, me, messageOf, RequestError } from '../../node.ts';
import { ErrorMessage } from '../../notices.tsx';
import { Section } from '../../page.tsx';
import { loadSession, session } from '../jmap.ts';
import { savingError } from '../offline/saved_mail.ts';
import { installOffer, startSavingMail, subscriptionError } from '../offline/start.ts';
import { serverKeyOf, subscribe, unsubscribe } from '../offline/subscription.ts';
import { savedCount, syncSavedMail } from '../offline/sync.ts';
import { startWorker } from '../offline/worker.ts';

interface SwitchProps {
  permission: Permission;
  person: Me;
  label: string;
  hint: string;
  status: string; // shown while it is on
  laterError: unknown; // of background work
  turnOn: () => Promise<void>;
  turnOff: () => unknown;
}

/* A checkbox that records a permission once its work has succeeded. */
function Switch({ permission, person, label, hint, status, laterError, turnOn, turnOff }: SwitchProps): JSX.Element {
  const [isOn, setOn] = useState(isAllowed(permission, person));
  const [isBusy, error, change] = useWork(async (wanted: boolean) => {
    setOn(wanted);
    try {
      await (wanted ? turnOn() : turnOff());
      setAllowed(permission, wanted ? person : undefined);
    } finally {
      setOn(isAllowed(permission, person));
    }
  });
  const shownError = error ?? (isOn && laterError ? messageOf(laterError) : undefined);

  return (
    <div class="card">
      <Checkbox
        label={label}
        hint={hint}
        checked={isOn}
        aria-busy={isBusy}
        onClick={(event: Event) => isBusy && event.preventDefault()} // `disabled` would drop the focus
        onChange={(event) => change(event.currentTarget.checked)}
      />
      <p class="quiet" role="status">
        {isBusy ? t('Working…') : isOn ? status : t('This is turned off.')}
      </p>
      {shownError && <ErrorMessage>{shownError}</ErrorMessage>}
    </div>
  );
}

const blockedText = (): string => t('Notifications are blocked for this site. Allow them in the settings of your browser.');

async function turnOnNotifications(): Promise<void> {
  if ((await Notification.requestPermission()) !== 'granted') throw new RequestError(blockedText());
  await subscribe();
  subscriptionError.set(undefined);
}

function Notifications({ person }: { person: Me }): JSX.Element {
  const loaded = session.use();
  const error = subscriptionError.use();

  if (!('PushManager' in window && 'Notification' in window)) {
    return <p class="quiet">{t('This browser cannot show notifications. On an iPhone or iPad, install the app first.')}</p>;
  }
  if (loaded && !serverKeyOf(loaded)) return <p class="quiet">{t('This server cannot send notifications.')}</p>;
  return (
    <Switch
      permission="notifications"
      person={person}
      label={t('Notify me of new mail')}
      hint={t('Shows sender and subject, also while this page is closed. Junk is not announced.')}
      status={
        person.expires ? t('Notifications are on while you are logged in, until {date}.', { date: date(person.expires) }) : ''
      }
      laterError={Notification.permission === 'granted' ? error : blockedText()}
      turnOn={turnOnNotifications}
      turnOff={unsubscribe}
    />
  );
}

function OfflineMail({ person }: { person: Me }): JSX.Element {
  const count = savedCount.use();
  const error = savingError.use();

  useEffect(() => {
    syncSavedMail(); // for a current count
  }, []);

  async function turnOn(): Promise<void> {
    await startWorker();
    saveLogin(person, await loadSession());
    savedCount.set(undefined);
    startSavingMail();
  }
  return (
    <Switch
      permission="offline-mail"
      person={person}
      label={t('Keep mail on this device')}
      hint={t(
        'The mail that you read and the newest of your inbox open without a network. They are erased when you log out. Do not use this on a shared computer.',
      )}
      status={
        count === undefined
          ? t('Saving mail…')
          : plural('{n} message is available offline.', '{n} messages are available offline.', count)
      }
      laterError={error}
      turnOn={turnOn}
      turnOff={eraseSavedMail}
    />
  );
}

function Install(): JSX.Element {
  const offer = installOffer.use();

  async function install(): Promise<void> {
    await offer?.prompt();
    installOffer.set(undefined); // an offer can be used once
  }
  if (matchMedia('(display-mode: standalone)').matches) return <p class="quiet">{t('The app is installed.')}</p>;
  if (offer) return <ActionButton work={install}>{t('Install app')}</ActionButton>;
  return <p class="quiet">{t('In the menu of your browser, choose “Install” or “Add to Home Screen”.')}</p>;
}

export function DeviceSettings(): JSX.Element | null {
  const person = me.use();

  if (!person) return null;
  return (
    <>
      <Section title={t('Notifications')}>
        <Notifications person={person} />
      </Section>
      <Section title={t('Offline mail')}>
        <OfflineMail person={person} />
      </Section>
      <Section title={t('App')} lead={t('Installed as an app, your mail has its own window and icon.')}>
        <Install />
      </Section>
    </>
  );
}
