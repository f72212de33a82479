/* What stands around all pages: the login before them, and word of a node that does not answer. */
import { render } from 'preact';

import { away, login, me, watchNode } from './node.js';
import { Login } from './pages/login.jsx';
import { Question, Told, Trouble } from './parts.jsx';
import { watched } from './watched.js';

const linkTrouble = watched('');

function Away({ elsewhere = [] }) {
  return (
    <div class="away" role="alert">
      <strong>{location.hostname} does not answer.</strong> This page tries again by itself.
      {elsewhere.length > 0 && ' The same mail is here, too; you log in there with the same password: '}
      {elsewhere.map((url) => <a href={url}>{new URL(url).hostname}</a>)}
    </div>
  );
}

function App({ inside: Inside }) {
  const why = linkTrouble.use();
  const person = me.use();
  const isAway = away.use();

  return (
    <>
      {isAway && <Away elsewhere={person?.elsewhere} />}
      {why && <Trouble>{why}</Trouble>}
      {person ? <Inside person={person} /> : person === null && <Login />}
      <Question />
      <Told />
    </>
  );
}

/* From `posthorn login-link`.  The address is cleared first: the link is nobody else's, and good once. */
async function loginByLink() {
  const link = location.hash.match(/^#link=(.+)$/)?.[1];

  if (!link) return;
  history.replaceState(null, '', location.pathname);
  linkTrouble.set('');
  await login({ link }).catch((why) => linkTrouble.set(why.message));
}

/* Shows `inside` to those who are logged in. */
export async function show(inside) {
  addEventListener('hashchange', loginByLink);
  await loginByLink();
  watchNode();
  render(<App inside={inside} />, document.getElementById('app'));
}
