/* Stores drafts in the browser until the node has them.  IndexedDB is used because drafts may contain files. */
import { resultOf } from '../../device_storage.ts';
import { loadSession, ownAccountId } from '../jmap.ts';
import type { Id } from '../types.ts';
import type { Draft, DraftFile } from './types.ts';

/* A draft that the page of an earlier release has left. */
interface OldDraft extends Omit<Draft, 'accountId' | 'from' | 'files'> {
  from?: Id;
  email?: Id;
  isAsked?: boolean;
  original?: { text: string };
  files: (DraftFile & { first?: Id })[];
}

const STORE = 'letters';

let database: Promise<IDBDatabase> | undefined;

function openDatabase(): Promise<IDBDatabase> {
  const request = indexedDB.open('posthorn', 1);

  request.onupgradeneeded = () => request.result.createObjectStore(STORE, { keyPath: 'id' });
  return resultOf(request);
}

async function run<T>(mode: IDBTransactionMode, work: (store: IDBObjectStore) => IDBRequest<T>): Promise<T> {
  database ??= openDatabase();
  const transaction = (await database).transaction(STORE, mode);
  const result = resultOf(work(transaction.objectStore(STORE)));

  transaction.commit(); // otherwise closing the page at once may lose the write
  return result;
}

export async function storeLocal(draft: Draft): Promise<void> {
  await run('readwrite', (store) => store.put(draft));
}

export async function deleteLocal(id: string): Promise<void> {
  await run('readwrite', (store) => store.delete(id));
}

async function upgrade({ from, email, isAsked, original, files, answers, ...rest }: OldDraft): Promise<Draft> {
  await loadSession();
  const accountId = ownAccountId();

  return {
    ...rest,
    accountId,
    identityId: from,
    text: original ? `${rest.text}\n${original.text}` : rest.text,
    files: files.map(({ first, ...file }) => ({ ...file, source: first ? { accountId, blobId: first } : undefined })),
    answers: answers && { ...answers, accountId },
    revision: 1,
    savedRevision: isAsked ? 1 : 0,
    stored: email ? { accountId, id: email } : undefined,
    attempt: undefined,
    isSubmitted: isAsked,
  };
}

/* Returns the local drafts of `user`; none if the browser denies storage. */
export async function loadLocal(user: string): Promise<Draft[]> {
  const all = await run<(Draft | OldDraft)[]>('readonly', (store) => store.getAll()).catch(() => []);

  return Promise.all(
    all.filter((draft) => draft.user === user).map((draft) => ('accountId' in draft ? draft : upgrade(draft))),
  );
}
