/* What the user allows this device to keep: mail for offline reading, and a push subscription.  Both apps erase the mail when
 * the session ends.  The permissions outlast a session that expires, but not a logout. */
import type { Session } from './mail/types.ts';
import type { Me } from './node.ts';

export type Permission = 'offline-mail' | 'notifications';

/* What a page needs to start without a network. */
interface SavedLogin {
  me: Me;
  session: Session;
}

export const MAIL_DATABASE = 'posthorn-mail';

const LOGIN_KEY = 'posthorn-saved-login';
const keyOf = (permission: Permission): string => `posthorn-allows-${permission}`;

export function isAllowed(permission: Permission, person: Me | null | undefined): boolean {
  return localStorage.getItem(keyOf(permission)) === person?.user;
}

/* Records the permission as given by `person`, or as withdrawn. */
export function setAllowed(permission: Permission, person: Me | undefined): void {
  if (person) localStorage.setItem(keyOf(permission), person.user);
  else localStorage.removeItem(keyOf(permission));
}

/* Mail is saved only while this is true. */
export function hasSavedLogin(): boolean {
  return localStorage.getItem(LOGIN_KEY) !== null;
}

export function eraseSavedMail(): void {
  if (!hasSavedLogin()) return;
  localStorage.removeItem(LOGIN_KEY);
  indexedDB.deleteDatabase(MAIL_DATABASE);
}

/* Returns undefined if there is none, or if its session has expired. */
export function savedLogin(): SavedLogin | undefined {
  const saved: SavedLogin | null = JSON.parse(localStorage.getItem(LOGIN_KEY) ?? 'null');

  if (saved && Date.parse(saved.me.expires ?? '') > Date.now()) return saved;
  eraseSavedMail();
  return undefined;
}

export function saveLogin(person: Me, session: Session): void {
  localStorage.setItem(LOGIN_KEY, JSON.stringify({ me: { ...person, token: undefined }, session }));
}

/* Erases mail that was saved in another session than that of `person`. */
export function eraseOtherSessions(person: Me | null | undefined): void {
  if (person !== undefined && savedLogin()?.me.session !== person?.session) eraseSavedMail();
}

export function forgetUser(): void {
  setAllowed('offline-mail', undefined);
  setAllowed('notifications', undefined);
  eraseSavedMail();
}

/* Resolves to the result of an IndexedDB request. */
export function resultOf<T>(request: IDBRequest<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });
}
