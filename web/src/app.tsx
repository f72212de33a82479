/* The admin console: the header, the menu and the page router. */
import { useEffect, useState } from 'preact/hooks';
import { ActionButton } from './forms.tsx';
import { logout } from './node.ts';
import { pageUrl } from './page.tsx';
import { Aliases } from './pages/aliases.tsx';
import { Backups } from './pages/backups.tsx';
import { Bans } from './pages/bans.tsx';
import { CertificatePage } from './pages/certificate.tsx';
import { Cluster } from './pages/cluster.tsx';
import { Domains } from './pages/domains.tsx';
import { Overview } from './pages/overview.tsx';
import { Queue } from './pages/queue.tsx';
import { Users } from './pages/users.tsx';
import { mountApp } from './shell.tsx';

/* Menu entries: [route, label, component].  The component receives the rest of the route. */
const CLUSTER = [
  ['overview', 'Overview', Overview],
  ['users', 'Users', Users],
  ['aliases', 'Aliases', Aliases],
  ['domains', 'Domains', Domains],
  ['queue', 'Queue', Queue],
  ['nodes', 'Nodes', Cluster],
  ['backups', 'Backups', Backups],
  ['certificate', 'Certificate', CertificatePage],
  ['blocked', 'Blocked addresses', Bans],
];

/* Routes of earlier releases, which bookmarks may have. */
const RENAMED = new Map([
  ['people', 'users'],
  ['addresses', 'aliases'],
  ['waiting', 'queue'],
  ['machines', 'nodes'],
]);

/* Routes of earlier releases whose pages are now among the settings of webmail. */
const MOVED = new Map([
  ['clients', 'clients'],
  ['programs', 'clients'],
  ['incoming', 'filters'],
  ['signatures', 'signatures'],
  ['deleted', 'deleted'],
  ['password', 'password'],
]);

const SETTINGS_URL = '/mail/#settings/';

/* "#users/ada%40example.org" → ["users", "ada@example.org"] */
function readPlace() {
  try {
    const [route, ...rest] = location.hash.slice(1).split('/').map(decodeURIComponent);
    return [RENAMED.get(route) ?? route, ...rest];
  } catch {
    return [''];
  }
}

function usePlace() {
  const [place, setPlace] = useState(readPlace);

  useEffect(() => {
    const look = () => setPlace(readPlace());
    addEventListener('hashchange', look);
    return () => removeEventListener('hashchange', look);
  }, []);
  return place;
}

function Menu({ label, pages, here }) {
  return (
    <>
      <h2>{label}</h2>
      <ul>
        {pages.map(([place, name]) => (
          <li>
            <a href={pageUrl(place)} aria-current={place === here ? 'page' : undefined}>
              {name}
            </a>
          </li>
        ))}
      </ul>
    </>
  );
}

function Inside({ person }) {
  const [here, ...rest] = usePlace();
  const [isOpen, setOpen] = useState(false); // the menu, on a phone
  const [place, , Shown] = CLUSTER.find(([name]) => name === here) ?? CLUSTER[0];
  const settingsPage = MOVED.get(here) ?? (person.admin ? undefined : person.by_link ? 'password' : 'general');

  useEffect(() => {
    if (settingsPage) location.replace(SETTINGS_URL + settingsPage);
  }, [settingsPage]);
  if (settingsPage) return null;
  return (
    <>
      <header>
        <strong>Posthorn</strong>
        <a href="/mail/">Mail</a>
        <span class="quiet">{person.user}</span>
        <button type="button" class="menu" aria-expanded={isOpen} aria-controls="menu" onClick={() => setOpen(!isOpen)}>
          Menu
        </button>
        <ActionButton work={logout}>Log out</ActionButton>
      </header>
      <nav id="menu" aria-label="Pages" class={isOpen ? 'open' : ''} onClick={() => setOpen(false)}>
        <Menu label="Administration" pages={CLUSTER} here={place} />
      </nav>
      <main class="page">
        {person.by_link && (
          <p class="card">
            You logged in with a one-time link. <a href={`${SETTINGS_URL}password`}>Choose a password</a> for future logins.
          </p>
        )}
        <Shown key={[place, ...rest].join('/')} person={person} rest={rest} />
      </main>
    </>
  );
}

mountApp(Inside);
