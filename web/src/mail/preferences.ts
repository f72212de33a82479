/* The user's preferences: short texts by key, stored in the account, so that they are the same on every device and node. */
import { me } from '../node.ts';
import { observable } from '../observable.ts';
import { call, callSet, patchPath } from './jmap.ts';
import type { GetResponse, SetResponse } from './types.ts';

export type Preferences = Readonly<Record<string, string | undefined>>;

declare module './types.ts' {
  interface Responses {
    'Preferences/get': GetResponse<{ values: Preferences }>;
    'Preferences/set': SetResponse;
  }
}

export const preferences = observable<Preferences>({});

export async function loadPreferences(): Promise<void> {
  const user = me.get()?.user;
  const [{ list }] = await call(['Preferences/get', {}]);

  if (me.get()?.user === user) preferences.set(list[0]?.values ?? {});
}

/* Takes effect at once, and is reverted if the node refuses it.  `undefined` removes the key. */
export async function setPreference(key: string, value: string | undefined): Promise<void> {
  const previous = preferences.get()[key];
  const path = patchPath('values', key);

  preferences.set({ ...preferences.get(), [key]: value });
  try {
    await callSet('Preferences/set', { update: { singleton: { [path]: value ?? null } } });
  } catch (error) {
    preferences.set({ ...preferences.get(), [key]: previous });
    throw error;
  }
}
