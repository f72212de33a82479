/* Restoring deleted mail. */

import { relativeTime, size } from '../format.ts';
import { Form } from '../forms.tsx';
import { plural } from '../i18n.ts';
import { run, useCommand } from '../node.ts';
import { showToast } from '../notices.tsx';
import { Await, Page } from '../page.tsx';

const SHOWN = 200;
/* A mailbox and a UID identify a message; neither contains a newline. */
const keyOf = ({ mailbox, uid }) => `${uid}\n${mailbox}`;

async function putBack(user, keys) {
  const uids = new Map();

  for (const key of keys) {
    const [uid, mailbox] = key.split('\n');
    uids.set(mailbox, [...(uids.get(mailbox) ?? []), uid]);
  }
  for (const [mailbox, some] of uids) await run(['undelete', user, '--folder', mailbox, ...some]);
}

export function Deleted({ user }) {
  const deleted = useCommand('deleted', user, '-n', String(SHOWN));

  async function send(ticked) {
    const keys = Object.keys(ticked);

    if (!keys.length) throw new Error('Select one or more messages first.');
    await putBack(user, keys);
    await deleted[2]();
    showToast(`${plural('{n} message', '{n} messages', keys.length)} restored.`);
  }
  return (
    <Await of={deleted}>
      {(all) =>
        all.length === 0 ? (
          <p class="quiet">There is no deleted mail.</p>
        ) : (
          <Form send={send} button="Restore selected" kind="bare" label="Deleted mail">
            <ul class="rows">
              {all.map((one, i) => (
                <li key={keyOf(one)} class="checkbox">
                  <input type="checkbox" name={keyOf(one)} id={`deleted-${i}`} />
                  <label for={`deleted-${i}`}>
                    <strong>{one.subject || 'No subject'}</strong>
                    <span class="quiet">
                      {' '}
                      from {one.from}, {size(one.size)}; deleted from {one.mailbox} {relativeTime(one.deleted)}
                    </span>
                  </label>
                </li>
              ))}
            </ul>
            {all.length === SHOWN && <p class="quiet">These are the newest {SHOWN}.</p>}
          </Form>
        )
      }
    </Await>
  );
}

export function DeletedMail({ person: { user } }) {
  return (
    <Page
      title="Deleted mail"
      lead="Deleted messages, including those deleted from Trash, are kept for a while. Select the messages to restore."
    >
      <Deleted user={user} />
    </Page>
  );
}
