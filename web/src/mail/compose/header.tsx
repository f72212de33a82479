/* The header fields of a composer. */
import { TriangleAlert } from 'lucide-static';
import type { JSX } from 'preact';
import { useEffect, useId, useState } from 'preact/hooks';

import { join } from '../../format.ts';
import { t } from '../../i18n.ts';
import { Icon } from '../../icon.tsx';
import { identities, isSameAddress, reloadIdentities, sendingAccounts } from '../identities.ts';
import type { Identity } from '../types.ts';
import { distinct, formatAddress } from './addresses.ts';
import { editDraft } from './drafts.ts';
import { changeIdentity } from './edits.ts';
import { addressOf, identityOf, senderOf } from './mime.ts';
import { Recipients } from './recipients.tsx';
import type { Draft } from './types.ts';

const keyOf = ({ accountId, id }: Identity): string => `${accountId} ${id}`;

function From({ draft }: { draft: Draft }): JSX.Element | null {
  const id = useId();
  const loaded = identities.use();
  const all = sendingAccounts().flatMap((account) => loaded.filter(({ accountId }) => accountId === account));
  const current = identityOf(draft);
  const sender = senderOf(draft);
  // A +detail, or the From of another client's draft.
  const isCustom = !current || !isSameAddress(sender.email, addressOf(current, draft.user).email);
  const textOf = (identity: Identity): string =>
    formatAddress(identity === current && !isCustom ? sender : addressOf(identity, draft.user));
  // A catch-all is shown with the user's own local part, which another identity usually has.
  const isRedundant = (identity: Identity): boolean =>
    identity.email.startsWith('*@') &&
    (isCustom || identity !== current) &&
    all.some((other) => other !== identity && textOf(other) === textOf(identity));
  const offered = all.filter((identity) => !isRedundant(identity));

  useEffect(() => {
    for (const accountId of sendingAccounts()) reloadIdentities(accountId).catch(() => {}); // the known ones remain
  }, []);

  async function choose(key: string): Promise<void> {
    const next = all.find((identity) => keyOf(identity) === key);

    if (next) await changeIdentity(draft.id, current, next);
  }

  if (all.length < 2 && isSameAddress(sender.email, draft.user)) return null;
  return (
    <div class="composer-line">
      <label for={id}>{t('From')}</label>
      <select id={id} value={isCustom ? '' : keyOf(current)} onChange={(event) => choose(event.currentTarget.value)}>
        {isCustom && <option value="">{formatAddress(sender)}</option>}
        {offered.map((identity) => (
          <option key={keyOf(identity)} value={keyOf(identity)}>
            {textOf(identity)}
          </option>
        ))}
      </select>
    </div>
  );
}

/* After a private reply, "Reply all" is easily taken for an answer to the whole conversation. */
function OwnReplyNotice({ draft: { to, cc, onlyRecipient } }: { draft: Draft }): JSX.Element | null {
  if (!onlyRecipient || distinct([...to, ...cc], [onlyRecipient]).length) return null;
  return (
    <div class="composer-notice" role="note">
      <Icon of={TriangleAlert} />
      <p>
        {t('This continues your own reply, which went only to {address}. To reach others, answer an earlier message.', {
          address: onlyRecipient.email,
        })}
      </p>
    </div>
  );
}

/* Points out that the reply goes to a Reply-To which is not the sender. */
function ReplyToNotice({ draft: { id, to, redirect } }: { draft: Draft }): JSX.Element | null {
  const targets = distinct(redirect?.replyTo ?? [], redirect && [redirect.sender]);

  if (!redirect || distinct(to, targets).length === to.length) return null;
  const { sender } = redirect;

  return (
    <div class="composer-notice" role="note">
      <Icon of={TriangleAlert} />
      <p>
        {t('The message is from {sender}, but its Reply-To sends your reply to {addresses}.', {
          sender: sender.email,
          addresses: join(targets.map(({ email }) => email)),
        })}
      </p>
      <button type="button" onClick={() => editDraft(id, { to: distinct([sender, ...distinct(to, targets)]) })}>
        {t('Use the sender’s address')}
      </button>
    </div>
  );
}

export function Header({ draft }: { draft: Draft }): JSX.Element {
  const { id, to, cc, bcc, subject } = draft;
  const subjectId = useId();
  const refused = draft.sendError?.recipients;
  const [wantsCopies, setWantsCopies] = useState(false);
  const hasCopies = wantsCopies || cc.length + bcc.length > 0;

  function editCopies(patch: Partial<Draft>): void {
    setWantsCopies(true); // the fields stay when their last address is removed
    editDraft(id, patch);
  }

  function showCopies({ currentTarget }: MouseEvent & { currentTarget: HTMLElement }): void {
    const line = currentTarget.parentElement;

    setWantsCopies(true);
    setTimeout(() => document.activeElement === document.body && line?.nextElementSibling?.querySelector('input')?.focus());
  }

  return (
    <>
      <From draft={draft} />
      <Recipients label={t('To')} addresses={to} refused={refused} onChange={(changed) => editDraft(id, { to: changed })}>
        {!hasCopies && (
          <button type="button" class="plain" onClick={showCopies}>
            {t('Cc and Bcc')}
          </button>
        )}
      </Recipients>
      {hasCopies && (
        <>
          <Recipients label={t('Cc')} addresses={cc} refused={refused} onChange={(changed) => editCopies({ cc: changed })} />
          <Recipients label={t('Bcc')} addresses={bcc} refused={refused} onChange={(changed) => editCopies({ bcc: changed })} />
        </>
      )}
      <div class="composer-line">
        <label for={subjectId}>{t('Subject')}</label>
        <input
          id={subjectId}
          value={subject}
          dir="auto"
          autocomplete="off"
          spellcheck
          onInput={(event) => editDraft(id, { subject: event.currentTarget.value })}
        />
      </div>
      <ReplyToNotice draft={draft} />
      <OwnReplyNotice draft={draft} />
    </>
  );
}
