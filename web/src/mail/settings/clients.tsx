/* Mail clients: app passwords and server settings. */
import { Fragment, type JSX } from 'preact';
import { useCallback } from 'preact/hooks';

import { Copyable } from '../../forms.tsx';
import { rich, t } from '../../i18n.ts';
import { type Me, noResponseError, useQuery } from '../../node.ts';
import { Await, Page, Section } from '../../page.tsx';
import { AppPasswords } from '../../pages/app_passwords.tsx';
import { OwnLaptop } from '../../pages/join_token.tsx';

const LAPTOP_SETUP = 'posthorn setup';

interface Server {
  protocol: string;
  hostname: string;
  port: string;
  security: string;
}

function urlFor(path: string, user: string): string {
  return `${path}?emailaddress=${encodeURIComponent(user)}`;
}

/* Reads the autoconfiguration for Thunderbird.  The result is empty if no listener is public. */
async function findServers(user: string): Promise<Server[]> {
  const response = await fetch(urlFor('/mail/config-v1.1.xml', user)).catch(() => {
    throw noResponseError();
  });

  if (!response.ok) return [];
  const config = new DOMParser().parseFromString(await response.text(), 'text/xml');

  return [...config.querySelectorAll('incomingServer, outgoingServer')].map((server) => {
    const text = (name: string): string => server.querySelector(name)?.textContent ?? '';

    return {
      protocol: server.getAttribute('type')?.toUpperCase() ?? '',
      hostname: text('hostname'),
      port: text('port'),
      security: text('socketType').replace(/^SSL$/, 'SSL/TLS'),
    };
  });
}

function Servers({ user, servers }: { user: string; servers: Server[] }): JSX.Element {
  const profile = <a href={urlFor('/mail/profile.mobileconfig', user)}>{t('Set up an iPhone, iPad or Mac')}</a>;

  if (!servers.length)
    return <p class="quiet">{t('This server does not listen on any port that remote mail clients can use.')}</p>;
  return (
    <div class="card">
      <p>{t('Most mail clients detect these settings from your address. To set one up manually:')}</p>
      <dl>
        <dt>{t('User name')}</dt>
        <dd>
          <Copyable text={user} label={t('the user name')} />
        </dd>
        {servers.map(({ protocol, hostname, port, security }) => (
          <Fragment key={`${protocol} ${hostname} ${port}`}>
            <dt>{protocol === 'SMTP' ? t('Outgoing (SMTP)') : t('Incoming ({protocol})', { protocol })}</dt>
            <dd>
              <Copyable text={hostname} label={t('the server for {protocol}', { protocol })} />
              {t('Port {port}, {security}', { port, security })}
            </dd>
          </Fragment>
        ))}
      </dl>
      <p>{rich('{profile}: open this link on the device, and enter an app password when prompted.', { profile })}</p>
    </div>
  );
}

export function MailClients({ person: { user, laptop, own_laptops } }: { person: Me }): JSX.Element {
  const servers = useQuery(useCallback(() => findServers(user), [user]));

  return (
    <Page title={t('Mail clients')} lead={t('How to read and write your mail on a phone or computer.')}>
      <AppPasswords user={user} />
      <Section title={t('Server settings')}>
        {laptop ? (
          <p class="card">
            {rich('To see the settings for a mail client on this laptop, run {command} in a terminal.', {
              command: <code>{LAPTOP_SETUP}</code>,
            })}
          </p>
        ) : (
          <Await of={servers}>{(found) => <Servers user={user} servers={found} />}</Await>
        )}
      </Section>
      {own_laptops && <OwnLaptop user={user} />}
    </Page>
  );
}
