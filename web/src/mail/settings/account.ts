/* The account whose settings are open: the user's own, or a shared mailbox of theirs. */
import { me } from '../../node.ts';
import { observable } from '../../observable.ts';
import { accountName } from '../folders/tree.ts';
import { ownAccountId } from '../jmap.ts';
import { route, urlOf } from '../location.ts';
import type { Id } from '../types.ts';

/* Counts the changes of vacation replies in this tab. */
export const vacationChanges = observable(0);

export const settingsAccountId = (): Id => route.get().accountId ?? ownAccountId();

export function settingsUser(): string {
  const { accountId } = route.get();

  return accountId ? accountName(accountId) : (me.get()?.user ?? '');
}

export function settingsUrl(page: string, accountId?: Id): string {
  return urlOf({ accountId, view: 'settings' }, page);
}

/* Adds the address of a shared mailbox to the title of a page. */
export function settingsTitle(title: string): string {
  return route.get().accountId ? `${title} – ${settingsUser()}` : title;
}
