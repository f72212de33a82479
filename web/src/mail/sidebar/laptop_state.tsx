/* At the foot of the sidebar, on a laptop: the link to the servers, what waits for it, and the downloads of kept folders. */
import { CloudAlert, CloudCheck, CloudOff, RefreshCw } from 'lucide-static';
import type { JSX } from 'preact';
import { useEffect } from 'preact/hooks';

import { date, folderName, relativeTime } from '../../format.ts';
import { plural, t } from '../../i18n.ts';
import { Icon } from '../../icon.tsx';
import { outboxOf, placeOf } from '../folders/tree.ts';
import { leaveList } from '../frame.ts';
import { ownAccountId, session } from '../jmap.ts';
import { isComplete, type KeptFolder, keptFolders, type LaptopStatus, laptopStatus, watchLaptop } from '../laptop.ts';
import { urlOf } from '../location.ts';
import { mailboxes } from '../store.ts';

function headlineOf(state: LaptopStatus['state']): [icon: string, text: string] {
  if (state === 'synchronized') return [CloudCheck, t('Connected and up to date')];
  if (state === 'synchronizing') return [RefreshCw, t('Connected, synchronizing…')];
  return state === 'offline' ? [CloudOff, t('Working offline')] : [CloudAlert, t('Not synchronizing')];
}

function Obstacle({ status: { state, download } }: { status: LaptopStatus }): JSX.Element {
  return (
    <>
      {download && (
        <p class="obstacle">
          {t('This laptop needs an upgrade.')}{' '}
          <a href={download} target="_blank" rel="noreferrer">
            {t('Get it from the server')}
          </a>
        </p>
      )}
      {state === 'server-outdated' && <p class="obstacle">{t('The server needs an upgrade. Tell your administrator.')}</p>}
      {state === 'refused' && <p class="obstacle">{t('The server no longer accepts this laptop. Ask your administrator.')}</p>}
    </>
  );
}

function LastSync({ time }: { time: string | null }): JSX.Element {
  if (!time) return <p>{t('Not synchronized yet')}</p>;
  return <p title={date(time)}>{t('Last sync: {when}', { when: relativeTime(time) })}</p>;
}

function WaitingMail(): JSX.Element | null {
  const isLoaded = [mailboxes.use(), session.use()].every(Boolean);
  const outbox = isLoaded ? outboxOf(ownAccountId()) : undefined;

  if (!outbox?.totalEmails) return null;
  return (
    <p>
      <a href={urlOf(placeOf(outbox))} onClick={leaveList}>
        {plural('{n} message waits to be sent', '{n} messages wait to be sent', outbox.totalEmails)}
      </a>
    </p>
  );
}

function Download({ folder: { mailbox, complete, messages } }: { folder: KeptFolder }): JSX.Element {
  const text = t('{folder}: {complete} of {messages} downloaded', { folder: folderName(mailbox), complete, messages });

  return (
    <>
      <progress aria-label={text} value={complete} max={messages} />
      <p>{text}</p>
    </>
  );
}

export function LaptopState({ user }: { user: string }): JSX.Element | null {
  const status = laptopStatus.use();
  const downloads = keptFolders.use().filter((folder) => !isComplete(folder));

  useEffect(() => watchLaptop(user), [user]);
  if (!status) return null;
  const [icon, headline] = headlineOf(status.state);
  return (
    <section class="laptop-state" aria-label={t('Synchronization')}>
      <p class="headline" title={status.synchronized ? date(status.synchronized) : undefined}>
        <Icon of={icon} />
        {headline}
      </p>
      <Obstacle status={status} />
      {status.state !== 'synchronized' && <LastSync time={status.synchronized} />}
      <WaitingMail />
      {status.unsent_changes && <p>{t('Some changes are only on this laptop')}</p>}
      {downloads.map((folder) => (
        <Download key={folder.mailbox} folder={folder} />
      ))}
    </section>
  );
}
