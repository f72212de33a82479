/* Webmail: the folder list, the conversation list and the reading pane. */
import { useEffect, useState } from 'preact/hooks';
import { ActionButton } from '../forms.tsx';
import { plural } from '../i18n.ts';
import { logout } from '../node.ts';
import { ErrorMessage } from '../notices.tsx';
import { mountApp } from '../shell.tsx';
import { nameOf } from './actions.ts';
import { Composers } from './compose.tsx';
import { Conversation } from './conversation.tsx';
import { FolderChoice, Folders } from './folders.tsx';
import { loadSanitizer } from './html.ts';
import { List } from './list.tsx';
import { route, search } from './location.ts';
import { compose } from './open_composer.ts';
import { filterOf } from './search.ts';
import { Search } from './search.tsx';
import { selected, selectNone, setCursor } from './selection.ts';
import { ShortcutsHelp, showShortcuts, useShortcuts } from './shortcuts.tsx';
import { list, loadMailboxes, mailboxes, openList, resetStore, version, watchMail } from './store.ts';
import { Toolbar } from './toolbar.tsx';

/* Opens the list for the folder or the current search.  Returns the search text. */
function useList(folder) {
  const { words, everywhere } = search.use();
  const id = folder?.id;

  useEffect(() => {
    if (!id) return;
    const looked = filterOf(words);
    const here = { inMailbox: id };
    selectNone();
    openList(
      !looked
        ? { filter: here, mailbox: id }
        : everywhere
          ? { filter: looked }
          : { filter: { operator: 'AND', conditions: [here, looked] }, mailbox: id },
    );
    setCursor(0);
  }, [id, words, words && everywhere]);
  return words;
}

function ListHead({ folder, words }) {
  version.use();
  const n = selected.use().size;
  const name = nameOf(folder);

  return (
    <div class="head">
      <h1 tabindex="-1">{words ? `Found in ${list.mailbox ? name : 'all folders'}` : name}</h1>
      <p class="quiet" role="status">
        {n
          ? `${n} selected`
          : list.total === undefined
            ? 'Loading…'
            : plural('{n} conversation', '{n} conversations', list.total)}
      </p>
      {n > 0 && <Toolbar />}
    </div>
  );
}

function Mail({ folder }) {
  const { thread } = route.use();
  const words = useList(folder);
  const fresh = folder.unreadThreads;

  useEffect(() => {
    document.title = `${fresh ? `(${fresh}) ` : ''}${nameOf(folder)} – Posthorn`;
  }, [folder, fresh]);
  return (
    <main class={thread ? 'reading' : ''}>
      <section class="pane" aria-label="Conversations">
        <ListHead folder={folder} words={words} />
        <List label={nameOf(folder)} none={words ? 'No results.' : 'This folder is empty.'} />
      </section>
      <section class="pane conversation" aria-label="Conversation">
        {thread ? (
          <Conversation key={thread} thread={thread} />
        ) : (
          <p class="quiet">Select a conversation to read it. Press ? for keyboard shortcuts.</p>
        )}
      </section>
    </main>
  );
}

/* Starts background work once the first list has loaded. */
function Later() {
  const [isTime, setTime] = useState(false);

  version.use();
  if (!isTime && list.total !== undefined) setTime(true);
  useEffect(() => {
    if (!isTime) return undefined;
    loadSanitizer().catch(() => {}); // retried for the first message that needs it
    return watchMail(() => route.get().thread);
  }, [isTime]);
  return null;
}

function Inside({ person }) {
  const boxes = mailboxes.use();
  const { view: mailbox } = route.use();
  const [isOpen, setOpen] = useState(false); // the folders, on a phone
  const [why, setWhy] = useState();
  const folder = boxes?.find(({ id }) => id === mailbox) ?? boxes?.find(({ role }) => role === 'inbox');

  useShortcuts();
  useEffect(() => {
    loadMailboxes().catch((trouble) => setWhy(trouble.message));
    return () => {
      // the next user must never see this user's mail
      resetStore();
      selectNone();
      search.set({ words: '', everywhere: false });
    };
  }, [person.user]);
  return (
    <div class="mail">
      <header class={isOpen ? 'top open' : 'top'}>
        <button type="button" class="menu" aria-expanded={isOpen} aria-controls="folders" onClick={() => setOpen(!isOpen)}>
          Folders
        </button>
        <strong>Posthorn</strong>
        <Search />
        <button type="button" class="main" onClick={() => compose()}>
          Write
        </button>
        <div class="more">
          <button type="button" class="plain" onClick={showShortcuts}>
            Shortcuts
          </button>
          <a href="/admin/">Settings</a>
          <ActionButton work={logout} kind="plain" about={person.user}>
            Log out
          </ActionButton>
        </div>
      </header>
      <nav
        id="folders"
        aria-label="Folders"
        class={isOpen ? 'open' : ''}
        onClick={(event) => event.target.closest('a') && setOpen(false)}
      >
        <Folders here={folder?.id} />
      </nav>
      {why && <ErrorMessage>{why}</ErrorMessage>}
      {folder ? (
        <Mail folder={folder} />
      ) : (
        <main>
          <p class="quiet" role="status">
            Loading…
          </p>
        </main>
      )}
      <Later key={person.user} />
      <Composers />
      <FolderChoice />
      <ShortcutsHelp />
    </div>
  );
}

mountApp(Inside);
