/* The settings: their menu, and the page of the route #settings/PAGE. */
import type { JSX } from 'preact';

import { me } from '../../node.ts';
import { Account } from '../../pages/account.tsx';

export function Settings(_: { page: string }): JSX.Element | null {
  const person = me.use();

  return person ? <Account person={person} /> : null;
}
