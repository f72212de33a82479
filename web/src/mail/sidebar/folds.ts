/* Which folders and sections of the sidebar are folded.  Each device remembers its own. */
import { observable } from '../../observable.ts';

export interface Fold {
  isOpen: boolean;
  toggle: () => void;
}

const STORAGE_KEY = 'posthorn-folded';

export const folded = observable(new Set(localStorage.getItem(STORAGE_KEY)?.split(' ')));

/* `key` has no spaces. */
export function foldOf(key: string): Fold {
  function toggle(): void {
    const keys = new Set(folded.get());

    if (!keys.delete(key)) keys.add(key);
    localStorage.setItem(STORAGE_KEY, [...keys].join(' '));
    folded.set(keys);
  }

  return { isOpen: !folded.get().has(key), toggle };
}
