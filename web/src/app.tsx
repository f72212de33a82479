/* The admin console: its router. */
import type { JSX } from 'preact';
import { useEffect, useLayoutEffect, useState } from 'preact/hooks';

import { areas, otherPages } from './areas.tsx';
import { ConsoleFrame } from './console_frame.tsx';
import { rich, t } from './i18n.ts';
import type { Me } from './node.ts';
import { loadNodeTexts } from './node_texts.ts';
import { pageUrl } from './page.tsx';
import { isGuided } from './pages/setup.tsx';
import { mountApp } from './shell.tsx';
import { TabLinks } from './tabs.tsx';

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
function readPath(): string[] {
  try {
    const [route = '', ...rest] = location.hash.slice(1).split('/').map(decodeURIComponent);
    return [RENAMED.get(route) ?? route, ...rest];
  } catch {
    return [];
  }
}

function usePath(): string[] {
  const [path, setPath] = useState(readPath);

  // An ordinary effect runs after the paint, and would miss a change before that.
  useLayoutEffect(() => {
    const update = (): void => setPath(readPath());
    addEventListener('hashchange', update);
    return () => removeEventListener('hashchange', update);
  }, []);
  return path;
}

/* Leads back to the guided setup, or to its first step. */
function SetupReminder({ person }: { person: Me }): JSX.Element | null {
  const isAway = isGuided.use();

  if (person.by_link)
    return (
      <p class="setup-return">
        {rich('You logged in with a one-time link. {choose} for future logins.', {
          choose: <a href={pageUrl('setup')}>{t('Choose a password')}</a>,
        })}
      </p>
    );
  return isAway ? (
    <p class="setup-return">
      <a href={pageUrl('setup')}>{t('Continue the setup')}</a>
    </p>
  ) : null;
}

function Console({ person }: { person: Me }): JSX.Element | null {
  const [start] = useState(person.by_link ? 'setup' : 'overview');
  const [asked, ...rest] = usePath();
  const first = asked || start;
  const all = areas();
  const page = [...all.flatMap(({ pages }) => pages), ...otherPages()].find(({ route }) => route === first) ?? all[0].pages[0];
  const { route, help, component: Shown } = page;
  const area = all.find(({ pages }) => pages.includes(page));
  const tabs = area?.pages.map((tab) => ({ href: pageUrl(tab.route), label: tab.label, isCurrent: tab === page })) ?? [];
  const isPerson = route === 'users' && rest[0]; // whose page has tabs of its own
  const userPage = person.by_link ? 'password' : 'general';
  const settingsPage = MOVED.get(first) ?? (person.admin ? undefined : userPage);

  useEffect(() => {
    if (settingsPage) location.replace(SETTINGS_URL + settingsPage);
  }, [settingsPage]);
  useEffect(() => {
    if (route === 'setup' || route === 'overview') isGuided.set(false);
  }, [route]);
  if (settingsPage) return null;
  return (
    <ConsoleFrame areas={all} current={area} help={help} user={person.user}>
      {route !== 'setup' && <SetupReminder person={person} />}
      {area && tabs.length > 1 && !isPerson && <TabLinks label={area.label} links={tabs} />}
      <Shown key={[route, ...rest].join('/')} person={person} rest={rest} />
    </ConsoleFrame>
  );
}

loadNodeTexts().then(() => mountApp(Console));
