/* The invitation in a message (iMIP, RFC 6047). */
import type { JSX } from 'preact';

import type { MailFile } from './body.ts';
import type { Email } from './types.ts';

/* Renders nothing unless one of `files` is a calendar. */
export function Invitation(_: { email: Email; files: MailFile[] }): JSX.Element | null {
  return null;
}
