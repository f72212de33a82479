/* The conversation toolbar, and the commands that it shares with the keyboard shortcuts. */
import { ActionButton } from '../forms.tsx';
import { archive, flag, junk, markRead, move, moveToInbox, remove } from './actions.ts';
import { chooseFolder } from './folders.tsx';
import { closeConversation, route } from './location.ts';
import { selectAll, selectNone, targetThreads } from './selection.ts';
import { emailsOf, list, mailboxOf } from './store.ts';

export function focusList() {
  document.getElementById('list')?.focus({ preventScroll: true });
}

/* Runs work(ids) on the selection, the open conversation, or the row at the cursor. */
async function on(work) {
  const ids = targetThreads(route.get().thread);

  if (ids.length) await work(ids);
}

/* As on(), for actions that remove conversations from the list: also closes the open one. */
async function takeOut(work) {
  await on(async (ids) => {
    const left = work(ids);
    if (ids.includes(route.get().thread)) closeConversation();
    selectNone();
    focusList();
    await left;
  });
}

export const commands = {
  archive: () => takeOut(archive),
  remove: () => takeOut(remove),
  junk: () => takeOut(junk),
  putBack: () => takeOut(moveToInbox),
  async move() {
    const folder = await chooseFolder('Move to');
    if (folder) await takeOut((ids) => move(ids, folder));
  },
  flag: () => on(flag),
  async read() {
    const ids = targetThreads(route.get().thread);
    const unread = ids.flatMap(emailsOf).some(({ keywords }) => !keywords.$seen);
    await on((which) => markRead(which, unread));
    if (!unread && route.get().thread) closeConversation(); // otherwise it would be marked as read again
  },
};

export function Toolbar({ isOpen }) {
  const isIn = (role) => list.mailbox !== undefined && list.mailbox === mailboxOf(role)?.id;

  return (
    <div class="actions tools" role="group" aria-label="Actions">
      {isOpen && (
        <button
          type="button"
          class="return"
          onClick={() => {
            closeConversation();
            focusList();
          }}
        >
          ← Back
        </button>
      )}
      {isIn('trash') && <ActionButton work={commands.putBack}>Move to Inbox</ActionButton>}
      {!isIn('archive') && !isIn('trash') && <ActionButton work={commands.archive}>Archive</ActionButton>}
      <ActionButton work={commands.remove}>Delete</ActionButton>
      <ActionButton work={commands.junk}>{isIn('junk') ? 'Not junk' : 'Junk'}</ActionButton>
      <ActionButton work={commands.move}>Move…</ActionButton>
      <ActionButton work={commands.read}>{isOpen ? 'Mark as unread' : 'Read or unread'}</ActionButton>
      {isOpen ? (
        <button type="button" onClick={() => print()}>
          Print
        </button>
      ) : (
        <ActionButton work={selectAll}>Select all</ActionButton>
      )}
    </div>
  );
}
