/* The drafts that this tab is editing or sending.  Each change is stored in the browser at once. */
import { observable } from '../../observable.ts';
import { deleteLocal, storeLocal } from './storage.ts';
import type { Draft, DraftFile } from './types.ts';

export const localDrafts = observable<Draft[]>([]);

export function findDraft(id: string): Draft | undefined {
  return localDrafts.get().find((draft) => draft.id === id);
}

/* Locks a draft to this tab, until the tab is closed.  Resolves to false if another tab has the lock. */
export function lockDraft(id: string): Promise<boolean> {
  if (!navigator.locks) return Promise.resolve(true);
  return new Promise((resolve) => {
    navigator.locks.request(`letter ${id}`, { ifAvailable: true }, (lock) => {
      resolve(Boolean(lock));
      return lock && new Promise(() => {});
    });
  });
}

export function addDraft(draft: Draft): void {
  localDrafts.set([...localDrafts.get(), draft]);
}

/* True if the draft is new, and the user has not changed it. */
export function isUntouched({ revision, stored }: Draft): boolean {
  return revision === 0 && !stored;
}

/* Changes the state of a draft; edits by the user go through editDraft().  Does nothing if the draft is gone. */
export function updateDraft(id: string, patch: Partial<Draft>): void {
  const old = findDraft(id);

  if (!old) return;
  const draft = { ...old, ...patch };

  localDrafts.set(localDrafts.get().map((other) => (other === old ? draft : other)));
  if (draft.revision > 0) storeLocal(draft).catch(() => {}); // without local storage, the draft is still saved to the node
}

export function updateFile(id: string, fileId: string, patch: Partial<DraftFile>): void {
  const files = findDraft(id)?.files.map((file) => (file.id === fileId ? { ...file, ...patch } : file));

  if (files) updateDraft(id, { files });
}

/* Forgets a draft in this browser. */
export async function dropDraft(id: string): Promise<void> {
  localDrafts.set(localDrafts.get().filter((draft) => draft.id !== id));
  await deleteLocal(id).catch(() => {});
}
