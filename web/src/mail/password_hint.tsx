/* Reminds a user who came by a one-time link, and would otherwise be locked out. */
import type { JSX } from 'preact';

import { rich, t } from '../i18n.ts';
import { pageUrl } from '../page.tsx';

export function PasswordHint(): JSX.Element {
  const choose = <a href={pageUrl('settings', 'password')}>{t('Choose a password')}</a>;

  return <p class="card">{rich('You logged in with a one-time link. {choose} for future logins.', { choose })}</p>;
}
