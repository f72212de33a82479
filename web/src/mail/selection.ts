/* The selection and the keyboard cursor in the conversation list. */
import { observable } from '../observable.ts';
import { list, loadRange, threadAt } from './store.ts';

export const selected = observable(new Set()); // ids of threads
export const cursor = observable(0); // an index into the list

let anchor = 0; // where a range begins

export function setCursor(at) {
  cursor.set(Math.max(0, Math.min(at, (list.total ?? 1) - 1)));
  anchor = cursor.get();
}

export function toggle(at) {
  const now = new Set(selected.get());
  const id = threadAt(at);

  if (id && !now.delete(id)) now.add(id);
  selected.set(now);
  cursor.set(at);
  anchor = at;
}

/* Selects the range from the anchor to `at`. */
export async function selectTo(at) {
  const [first, last] = [Math.min(anchor, at), Math.max(anchor, at)];

  cursor.set(at);
  await loadRange(first, last);
  selected.set(
    new Set(
      list.heads
        .slice(first, last + 1)
        .map((_, i) => threadAt(first + i))
        .filter(Boolean),
    ),
  );
}

export async function selectAll() {
  if (!list.total) return;
  await loadRange(0, list.total - 1);
  selected.set(new Set(list.heads.map((_, i) => threadAt(i)).filter(Boolean)));
}

export function selectNone() {
  if (selected.get().size) selected.set(new Set());
}

/* Returns the threads that a command applies to: the selection, or else the open conversation, or else the one at the cursor. */
export function targetThreads(open) {
  if (selected.get().size) return [...selected.get()];
  const id = open || threadAt(cursor.get());

  return id ? [id] : [];
}
