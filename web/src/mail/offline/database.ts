/* The IndexedDB database of saved mail: JMAP objects and blobs, by type, account and id. */
import { hasSavedLogin, MAIL_DATABASE, resultOf } from '../../device_storage.ts';
import type { Id } from '../types.ts';

export type Key = [type: string, accountId: Id, id: Id];

const STORE = 'objects';

let opened: Promise<IDBDatabase> | undefined;

async function open(): Promise<IDBDatabase> {
  const request = indexedDB.open(MAIL_DATABASE);

  request.onupgradeneeded = () => request.result.createObjectStore(STORE);
  const database = await resultOf(request);
  // A page is erasing the database.
  database.onversionchange = () => {
    opened = undefined;
    database.close();
  };
  return database;
}

/* Returns the range of the keys whose id begins with `prefix`. */
function rangeOf([type, accountId, prefix]: Key): IDBKeyRange {
  return IDBKeyRange.bound([type, accountId, prefix], [type, accountId, `${prefix}\uffff`]);
}

export class Transaction {
  constructor(private readonly store: IDBObjectStore) {}

  get<T>(key: Key): Promise<T | undefined> {
    return resultOf(this.store.get(key));
  }

  getAll<T>(type: string, accountId: Id): Promise<T[]> {
    return resultOf(this.store.getAll(rangeOf([type, accountId, ''])));
  }

  put(key: Key, value: unknown): void {
    this.store.put(value, key);
  }

  /* Deletes all entries whose id begins with that of `key`. */
  delete(key: Key): void {
    this.store.delete(rangeOf(key));
  }

  /* Deletes the entries of all other accounts. */
  async keepAccounts(accountIds: Id[]): Promise<void> {
    for (const key of await resultOf(this.store.getAllKeys())) {
      if (Array.isArray(key) && !accountIds.includes(String(key[1]))) this.store.delete(key);
    }
  }
}

/* Runs `work`, which may await only its transaction.  Returns undefined if mail is not kept (any more). */
export async function transact<T>(mode: IDBTransactionMode, work: (t: Transaction) => Promise<T>): Promise<T | undefined> {
  if (!hasSavedLogin()) return undefined;
  opened ??= open();
  const database = await opened;
  if (!hasSavedLogin()) return undefined;
  const transaction = database.transaction(STORE, mode);
  const committed = new Promise((resolve, reject) => {
    transaction.oncomplete = resolve;
    transaction.onabort = () => reject(transaction.error);
  });
  const [result] = await Promise.all([work(new Transaction(transaction.objectStore(STORE))), committed]);

  return result;
}
