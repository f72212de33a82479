/* Opens the composer, whose code (compose/) is loaded on demand. */
import { lazy } from '../lazy.ts';
import { observable } from '../observable.ts';
import type { NewMessage } from './compose/types.ts';

/* undefined: not loaded yet. */
export const composerModule = observable<typeof import('./compose/index.ts') | undefined>(undefined);

export const loadComposer = lazy(
  async () => {
    const loaded = composerModule.get() ?? (await import('./compose/index.ts'));

    composerModule.set(loaded);
    return loaded;
  },
  { prefetch: true },
);

export async function compose(message: NewMessage = {}): Promise<void> {
  await (await loadComposer()).compose(message);
}

/* `url`: "mailto:ada@example.org?subject=Hello" */
export async function composeMailto(url: string): Promise<void> {
  await compose((await loadComposer()).parseMailto(url));
}
