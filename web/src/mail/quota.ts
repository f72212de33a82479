/* The storage quota of the user's own account (RFC 9425). */
import { me } from '../node.ts';
import { observable } from '../observable.ts';
import { call } from './jmap.ts';
import type { GetResponse } from './types.ts';

interface Quota {
  resourceType: string;
  used: number;
  hardLimit: number;
  warnLimit: number | null;
}

declare module './types.ts' {
  interface Responses {
    'Quota/get': GetResponse<Quota>;
  }
}

/* In bytes; undefined: there is no limit, or it is not loaded yet. */
export const quota = observable<Quota | undefined>(undefined);

export async function loadQuota(): Promise<void> {
  const user = me.get()?.user;
  const [{ list }] = await call(['Quota/get', {}]);

  if (me.get()?.user === user) quota.set(list.find(({ resourceType }) => resourceType === 'octets'));
}
