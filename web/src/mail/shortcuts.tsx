/* Keyboard shortcuts, and the help dialog that `?` opens. */
import { useEffect, useRef, useState } from 'preact/hooks';

import { observable } from '../observable.ts';
import { undo } from './actions.ts';
import { goToFolder } from './folders.tsx';
import { closeConversation, openConversation, route, search } from './location.ts';
import { compose } from './open_composer.ts';
import { endSearch } from './search.tsx';
import { cursor, selectAll, selected, selectNone, selectTo, setCursor, toggle } from './selection.ts';
import { indexOfThread, list, threadAt } from './store.ts';
import { commands, focusList } from './toolbar.tsx';

const PAGE = 8; // rows per PageDown

/* Single-character shortcuts can be disabled, because speech input may trigger them by accident. */
const OFF = 'posthorn-letters-off';
const help = observable(false);

/* Moves the cursor.  If a conversation is open, opens the one at the new position. */
function step(by) {
  const { thread } = route.get();
  const at = thread ? indexOfThread(thread) : -1;

  setCursor((at < 0 ? cursor.get() : at) + by);
  if (thread && threadAt(cursor.get())) openConversation(threadAt(cursor.get()));
}

function open() {
  const id = threadAt(cursor.get());

  if (id) openConversation(id);
}

/* Closes the conversation, or else clears the selection, or else ends the search. */
function leave() {
  if (route.get().thread) {
    closeConversation();
  } else if (selected.get().size) {
    selectNone();
  } else if (search.get().words) {
    endSearch();
  }
  focusList();
}

function press(name) {
  const buttons = document.querySelectorAll(`.message.open [data-key="${name}"]`);

  buttons[buttons.length - 1]?.click();
}

/* Shortcuts of the list: [key, description, action]. */
const LIST = [
  ['ArrowDown', 'next conversation', () => step(1)],
  ['ArrowUp', 'previous conversation', () => step(-1)],
  ['PageDown', 'page down', () => step(PAGE)],
  ['PageUp', 'page up', () => step(-PAGE)],
  ['Home', 'newest conversation', () => step(-Infinity)],
  ['End', 'oldest conversation', () => step(Infinity)],
  ['Shift+ArrowDown', 'select down', () => selectTo(Math.min(cursor.get() + 1, (list.total || 1) - 1))],
  ['Shift+ArrowUp', 'select up', () => selectTo(Math.max(cursor.get() - 1, 0))],
  [' ', 'select or deselect', () => toggle(cursor.get())],
  ['Ctrl+a', 'select all', selectAll],
  ['Enter', 'open', open],
  ['Delete', 'delete', commands.remove],
];

/* Global shortcuts. */
const ANYWHERE = [
  ['j', 'next conversation', () => step(1)],
  ['k', 'previous conversation', () => step(-1)],
  ['o', 'open', open],
  ['x', 'select or deselect', () => toggle(cursor.get())],
  ['e', 'archive', commands.archive],
  ['#', 'delete', commands.remove],
  ['!', 'mark as junk or not junk', commands.junk],
  ['v', 'move to a folder', commands.move],
  ['s', 'flag or unflag', commands.flag],
  ['u', 'mark as read or unread', commands.read],
  ['z', 'undo', undo],
  ['c', 'write', () => compose()],
  ['r', 'reply', () => press('reply')],
  ['a', 'reply to all', () => press('all')],
  ['f', 'forward', () => press('forward')],
  ['p', 'print', () => route.get().thread && print()],
  ['g', 'go to a folder', goToFolder],
  ['/', 'search', () => document.getElementById('search').focus()],
  ['?', 'this list', () => help.set(true)],
];

const LEAVE = ['Escape', 'back', leave];

const NAMES = {
  ArrowDown: '↓',
  ArrowUp: '↑',
  ' ': 'Space',
  'Shift+ArrowDown': 'Shift ↓',
  'Shift+ArrowUp': 'Shift ↑',
  'Ctrl+a': 'Ctrl A',
};

function find(event) {
  const inList = event.target.closest?.('#list');
  const control = event.ctrlKey || event.metaKey;
  const name = `${control ? 'Ctrl+' : ''}${event.shiftKey && event.key.length > 1 ? 'Shift+' : ''}${event.key}`;
  const letters = localStorage.getItem(OFF) ? [] : ANYWHERE;

  return [LEAVE, ...(inList ? LIST : []), ...letters].find(([key]) => key === name);
}

function onKey(event) {
  if (event.defaultPrevented || event.altKey || event.isComposing) return;
  if (event.target.closest?.('dialog, .composer, textarea, select, input:not([type="checkbox"])')) {
    if (event.key === 'Escape' && event.target.id === 'search') {
      endSearch();
      focusList();
    }
    return;
  }
  const found = find(event);
  if (!found) return;
  event.preventDefault();
  found[2]();
}

export function useShortcuts() {
  useEffect(() => {
    addEventListener('keydown', onKey);
    return () => removeEventListener('keydown', onKey);
  }, []);
}

function Keys({ title, of }) {
  return (
    <section>
      <h3>{title}</h3>
      <dl>
        {of.map(([key, what]) => (
          <>
            <dt>
              <kbd>{NAMES[key] ?? key}</kbd>
            </dt>
            <dd>{what}</dd>
          </>
        ))}
      </dl>
    </section>
  );
}

export function showShortcuts() {
  help.set(true);
}

export function ShortcutsHelp() {
  const isOpen = help.use();
  const dialog = useRef();
  const [off, setOff] = useState(Boolean(localStorage.getItem(OFF)));

  useEffect(() => {
    if (isOpen) dialog.current.showModal();
  }, [isOpen]);
  if (!isOpen) return null;
  return (
    <dialog ref={dialog} class="keys" aria-labelledby="keys" onClose={() => help.set(false)}>
      <form method="dialog">
        <h2 id="keys">Keyboard shortcuts</h2>
        <div class="beside">
          <Keys title="Everywhere" of={[...ANYWHERE, LEAVE]} />
          <Keys title="In the list" of={LIST} />
        </div>
        <label>
          <input
            type="checkbox"
            checked={off}
            onChange={(event) => {
              setOff(event.currentTarget.checked);
              if (event.currentTarget.checked) localStorage.setItem(OFF, 'yes');
              else localStorage.removeItem(OFF);
            }}
          />{' '}
          Disable single-character shortcuts
        </label>
        <div class="actions">
          <button autofocus>Close</button>
        </div>
      </form>
    </dialog>
  );
}
