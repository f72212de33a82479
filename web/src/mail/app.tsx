/* Webmail: the sidebar, the conversation list and the reading pane. */
import { FolderX, MailOpen } from 'lucide-static';
import type { JSX } from 'preact';
import { useCallback, useEffect, useLayoutEffect } from 'preact/hooks';

import { enableFailover } from '../failover.ts';
import { rich, t } from '../i18n.ts';
import { lazy } from '../lazy.ts';
import { type Me, type Query, useQuery } from '../node.ts';
import { Await, Loading } from '../page.tsx';
import { mountApp } from '../shell.tsx';
import { type App, loadApps } from './apps.tsx';
import { BottomBar } from './bottom_bar.tsx';
import { Composers } from './compose.tsx';
import { Conversation } from './conversation.tsx';
import { isDrawerOpen } from './frame.ts';
import { session } from './jmap.ts';
import { useLabels } from './labels/labels.ts';
import { DrawerButton, ListHeader } from './list/header.tsx';
import { List } from './list.tsx';
import { accountErrors, loadAccount, startMail } from './live.ts';
import { route } from './location.ts';
import { startDevice } from './offline/start.ts';
import { Failure, Placeholder } from './placeholder.tsx';
import { useShortcuts } from './shortcuts.ts';
import { MailSidebar, Sidebar } from './sidebar/sidebar.tsx';
import { mailboxes } from './store.ts';
import { type View, viewOf } from './view.ts';

const HELP_KEY = '?';

const loadSettings = lazy(() => import('./settings/settings.tsx'), { prefetch: true });

function AppBar(): JSX.Element {
  return (
    <div class="title-bar phone-only">
      <DrawerButton />
      <strong>{t('Posthorn')}</strong>
    </div>
  );
}

function SettingsPane({ page }: { page: string }): JSX.Element {
  return (
    <div class="pane whole">
      <AppBar />
      <div class="pane-scroller">
        <Await of={useQuery(loadSettings)}>{({ Settings }) => <Settings page={page} />}</Await>
      </div>
    </div>
  );
}

function Panes({ view, thread }: { view: View; thread: string }): JSX.Element {
  const unread = view.folder?.unreadThreads;

  useEffect(() => {
    document.title = `${unread ? `(${unread}) ` : ''}${view.title} – Posthorn`;
  }, [view.title, unread]);
  return (
    <>
      <section class="pane list-pane" aria-label={t('Conversations')}>
        <ListHeader view={view} />
        <List view={view} />
      </section>
      <section key={`${view.accountId}/${thread}`} class="pane conversation" aria-label={t('Conversation')}>
        {thread ? (
          <Conversation thread={thread} />
        ) : (
          <Placeholder icon={MailOpen} hint={rich('Press {key} for keyboard shortcuts.', { key: <kbd>{HELP_KEY}</kbd> })}>
            {t('Select a conversation to read it.')}
          </Placeholder>
        )}
      </section>
    </>
  );
}

/* Stands in for the panes while the route has no view. */
function NoView(): JSX.Element {
  const { accountId } = route.get();
  const errors = accountErrors.use();
  const error = errors[accountId ?? ''] ?? errors[''];
  const isLoaded = mailboxes.get() && (!accountId || accountId in errors || !session.get()?.accounts[accountId]);

  return (
    <div class="pane whole">
      <AppBar />
      {error && <Failure cause={error} retry={() => loadAccount(errors[''] ? undefined : accountId)} />}
      {!error &&
        (isLoaded ? (
          <Placeholder icon={FolderX}>{t('This folder no longer exists, or is no longer shared with you.')}</Placeholder>
        ) : (
          <Loading />
        ))}
    </div>
  );
}

function Content(): JSX.Element {
  route.use();
  mailboxes.use();
  useLabels();
  const { settings, thread } = route.get();
  const view = mailboxes.get() && session.get() && viewOf(route.get());

  if (settings !== undefined) return <SettingsPane page={settings} />;
  return view ? <Panes view={view} thread={thread} /> : <NoView />;
}

/* undefined: the route is one of mail. */
function useApp(): Query<App> | undefined {
  const { app } = route.use();
  const [apps, ...rest] = useQuery(useCallback(async () => app && loadApps(), [Boolean(app)]));

  return app && [apps?.[app], ...rest];
}

function AppPage({ app }: { app: Query<App> }): JSX.Element {
  const [loaded, error, retry] = app;

  if (loaded) return <loaded.Page />;
  return (
    <div class="pane whole">
      <AppBar />
      {error ? <Failure cause={error} retry={retry} /> : <Loading />}
    </div>
  );
}

function Mail({ person }: { person: Me }): JSX.Element {
  const isDrawerShown = isDrawerOpen.use();
  const { thread } = route.use();
  const app = useApp();
  const Navigation = app ? app[0]?.Sidebar : MailSidebar;

  useLayoutEffect(startMail, []);
  useShortcuts();
  useLayoutEffect(() => {
    if (!isDrawerShown) return undefined;
    const opener = document.activeElement;

    document.querySelector<HTMLElement>('.sidebar .phone-only')?.focus();
    return () => {
      if (opener instanceof HTMLElement && document.activeElement?.matches('body, .sidebar *'))
        queueMicrotask(() => opener.focus());
    };
  }, [isDrawerShown]);
  return (
    <div class={`mail${thread ? ' reading' : ''}${isDrawerShown ? ' drawer-open' : ''}`}>
      <Sidebar person={person}>{Navigation && <Navigation />}</Sidebar>
      <div class="drawer-backdrop" aria-hidden="true" onClick={() => isDrawerOpen.set(false)} />
      <main inert={isDrawerShown}>{app ? <AppPage app={app} /> : <Content />}</main>
      {!app && <BottomBar />}
      <Composers />
    </div>
  );
}

enableFailover();
startDevice();
mountApp(({ person }) => <Mail key={person.user} person={person} />);
