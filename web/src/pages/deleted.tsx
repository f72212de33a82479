/* Restoring a user's deleted mail, for the settings and for the admin console. */
import type { JSX } from 'preact';
import { useId } from 'preact/hooks';

import { folderName, relativeTime, size } from '../format.ts';
import { Form, type FormValues } from '../forms.tsx';
import { plural, t } from '../i18n.ts';
import { RequestError, run, useCommand } from '../node.ts';
import { showToast } from '../notices.tsx';
import { Await } from '../page.tsx';

interface DeletedMessage {
  mailbox: string;
  uid: number;
  subject?: string;
  from?: string;
  size: number;
  deleted: string;
}

const SHOWN_MAX = 200;

function keyOf({ mailbox, uid }: DeletedMessage): string {
  return `${uid} ${mailbox}`;
}

async function restore(user: string, messages: DeletedMessage[]): Promise<void> {
  for (const folder of new Set(messages.map(({ mailbox }) => mailbox))) {
    const uids = messages.filter(({ mailbox }) => mailbox === folder).map(({ uid }) => String(uid));
    await run(['undelete', user, '--folder', folder, ...uids]);
  }
}

function Entry({ message }: { message: DeletedMessage }): JSX.Element {
  const id = useId();
  const { subject, from = '', mailbox, deleted } = message;

  return (
    <li class="checkbox">
      <input type="checkbox" name={keyOf(message)} id={id} />
      <label for={id}>
        <strong dir="auto">{subject || t('No subject')}</strong>{' '}
        <span class="quiet">
          {t('From {sender}, {size}; deleted from {folder} {time}', {
            sender: from,
            size: size(message.size),
            folder: folderName(mailbox),
            time: relativeTime(deleted),
          })}
        </span>
      </label>
    </li>
  );
}

export function Deleted({ user }: { user: string }): JSX.Element {
  const deleted = useCommand<DeletedMessage[]>('deleted', user, '-n', String(SHOWN_MAX));
  const [messages = [], , reload] = deleted;

  async function send(ticked: FormValues): Promise<void> {
    const chosen = messages.filter((message) => ticked[keyOf(message)]);

    if (!chosen.length) throw new RequestError(t('Select one or more messages first.'));
    await restore(user, chosen).finally(reload);
    showToast(plural('{n} message restored.', '{n} messages restored.', chosen.length));
  }

  return (
    <Await of={deleted}>
      {(all) =>
        all.length === 0 ? (
          <p class="quiet">{t('There is no deleted mail.')}</p>
        ) : (
          <Form send={send} button={t('Restore selected')} kind="bare deleted-mail" label={t('Deleted mail')}>
            <ul class="rows">
              {all.map((message) => (
                <Entry key={keyOf(message)} message={message} />
              ))}
            </ul>
            {all.length === SHOWN_MAX && <p class="quiet">{t('These are the newest {n}.', { n: SHOWN_MAX })}</p>}
          </Form>
        )
      }
    </Await>
  );
}
