/* The folder list.  Each folder is a link and a drop target for conversations. */
import { useEffect, useRef, useState } from 'preact/hooks';
import { showDialog } from '../dialog.tsx';
import { ErrorMessage, showError, showToast } from '../notices.tsx';
import { observable } from '../observable.ts';
import { createFolder, move, nameOf, removeFolder, renameFolder } from './actions.ts';
import { navigate } from './location.ts';
import { endSearch } from './search.tsx';
import { selectNone } from './selection.ts';
import { mailboxes } from './store.ts';

const ROLES = ['inbox', 'drafts', 'sent', 'archive', 'junk', 'trash'];

function compare(a, b) {
  const [x, y] = [a, b].map(({ role }) => (ROLES.includes(role) ? ROLES.indexOf(role) : ROLES.length));

  return x - y || a.name.localeCompare(b.name, undefined, { numeric: true });
}

/* Returns the folders in tree order: [{ …mailbox, depth }]. */
export function sortedTree(all, parent = null, depth = 0) {
  return all
    .filter(({ parentId }) => (parentId ?? null) === parent)
    .sort(compare)
    .flatMap((one) => [{ ...one, depth }, ...sortedTree(all, one.id, depth + 1)]);
}

/* Runs a folder operation, and shows a toast or the error. */
async function attempt(work, said) {
  try {
    await work();
    showToast(said);
  } catch (why) {
    showError(why);
  }
}

async function add() {
  const typed = await showDialog({ title: 'New folder', yes: 'Create', field: { name: 'name', label: 'Name' } });

  if (typed) await attempt(() => createFolder(typed.name.trim()), `Folder ${typed.name.trim()} created.`);
}

async function rename(folder) {
  const typed = await showDialog({
    title: `Rename ${folder.name}`,
    yes: 'Rename',
    field: { name: 'name', label: 'New name', initial: folder.name },
  });

  if (typed) await attempt(() => renameFolder(folder, typed.name.trim()), `Folder renamed to ${typed.name.trim()}.`);
}

async function remove(folder) {
  const yes = await showDialog({
    title: `Remove the folder ${folder.name}?`,
    text: 'Its messages will be removed too.',
    yes: 'Remove',
  });

  if (yes) await attempt(() => removeFolder(folder), `The folder ${folder.name} was removed.`);
}

function Folder({ folder, isHere }) {
  const [isOver, setOver] = useState(false);
  const { id, role, totalEmails, unreadThreads, depth } = folder;
  const n = role === 'drafts' ? totalEmails : ['trash', 'junk', 'sent'].includes(role) ? 0 : unreadThreads;

  function drop(event) {
    event.preventDefault();
    setOver(false);
    const ids = JSON.parse(event.dataTransfer.getData('application/x-conversations') || '[]');
    if (ids.length) move(ids, folder).then(selectNone);
  }

  return (
    <li style={{ paddingLeft: `${depth}rem` }}>
      <a
        href={`#${id}`}
        aria-current={isHere ? 'page' : undefined}
        class={isOver ? 'over' : ''}
        draggable={false}
        onClick={endSearch}
        onDragOver={(event) => {
          event.preventDefault();
          setOver(true);
        }}
        onDragLeave={() => setOver(false)}
        onDrop={drop}
      >
        <span>{nameOf(folder)}</span>
        {n > 0 && (
          <span class="count">
            {n}
            <span class="visually-hidden">{role === 'drafts' ? ' drafts' : ' unread'}</span>
          </span>
        )}
      </a>
      {isHere && !role && (
        <div class="actions">
          <button type="button" aria-label={`Rename ${folder.name}`} onClick={() => rename(folder)}>
            Rename
          </button>
          <button type="button" aria-label={`Remove ${folder.name}`} onClick={() => remove(folder)}>
            Remove
          </button>
        </div>
      )}
    </li>
  );
}

export function Folders({ here }) {
  return (
    <>
      <ul>
        {sortedTree(mailboxes.use() ?? []).map((folder) => (
          <Folder key={folder.id} folder={folder} isHere={folder.id === here} />
        ))}
      </ul>
      <button type="button" class="plain" onClick={add}>
        New folder
      </button>
    </>
  );
}

/* Folder picker. ---------------------------------------------------------------------------------------------------- */

const asked = observable(null);

/* Resolves to the selected or newly created folder, or to undefined. */
export function chooseFolder(title) {
  return new Promise((answer) => asked.set({ title, answer }));
}

export async function goToFolder() {
  const folder = await chooseFolder('Go to a folder');

  if (!folder) return;
  endSearch();
  navigate({ view: folder.id });
}

export function FolderChoice() {
  const question = asked.use();
  const dialog = useRef();
  const [typed, setTyped] = useState('');
  const [error, setError] = useState();
  const name = typed.trim();
  const found = sortedTree(mailboxes.use() ?? []).filter((one) => nameOf(one).toLowerCase().includes(name.toLowerCase()));

  useEffect(() => {
    setTyped('');
    setError();
    if (question) dialog.current.showModal();
  }, [question]);
  if (!question) return null;

  function choose(folder) {
    question.answer(folder);
    dialog.current.close();
  }

  async function make() {
    try {
      choose(await createFolder(name));
    } catch (why) {
      setError(why.message);
    }
  }

  return (
    <dialog
      ref={dialog}
      class="choice"
      aria-labelledby="choice"
      onClose={() => {
        question.answer(undefined); // if nothing was chosen
        asked.set(null);
      }}
    >
      <form
        onSubmit={(event) => {
          event.preventDefault();
          if (found.length) choose(found[0]);
          else if (name) make();
        }}
      >
        <h2 id="choice">{question.title}</h2>
        <input
          autofocus
          aria-label="Name of the folder"
          placeholder="Name"
          value={typed}
          autocomplete="off"
          onInput={(event) => setTyped(event.currentTarget.value)}
        />
        {error && <ErrorMessage>{error}</ErrorMessage>}
        <ul>
          {found.map((folder) => (
            <li>
              <button type="button" onClick={() => choose(folder)}>
                {nameOf(folder)}
              </button>
            </li>
          ))}
          {name && !found.some((one) => one.name === name) && (
            <li>
              <button type="button" onClick={make}>
                New folder “{name}”
              </button>
            </li>
          )}
        </ul>
      </form>
    </dialog>
  );
}
