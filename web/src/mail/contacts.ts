/* The user's colleagues: the users and aliases of their domain. */
import { me } from '../node.ts';
import { call } from './jmap.ts';
import type { Address } from './types.ts';

export interface Colleague extends Address {
  isGroup?: boolean;
}

interface Colleagues {
  list: Colleague[];
  hasMore: boolean;
}

declare module './types.ts' {
  interface Responses {
    'Colleague/query': Colleagues;
  }
}

let cache: { user?: string; loading: Promise<Colleagues> } | undefined;

/* A failure yields nobody, and the next call tries again. */
function load(): Promise<Colleagues> {
  const user = me.get()?.user;

  if (cache && cache.user === user) return cache.loading;
  const loading = call(['Colleague/query', {}]).then(
    ([response]) => response,
    () => {
      cache = undefined;
      return { list: [], hasMore: false };
    },
  );

  cache = { user, loading };
  return loading;
}

/* Returns the colleagues; of a large domain, only the first (docs/limits.md).  Never fails. */
export async function loadColleagues(): Promise<Colleague[]> {
  return (await load()).list;
}

/* Returns the colleagues whose address contains `text`, if loadColleagues() does not know them all. */
export async function searchColleagues(text: string): Promise<Colleague[]> {
  return (await load()).hasMore ? (await call(['Colleague/query', { text, limit: 20 }]))[0].list : [];
}
