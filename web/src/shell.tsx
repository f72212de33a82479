/* The shell of both apps: login, the banner for an unreachable node, dialogs, errors and toasts. */
import { type ComponentType, type JSX, render } from 'preact';
import { useEffect, useLayoutEffect } from 'preact/hooks';

import { hasSavedLogin } from './device_storage.ts';
import { closeDialogs, Dialogs } from './dialog.tsx';
import { savedNodes } from './failover_storage.ts';
import { loadCatalogue, t } from './i18n.ts';
import { Login } from './login.tsx';
import { login, type Me, me, messageOf, offline, RequestError, unreachable, watchNode } from './node.ts';
import { clearErrors, ErrorMessage, Errors, showError, Toast } from './notices.tsx';
import { observable } from './observable.ts';
import { returnFromProvider } from './sso.ts';

type Inside = ComponentType<{ person: Me }>;

const linkError = observable('');

function Offline(): JSX.Element {
  return (
    <div class="unreachable offline" role="alert">
      <strong>{t('This device is offline.')}</strong>{' '}
      {hasSavedLogin() ? t('You can read saved mail, but not change it.') : t('The page continues when it is connected.')}
    </div>
  );
}

function Unreachable(): JSX.Element {
  const elsewhere = savedNodes();

  return (
    <div class="unreachable" role="alert">
      <strong>{t('{host} is not responding.', { host: location.hostname })}</strong> {t('Retrying automatically.')}
      {me.get()?.laptop && ` ${t('To start Posthorn on this laptop, run “posthorn setup” in a terminal.')}`}
      {elsewhere.length > 0 && ` ${t('You can log in to another node with the same password:')} `}
      {elsewhere.map((url) => (
        <a key={url} href={url}>
          {new URL(url).hostname}
        </a>
      ))}
    </div>
  );
}

/* The user must see that a link has failed: the session may be somebody else's. */
function Continue({ person: { user, by_link } }: { person: Me }): JSX.Element {
  return (
    <main class="login page">
      <h1>{t('You are still logged in')}</h1>
      {by_link && <p>{t('If {user} is your address, you need no new link. Continue, and choose a password.', { user })}</p>}
      <button type="button" class="main" onClick={() => linkError.set('')}>
        {t('Continue as {user}', { user })}
      </button>
    </main>
  );
}

function App({ inside: Inside }: { inside: Inside }): JSX.Element {
  const error = linkError.use();
  const person = me.use();
  const isUnreachable = unreachable.use();
  const isOffline = offline.use();
  const user = person?.user;

  useEffect(() => {
    if (user)
      clearErrors(); // those of the previous login
    else closeDialogs();
  }, [user]);
  useLayoutEffect(() => (person === null ? () => linkError.set('') : undefined), [person === null]); // a login ends it
  return (
    <>
      {isUnreachable && (isOffline ? <Offline /> : <Unreachable />)}
      {error && <ErrorMessage>{error}</ErrorMessage>}
      {person && (error ? <Continue person={person} /> : <Inside person={person} />)}
      {person === null && <Login />}
      <Dialogs />
      <div class="errors">{person && <Errors />}</div>
      <Toast />
    </>
  );
}

/* Logs in with a link from `posthorn login-link`.  The one-time token is removed from the URL first.  After
 * `&page=` comes the page to open. */
async function loginByLink(): Promise<void> {
  const [, link, page] = location.hash.match(/^#link=(.+?)(?:&page=(\w+))?$/) ?? [];

  if (!link) return;
  history.replaceState(null, '', location.pathname + (page ? `#${page}` : ''));
  linkError.set('');
  await login({ link }).catch((error) => linkError.set(messageOf(error)));
}

/* The last resort for actions that nobody awaits, such as those of keys, menus, and drag and drop. */
function showUnhandled(event: PromiseRejectionEvent): void {
  if (event.reason instanceof RequestError) event.preventDefault(); // expected; any other error is a bug, and is logged too
  if (event.reason?.message) showError(event.reason);
}

/* Mounts the app, which renders `inside` once a user is logged in. */
export async function mountApp(inside: Inside): Promise<void> {
  const root = document.getElementById('app');

  await loadCatalogue();
  addEventListener('hashchange', loginByLink);
  addEventListener('unhandledrejection', showUnhandled);
  await returnFromProvider();
  await loginByLink();
  watchNode();
  if (root) render(<App inside={inside} />, root);
}
