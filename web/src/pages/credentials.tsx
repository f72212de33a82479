/* New passwords and login links. */
import type { JSX } from 'preact';

import { Copyable } from '../forms.tsx';
import { t } from '../i18n.ts';
import { read, run } from '../node.ts';

export interface NewCredentials {
  user: string;
  password?: string;
  link?: string;
}

/* Returns a login link with the origin of this page, because the node may be behind a proxy. */
export async function createLoginLink(user: string): Promise<string> {
  const { link } = await read<{ link: string }>(['login-link', user]);

  return `${location.origin}${location.pathname}${new URL(link).hash}`;
}

/* Runs a command that sets a password.  If `typed` is empty, returns the one that the node has generated. */
export async function runWithPassword(argv: string[], typed?: string): Promise<string | undefined> {
  const { said } = await run([...argv, typed ? '--password-stdin' : '--make-password'], typed || undefined);

  return typed ? undefined : said.trim();
}

export function Credentials({ user, password, link }: NewCredentials): JSX.Element | null {
  if (!password && !link) return null;
  return (
    <div class="card good" role="status">
      <h3>{t('For {user}', { user })}</h3>
      {password && (
        <div>
          {t('Password:')} <Copyable text={password} label={t('the password')} secret />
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
