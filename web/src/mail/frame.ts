/* The state of the frame on a phone, where the sidebar is a drawer and the search field replaces the app bar. */
import { observable } from '../observable.ts';
import { closeConversation } from './location.ts';
import { endSearch } from './search/state.ts';

export const isDrawerOpen = observable(false);
export const isSearchOpen = observable(false);

const SINGLE_PANE = '(max-width: 66rem)'; // as in mail.css
const PHONE = '(max-width: 44rem)';

matchMedia(PHONE).addEventListener('change', () => isDrawerOpen.set(false)); // the page behind it is inert

export function startSearch(): void {
  if (matchMedia(SINGLE_PANE).matches) closeConversation();
  isSearchOpen.set(true);
  document.getElementById('search')?.focus(); // if it is hidden, the list's header focuses it once it shows
}

export function stopSearch(): void {
  endSearch();
  isSearchOpen.set(false);
}

/* Prepares the frame for a link to another list or page. */
export function leaveList(): void {
  stopSearch();
  isDrawerOpen.set(false);
}
