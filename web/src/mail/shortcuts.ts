/* Keyboard shortcuts. */
import { useLayoutEffect } from 'preact/hooks';

import { t } from '../i18n.ts';
import { lazy } from '../lazy.ts';
import { observable } from '../observable.ts';
import { undo } from './actions.ts';
import { commands } from './commands.ts';
import { printConversation } from './conversation.tsx';
import { otherAccountIds, placeOf } from './folders/tree.ts';
import { chooseFolder } from './folders.tsx';
import { isDrawerOpen, startSearch, stopSearch } from './frame.ts';
import { ownAccountId } from './jmap.ts';
import { closeConversation, navigate, openConversation, route, showsMail } from './location.ts';
import { compose } from './open_composer.ts';
import { isPrintKey } from './print.ts';
import { search } from './search/state.ts';
import { cursor, focusList, selectAll, selected, selectNone, selectTo, setCursor, targetThreads, toggle } from './selection.ts';
import { indexOfThread, threadAt } from './store.ts';

export type Shortcut = [key: string, description: string, action: () => unknown];

const PAGE_STEP = 8; // rows per PageDown

/* Single-character shortcuts can be disabled, because speech input may trigger them by accident. */
export const DISABLED_KEY = 'posthorn-letters-off';

/* Those of the calendar or the contacts, whichever is open. */
export const appShortcuts = observable<Shortcut[]>([]);

function openAtCursor(): void {
  const id = threadAt(cursor.get());

  if (id) openConversation(id);
}

/* Moves the cursor.  If a conversation is open, opens the one at the new position. */
function step(rows: number): void {
  const { thread } = route.get();
  const index = thread ? indexOfThread(thread) : -1;

  setCursor((index < 0 ? cursor.get() : index) + rows);
  if (thread) openAtCursor();
}

/* Closes the drawer, or else the conversation, or else clears the selection, or else ends the search. */
function leave(): void {
  if (isDrawerOpen.get()) isDrawerOpen.set(false);
  else if (route.get().thread) closeConversation();
  else if (selected.get().size) selectNone();
  else if (search.get().words) stopSearch();
  focusList();
}

/* Clicks the last button of the open conversation that has this data-key. */
function press(name: string): void {
  [...document.querySelectorAll<HTMLElement>(`.conversation [data-key="${name}"]`)].at(-1)?.click();
}

function command(name: keyof typeof commands): () => unknown {
  return () => {
    const ids = targetThreads();

    return ids.length && commands[name](ids)?.run();
  };
}

async function goToFolder(): Promise<void> {
  const folder = await chooseFolder(t('Go to a folder'), { accountIds: [ownAccountId(), ...otherAccountIds()] });

  if (!folder) return;
  stopSearch();
  navigate(placeOf(folder));
}

function listShortcuts(): Shortcut[] {
  return [
    ['ArrowDown', t('Next conversation'), () => step(1)],
    ['ArrowUp', t('Previous conversation'), () => step(-1)],
    ['PageDown', t('Page down'), () => step(PAGE_STEP)],
    ['PageUp', t('Page up'), () => step(-PAGE_STEP)],
    ['Home', t('First conversation'), () => step(-Infinity)],
    ['End', t('Last conversation'), () => step(Infinity)],
    ['Shift+ArrowDown', t('Select downwards'), () => selectTo(cursor.get() + 1)],
    ['Shift+ArrowUp', t('Select upwards'), () => selectTo(cursor.get() - 1)],
    [' ', t('Select or deselect'), () => toggle(cursor.get())],
    ['Ctrl+a', t('Select all'), selectAll],
    ['Enter', t('Open'), openAtCursor],
  ];
}

/* These work wherever conversations are shown. */
function conversationShortcuts(): Shortcut[] {
  return [
    ['r', t('Reply'), () => press('reply')],
    ['a', t('Reply all'), () => press('all')],
    ['f', t('Forward'), () => press('forward')],
    ['e', t('Archive'), command('archive')],
    ['#', t('Delete'), command('delete')],
    ['Delete', t('Delete'), command('delete')],
    ['!', t('Mark as junk or not junk'), command('junk')],
    ['v', t('Move to a folder'), command('move')],
    ['l', t('Add or remove a label'), command('label')],
    ['b', t('Snooze'), command('snooze')],
    ['s', t('Add or remove the star'), command('star')],
    ['u', t('Mark as read or unread'), command('read')],
    ['p', t('Print'), printConversation],
    ['j', t('Next conversation'), () => step(1)],
    ['k', t('Previous conversation'), () => step(-1)],
    ['o', t('Open'), openAtCursor],
    ['x', t('Select or deselect'), () => toggle(cursor.get())],
    ['/', t('Search'), startSearch],
  ];
}

/* The calendar and the contacts have these too. */
function basicShortcuts(): Shortcut[] {
  return [
    ['?', t('Keyboard shortcuts'), showShortcuts],
    ['Escape', t('Back'), leave],
  ];
}

function globalShortcuts(): Shortcut[] {
  return [
    ['c', t('Compose'), () => compose()],
    ['g', t('Go to a folder'), goToFolder],
    ['z', t('Undo'), undo],
    ...basicShortcuts(),
  ];
}

function characterShortcuts(): Shortcut[] {
  if (route.get().app) return [...appShortcuts.get(), ...basicShortcuts()];
  return [...globalShortcuts(), ...(showsMail() ? conversationShortcuts() : [])];
}

function findShortcut(event: KeyboardEvent, target: Element): Shortcut | undefined {
  const control = event.ctrlKey || event.metaKey ? 'Ctrl+' : '';
  const name = `${control}${event.shiftKey && event.key.length > 1 ? 'Shift+' : ''}${event.key}`;
  const characters = characterShortcuts();
  const enabled = localStorage.getItem(DISABLED_KEY) ? characters.filter(([key]) => key.length > 1) : characters;

  return [...(target.closest('#list') ? listShortcuts() : []), ...enabled].find(([key]) => key === name);
}

function onKeyDown(event: KeyboardEvent): void {
  const target = event.target instanceof Element ? event.target : document.body;

  if (event.defaultPrevented || event.altKey || event.isComposing) return;
  if (isPrintKey(event) && route.get().thread && !target.closest('dialog')) {
    event.preventDefault();
    printConversation();
    return;
  }
  if (target.closest('dialog, .composer, [contenteditable="true"], textarea, select, input:not([type="checkbox"])')) {
    if (event.key === 'Escape' && target.id === 'search') {
      stopSearch();
      focusList();
    }
    return;
  }
  const [, , action] = findShortcut(event, target) ?? [];
  if (!action) return;
  event.preventDefault();
  action();
}

export function useShortcuts(): void {
  useLayoutEffect(() => {
    addEventListener('keydown', onKeyDown);
    return () => removeEventListener('keydown', onKeyDown);
  }, []);
}

const loadHelp = lazy(() => import('./shortcuts_help.tsx'), { prefetch: true });

export async function showShortcuts(): Promise<void> {
  const tables: [title: string, shortcuts: Shortcut[]][] = route.get().app
    ? [[t('On this page'), characterShortcuts()]]
    : [
        [t('Conversations'), conversationShortcuts()],
        [t('In the list (Esc returns to it)'), listShortcuts()],
        [t('Everywhere'), globalShortcuts()],
      ];

  await (await loadHelp()).showHelp(tables);
}
