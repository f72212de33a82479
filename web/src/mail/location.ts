/* The webmail route.  It is in the URL so that the browser's Back button works, above all on a phone.
 *
 *     #VIEW                 a list            #VIEW/THREAD         a conversation in that list
 *     #settings/PAGE        the settings      #calendar/PAGE, #contacts/PAGE
 *
 * VIEW is a mailbox id, "starred", "snoozed", or "label:" and a keyword; the inbox if it is empty.  In an account that is not
 * the user's own, the route begins with the account's id and "~". */
import { useLayoutEffect } from 'preact/hooks';

import { observable } from '../observable.ts';
import type { Id } from './types.ts';

export type AppName = 'calendar' | 'contacts';

export interface Place {
  app?: AppName; // `view` is then its page
  accountId?: Id; // undefined: the user's own
  view: string;
}

export interface Route extends Place {
  thread: Id; // '': none is open
  settings?: string; // the open page of the settings; '' for the first
  page?: string; // of the app
}

function parse(hash: string): Route {
  if (hash.startsWith('#link=')) return { view: '', thread: '' }; // a login link (shell.tsx)
  const [first = '', second = ''] = hash.slice(1).split('/').map(decodeURIComponent);
  const [, accountId, view = ''] = first.match(/^(?:([\w-]+)~)?(.*)$/s) ?? [];

  if (first === 'calendar' || first === 'contacts') return { view: '', thread: '', app: first, page: second };
  return view === 'settings' ? { accountId, view: '', thread: '', settings: second } : { accountId, view, thread: second };
}

function read(): Route {
  try {
    return parse(location.hash);
  } catch {
    return parse('');
  }
}

export const route = observable(read());

/* What covers the page, topmost last.  Each returns false if it lets Back through. */
const overlays: (() => boolean)[] = [];

/* Returns the time of the first visit to the current history entry, by which Back differs from other navigations. */
function entryTime(): number {
  if (typeof history.state !== 'number') history.replaceState(Date.now(), '');
  return history.state;
}

let shownEntry = entryTime();

addEventListener('hashchange', () => {
  const entry = entryTime();

  if (entry < shownEntry && overlays.at(-1)?.()) {
    history.forward();
    return;
  }
  shownEntry = entry;
  route.set(read());
});

/* Makes Back call `close` and stay on the route, if `close` returns true.  The function of the first render is used. */
export function useCloseOnBack(close: () => boolean): void {
  useLayoutEffect(() => {
    overlays.push(close);
    return () => {
      overlays.splice(overlays.indexOf(close), 1);
    };
  }, []);
}

/* False on the pages of the settings, the calendar and the contacts. */
export function showsMail(): boolean {
  return route.get().settings === undefined && !route.get().app;
}

export function appUrl(app: AppName, page = ''): string {
  return `#${app}${page && `/${encodeURIComponent(page)}`}`;
}

export function urlOf({ app, accountId, view }: Place, thread?: Id): string {
  if (app) return appUrl(app, view);
  return `#${accountId ? `${accountId}~` : ''}${encodeURIComponent(view)}${thread ? `/${thread}` : ''}`;
}

export function navigate(place: Place, thread?: Id): void {
  location.hash = urlOf(place, thread);
  route.set(read()); // `hashchange` comes later than the next key may
}

export function openApp(app: AppName, page: string): void {
  navigate({ app, view: page });
}

/* Opens another conversation in place of the open one, which Back should not return to.  undefined: none. */
export function replaceConversation(thread: Id | undefined): void {
  location.replace(urlOf(route.get(), thread));
  route.set(read());
}

export function openConversation(thread: Id): void {
  navigate(route.get(), thread);
}

export function closeConversation(): void {
  if (route.get().thread) navigate(route.get());
}
