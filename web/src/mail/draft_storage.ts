/* Stores drafts in the browser until the node has them.  IndexedDB is used because drafts may contain files. */

const STORE = 'letters';

function wait(request) {
  return new Promise((done, fail) => {
    request.onsuccess = () => done(request.result);
    request.onerror = () => fail(request.error);
  });
}

let opened;

function open() {
  opened ??= (() => {
    const request = indexedDB.open('posthorn', 1);
    request.onupgradeneeded = () => request.result.createObjectStore(STORE, { keyPath: 'id' });
    return wait(request);
  })();
  return opened;
}

async function run(mode, work) {
  const transaction = (await open()).transaction(STORE, mode);
  const result = wait(work(transaction.objectStore(STORE)));

  transaction.commit?.(); // otherwise closing the page at once may lose the write
  return result;
}

export function storeLocal(letter) {
  return run('readwrite', (store) => store.put(letter));
}

export function deleteLocal(id) {
  return run('readwrite', (store) => store.delete(id));
}

/* Returns all local drafts of `user`. */
export async function loadLocal(user) {
  return (await run('readonly', (store) => store.getAll())).filter((letter) => letter.user === user);
}
