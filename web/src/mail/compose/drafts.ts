/* Saves drafts to the node, after a pause in the typing.
 *
 * An Email is immutable, so each save creates a new Email and destroys the previous one.  Only one version remains:
 *
 * (D1) An unanswered request is repeated unchanged.  The same Message-ID and date yield the same Email (jmapd/draft.c), so a
 *      version that the node had already stored is not duplicated.
 * (D2) An old version that has not been replicated to the current node yet is removed later (stale.ts). */
import { t } from '../../i18n.ts';
import { beforeLogout, me, messageOf, RequestError } from '../../node.ts';
import { loadIdentities } from '../identities.ts';
import { call, callSet } from '../jmap.ts';
import { transferFile } from './blobs.ts';
import { specialMailboxes } from './mailboxes.ts';
import { emailOf, sentFiles } from './mime.ts';
import { removeVersion } from './stale.ts';
import { dropDraft, findDraft, localDrafts, updateDraft, updateFile } from './state.ts';
import type { Content, Draft, EmailRef } from './types.ts';

const PAUSE_MS = 2000; // after the last keystroke
const BYTES_PER_MS = 500; // large drafts are saved less often
const RETRY_MS = 5000;
const REOPENED = { state: 'open', isMinimized: false } as const;

const timers = new Map<string, number>();
const saves = new Map<string, Promise<void>>();

/* True if the request may succeed when it is repeated. */
export const isLost = (error: unknown): boolean => error instanceof RequestError && error.lost;

export const hasErrorType = (error: unknown, type: string): boolean =>
  error instanceof RequestError && error.answer.type === type;

export const isSaved = ({ revision, savedRevision, attempt }: Draft): boolean => revision === savedRevision && !attempt;

/* Throws unless the owner of the draft is still logged in. */
export function checkOwner({ user }: Draft): void {
  if (me.get()?.user !== user)
    throw Object.assign(new RequestError(t('Log in as {user} to continue.', { user })), { lost: true });
}

export function scheduleSave(id: string, ms: number): void {
  clearTimeout(timers.get(id));
  timers.set(
    id,
    setTimeout(() => saveDraft(id).catch(() => {}), ms), // the composer shows the error
  );
}

/* Applies an edit by the user, and schedules a save. */
export function editDraft(id: string, patch: Partial<Content>): void {
  const draft = findDraft(id);

  if (!draft) return;
  updateDraft(id, { ...patch, revision: draft.revision + 1 });
  scheduleSave(id, PAUSE_MS + (patch.files ?? draft.files).reduce((sum, { size }) => sum + size, 0) / BYTES_PER_MS);
}

/* Updates the blob ids of the files, which are parts of the stored version.  `fileIds`: its attachments, in their order. */
async function adoptBlobIds(id: string, stored: EmailRef, fileIds: string[]): Promise<void> {
  const { accountId } = stored;

  if (!fileIds.length) return;
  const [{ list }] = await call([
    'Email/get',
    { accountId, ids: [stored.id], properties: ['attachments'], bodyProperties: ['blobId'] },
  ]);

  if (findDraft(id)?.accountId !== accountId) return;
  list[0]?.attachments.forEach(({ blobId }, i) => {
    updateFile(id, fileIds[i] ?? '', { blobId });
  });
}

async function attemptOf(draft: Draft): Promise<NonNullable<Draft['attempt']>> {
  const { revision, accountId } = draft;
  const fileIds = sentFiles(draft).flatMap((file) => (file.blobId ? file.id : []));

  await loadIdentities(accountId);
  const { drafts } = await specialMailboxes(accountId);

  return { revision, accountId, fileIds, email: { ...(await emailOf(draft)), mailboxIds: { [drafts]: true } } };
}

async function storeVersion(draft: Draft): Promise<void> {
  const { id, stored: old } = draft;
  const attempt = draft.attempt ?? (await attemptOf(draft));
  const { accountId } = attempt;

  updateDraft(id, { attempt });
  const { created } = await callSet('Email/set', { accountId, create: { draft: attempt.email } });
  const stored = { accountId, id: created?.draft?.id ?? '' };

  await adoptBlobIds(id, stored, attempt.fileIds);
  updateDraft(id, { stored, savedRevision: attempt.revision, attempt: undefined, saveError: undefined });
  // Removed last: the files are parts of the old version, and a retry (D1) needs them.
  if (old && old.id !== stored.id) await removeVersion(old).catch(() => {}); // retried with the next save
}

async function storeChanges(id: string): Promise<void> {
  let hasTransferredAll = false;

  for (let draft = findDraft(id); draft && !isSaved(draft); draft = findDraft(id)) {
    const foreign = sentFiles(draft).find(({ blobId, source }) => !blobId && source);

    checkOwner(draft);
    try {
      await (foreign ? transferFile(id, foreign) : storeVersion(draft));
    } catch (error) {
      if (!hasErrorType(error, 'blobNotFound') || hasTransferredAll) throw error;
      // After a failover, the node may lack the files.
      hasTransferredAll = true;
      updateDraft(id, { attempt: undefined });
      for (const file of sentFiles(draft)) await transferFile(id, file);
    }
  }
}

async function store(id: string): Promise<void> {
  try {
    await storeChanges(id);
  } catch (error) {
    updateDraft(id, { saveError: messageOf(error) });
    if (isLost(error)) scheduleSave(id, RETRY_MS);
    else updateDraft(id, { attempt: undefined, ...(findDraft(id)?.state === 'closing' && REOPENED) });
    throw error;
  }
  if (findDraft(id)?.state === 'closing') await dropDraft(id);
}

/* Saves the current content to the node.  Throws on failure. */
export function saveDraft(id: string): Promise<void> {
  const next = (saves.get(id) ?? Promise.resolve()).catch(() => {}).then(() => store(id));

  clearTimeout(timers.get(id));
  saves.set(id, next);
  return next;
}

/* Closes the composer and keeps the draft.  If the node is unreachable, the browser saves the draft later.  If the node refuses
 * it, then or later, the composer opens again with the error. */
export async function closeDraft(id: string): Promise<void> {
  const draft = findDraft(id);
  const pending = draft && draft.revision > 0 && sentFiles(draft).find(({ blobId, source }) => !blobId && !source);

  if (pending)
    throw new RequestError(
      t('{name} has not been uploaded, so it cannot be saved with the draft. Wait for the upload, or remove the file.', {
        name: pending.name ?? '',
      }),
    );
  updateDraft(id, { state: 'closing' });
  await saveDraft(id).catch(() => {});
}

export async function discardDraft(id: string): Promise<void> {
  clearTimeout(timers.get(id));
  await saves.get(id)?.catch(() => {});
  const stored = findDraft(id)?.stored;

  await dropDraft(id);
  if (stored) await removeVersion(stored).catch(() => {}); // it is removed later
}

/* The browser may be shared: on logout, move the drafts to the node. */
beforeLogout.add(() => Promise.all(localDrafts.get().map(({ id, state }) => state === 'open' && closeDraft(id))));
