/* New passwords and login links. */
import type { JSX } from 'preact';

import { changeCredentials } from '../confirm_password.ts';
import { Copyable } from '../forms.tsx';
import { t } from '../i18n.ts';
import { read } from '../node.ts';
import { RecoveryKey } from '../recovery.tsx';
import { isRecoveryKey } from '../sealing.ts';

export interface NewCredentials {
  user: string;
  password?: string;
  recoveryKey?: string;
  link?: string;
}

/* Returns a login link with the origin of this page, because the node may be behind a proxy. */
export function linkHere(link: string): string {
  return `${location.origin}${location.pathname}${new URL(link).hash}`;
}

export async function createLoginLink(user: string): Promise<string> {
  return linkHere((await read<{ link: string }>(['login-link', user])).link);
}

/* Runs a command that sets a password.  Returns what the node has generated: the password, if `typed` is empty, and the
 * recovery key of a newly sealed mailbox.  `secret` opens a sealed one. */
export async function runWithPassword(argv: string[], typed?: string, secret?: string): Promise<Omit<NewCredentials, 'user'>> {
  const input = [typed, secret].filter(Boolean).join('\n');
  const { said } = await changeCredentials([...argv, typed ? '--password-stdin' : '--make-password'], input || undefined);
  const lines = said.trim().split('\n');

  return { password: typed ? undefined : lines[0], recoveryKey: lines.find(isRecoveryKey) };
}

export function Credentials({ user, password, recoveryKey, link }: NewCredentials): JSX.Element | null {
  if (!password && !recoveryKey && !link) return null;
  return (
    <div class="card good" role="status">
      <h2>{t('For {user}', { user })}</h2>
      {password && (
        <div>
          {t('Password:')} <Copyable text={password} label={t('the password')} secret />
        </div>
      )}
      {recoveryKey && (
        <div>
          {t('Recovery key. Give it to the user, and keep no copy: it opens all their mail.')}
          <RecoveryKey user={user} secret={recoveryKey} />
        </div>
      )}
      {link && (
        <div>
          {t('One-time login link, valid for an hour:')} <Copyable text={link} label={t('the link')} secret />
        </div>
      )}
      <p class="quiet">{t('This is shown only once.')}</p>
    </div>
  );
}
