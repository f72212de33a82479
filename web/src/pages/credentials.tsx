import { Copyable } from '../forms.tsx';
import { read } from '../node.ts';

/* Returns a login link with the origin of this page, because the node may be behind a proxy. */
export async function createLoginLink(user) {
  const { link } = await read(['login-link', user]);

  return `${location.origin}${location.pathname}${new URL(link).hash}`;
}

/* Shows a new password or login link, once. */
export function Credentials({ user, password, link }) {
  if (!password && !link) return null;
  return (
    <div class="card good" role="status">
      <h3>For {user}</h3>
      {password && (
        <div>
          Password: <Copyable text={password} label="the password" secret />
        </div>
      )}
      {link && (
        <div>
          One-time login link, valid for an hour: <Copyable text={link} label="the link" secret />
        </div>
      )}
      <p class="quiet">This is shown only once.</p>
    </div>
  );
}
