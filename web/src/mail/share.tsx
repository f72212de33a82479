/* The dialog that shares a folder with colleagues (`shareWith`, draft-ietf-jmap-mail-sharing). */
import { X } from 'lucide-static';
import type { JSX } from 'preact';
import { useCallback, useState } from 'preact/hooks';

import { showModal } from '../dialog.tsx';
import { useWork } from '../forms.tsx';
import { t } from '../i18n.ts';
import { Avatar, IconButton } from '../icon.tsx';
import { me, useQuery } from '../node.ts';
import { ErrorMessage } from '../notices.tsx';
import { Await } from '../page.tsx';
import { call, callSet, session } from './jmap.ts';
import { ColleagueField } from './sharing/colleague_field.tsx';
import { findColleague, getPrincipals, LEVELS, type Level, levelOf, type Principal, RIGHTS } from './sharing/principals.ts';
import type { Id, Mailbox } from './types.ts';

interface Share extends Principal {
  level: Level | undefined;
}

async function loadShares(accountId: Id, id: Id): Promise<Share[]> {
  const [{ list }] = await call(['Mailbox/get', { accountId, ids: [id], properties: ['shareWith'] }]);
  const shareWith = list[0]?.shareWith ?? {};
  const principals = await getPrincipals(Object.keys(shareWith));

  return principals.map((principal) => ({ ...principal, level: levelOf(shareWith[principal.id] ?? {}) }));
}

/* Without a level, removes the access. */
async function setLevel({ accountId, id }: Mailbox, principal: Principal, level?: Level): Promise<void> {
  const patch = { [`shareWith/${principal.id}`]: level ? RIGHTS[level] : null };
  await callSet('Mailbox/set', { accountId, update: { [id]: patch } });
}

function describe(level: Level): [name: string, meaning: string] {
  if (level === 'read') return [t('access|Read'), t('Can read messages and mark them as read.')];
  if (level === 'write') return [t('access|Write'), t('Can also add, move, label and delete messages.')];
  return [t('access|Manage'), t('Can also add subfolders, delete the folder and share it with others.')];
}

interface LevelSelectProps {
  level: Level | undefined;
  label: string;
  onChange: (level: Level) => void;
}

function LevelSelect({ level, label, onChange }: LevelSelectProps): JSX.Element {
  function choose(value: string): void {
    const chosen = LEVELS.find((one) => one === value);

    if (chosen) onChange(chosen);
  }

  return (
    <select class="share-level" aria-label={label} value={level ?? ''} onChange={(event) => choose(event.currentTarget.value)}>
      {!level && <option value="">{t('access|Custom')}</option>}
      {LEVELS.map((one) => (
        <option key={one} value={one}>
          {describe(one)[0]}
        </option>
      ))}
    </select>
  );
}

function AddForm({ except, add }: { except: string[]; add: (typed: string, level: Level) => Promise<void> }): JSX.Element {
  const [typed, setTyped] = useState('');
  const [level, chooseLevel] = useState<Level>('read');
  const [isBusy, error, start] = useWork(async () => {
    await add(typed, level);
    setTyped('');
  });

  return (
    <form
      class="share-add"
      onSubmit={(event) => {
        event.preventDefault();
        start();
      }}
    >
      <ColleagueField value={typed} onChange={setTyped} except={except} />
      <LevelSelect level={level} label={t('Access')} onChange={chooseLevel} />
      <button type="submit" class="main" aria-disabled={isBusy}>
        {t('Share')}
      </button>
      <small>{describe(level)[1]}</small>
      {error && <ErrorMessage>{error}</ErrorMessage>}
    </form>
  );
}

function ShareRow({ share, change }: { share: Share; change: (level?: Level) => Promise<void> }): JSX.Element {
  const [, error, start] = useWork(change);
  const address = share.email;

  return (
    <li>
      <Avatar email={address} />
      <span class="share-address">{address}</span>
      <LevelSelect level={share.level} label={t('Access of {address}', { address })} onChange={start} />
      <IconButton icon={X} label={t('Remove {address}', { address })} onClick={() => start()} />
      {error && <ErrorMessage>{error}</ErrorMessage>}
    </li>
  );
}

function ShareDialog({ mailbox, close }: { mailbox: Mailbox; close: () => void }): JSX.Element {
  const { accountId, id } = mailbox;
  const query = useQuery(useCallback(() => loadShares(accountId, id), [accountId, id]));
  const [shares = [], , reload] = query;
  const owner = session.get()?.accounts[accountId]?.name ?? '';
  const isSealed = me.use()?.sealed && owner === me.get()?.user;

  async function change(principal: Principal, level?: Level): Promise<void> {
    await setLevel(mailbox, principal, level);
    if (principal.email === session.get()?.username && level !== 'manage')
      close(); // the user may share it no longer
    else await reload();
  }

  return (
    <>
      {isSealed ? (
        <p class="card">
          {t('Your mailbox is sealed, so nobody else can read its folders. To share one, stop sealing in the settings.')}
        </p>
      ) : (
        <AddForm
          except={[owner, ...shares.map(({ email }) => email)]}
          add={async (typed, level) => change(await findColleague(typed), level)}
        />
      )}
      <h3>{t('Who has access')}</h3>
      <div class="share-list">
        <Await of={query}>
          {(all) => (
            <ul aria-label={t('Who has access')}>
              <li>
                <Avatar email={owner} />
                <span class="share-address">{owner}</span>
                <span class="quiet">{t('Owner')}</span>
              </li>
              {all.map((share) => (
                <ShareRow key={share.id} share={share} change={(level) => change(share, level)} />
              ))}
              {!all.length && <li class="quiet">{t('This folder is not shared with anyone yet.')}</li>}
            </ul>
          )}
        </Await>
      </div>
      <small>
        {t('Everyone sees the same stars, labels and read marks. Existing subfolders are not shared; new ones are.')}
      </small>
      <div class="actions">
        <button type="button" onClick={close}>
          {t('Done')}
        </button>
      </div>
    </>
  );
}

/* Resolves when the dialog is closed.  The user needs `mayShare` on the folder. */
export async function shareFolder(mailbox: Mailbox): Promise<void> {
  await showModal({
    title: t('Share “{folder}”', { folder: mailbox.role === 'inbox' ? t('Inbox') : mailbox.name }),
    kind: 'share-dialog',
    render: (close) => <ShareDialog mailbox={mailbox} close={() => close()} />,
  });
}
