/* Drafts, from creation until they are sent.
 *
 * The browser stores a draft on each keystroke (draft_storage.ts), and saves it to the node after a pause.  An Email is
 * immutable, so each save creates a new Email and destroys the previous one.  Only one version remains:
 *
 * (D1) An unanswered request is repeated unchanged.  The same Message-ID and date yield the same Email (jmapd/draft.c), so a
 *      version that the node had already stored is not duplicated.
 * (D2) An old version that has not been replicated to the current node yet is removed later. */

import { failoverHost } from '../failover.ts';
import { beforeLogout, me, unreachable } from '../node.ts';
import { showError } from '../notices.tsx';
import { observable } from '../observable.ts';
import { bodyOf, storedFiles } from './draft_body.ts';
import { deleteLocal, loadLocal, storeLocal } from './draft_storage.ts';
import { call, checkSet, upload } from './jmap.ts';

/* The drafts that are being edited or sent: {
 *   id, user, state: 'open', 'closing', 'sending' or 'sent', from (an Identity's id), to, cc, bcc, subject, text, inReplyTo,
 *   references, answers, original (draft_body.ts),
 *   files: [{ id, name, type, contentType, size, cid, location, isInline, blobId, first, blob, part, why }],
 *   messageId, author: the From and Reply-To of a resumed draft,
 *   email: the id of the stored version; said: its content; attempt: the pending request; isSaved; why: the save error;
 *   sendError: { text, recipients }, shown until the user dismisses it or sends again } */
export const localDrafts = observable([]);

const PAUSE_MS = 2000; // after the last keystroke
const SLOW = 500_000; // attachment bytes that add a second to the pause
const AGAIN_MS = 5000;
const LITTER_MS = 24 * 3600 * 1000;

export const find = (id) => localDrafts.get().find((one) => one.id === id);

function newMessageId() {
  return `${crypto.randomUUID()}@${me.get().user.split('@').pop()}`;
}

/* Mailboxes. -------------------------------------------------------------------------------------------------------- */

let boxes = {};

/* Returns the mailbox ids { drafts, sent }, creating the mailboxes if necessary. */
export async function specialMailboxes() {
  if (boxes.user === me.get()?.user) return boxes;
  const [{ list }] = await call(['Mailbox/get', { properties: ['role', 'name', 'parentId'] }]);
  const found = { user: me.get()?.user };

  for (const [role, name] of [
    ['drafts', 'Drafts'],
    ['sent', 'Sent'],
  ]) {
    const box = list.find((one) => one.role === role) ?? list.find((one) => one.name === name && !one.parentId);
    found[role] = box?.id ?? checkSet((await call(['Mailbox/set', { create: { box: { name } } }]))[0]).created.box.id;
  }
  boxes = found;
  return boxes;
}

/* Identities. ------------------------------------------------------------------------------------------------------- */

export const identities = observable([]);

/* Loads the user's sender identities.  The list stays empty on failure. */
export async function loadIdentities() {
  const [{ list }] = await call(['Identity/get', {}]);

  identities.set(list);
  // Add the signature to untouched drafts that were opened earlier.
  for (const letter of localDrafts.get()) {
    if (letter.text !== letter.first || letter.email || letter.first !== letter.quote) continue;
    const text = signatureOf(identityOf(letter)) + letter.quote;
    put(letter.id, { text, first: text });
  }
}

export function identityOf(letter) {
  const all = identities.get();
  const withAddress = (address) => all.find(({ email }) => email.toLowerCase() === address?.toLowerCase());
  const author = letter.author?.from[0].email;

  return (
    all.find(({ id }) => id === letter.from) ??
    withAddress(author) ??
    withAddress(author?.replace(/.*@/, '*@')) ??
    withAddress(letter.user) ??
    all[0]
  );
}

const signatureOf = (identity) => (identity?.textSignature ? `\n\n-- \n${identity.textSignature.trimEnd()}` : '');

/* Changes the sender of a draft, and its signature. */
export function setIdentity(letter, from) {
  const [old, next] = [signatureOf(identityOf(letter)), signatureOf(identities.get().find(({ id }) => id === from))];
  const at = old ? letter.text.indexOf(old) : -1;
  const text = at >= 0 ? letter.text.slice(0, at) + next + letter.text.slice(at + old.length) : letter.text;

  change(letter.id, { from, text, author: undefined });
}

/* Changes. ---------------------------------------------------------------------------------------------------------- */

const timers = new Map();
const saving = new Map();

function put(id, patch) {
  localDrafts.set(localDrafts.get().map((one) => (one.id === id ? { ...one, ...patch } : one)));
  const letter = find(id);

  if (letter) storeLocal(letter).catch(() => {}); // without local storage, the draft is still saved to the node
}

function later(id, ms) {
  clearTimeout(timers.get(id));
  timers.set(
    id,
    setTimeout(() => save(id).catch(() => {}), ms),
  ); // the composer shows the error
}

/* Applies an edit by the user, and schedules a save. */
export function change(id, patch) {
  put(id, { ...patch, isSaved: false });
  later(id, PAUSE_MS + (find(id).files.reduce((sum, { size }) => sum + size, 0) / SLOW) * 1000);
}

export function update(id, patch) {
  put(id, patch);
}

export function drop(id) {
  clearTimeout(timers.get(id));
  localDrafts.set(localDrafts.get().filter((one) => one.id !== id));
  return deleteLocal(id).catch(() => {});
}

/* Locks a draft to this tab, until the tab is closed.  Resolves to false if another tab has the lock. */
function lock(id) {
  return new Promise((answer) => {
    if (!navigator.locks) answer(true);
    else
      navigator.locks.request(`letter ${id}`, { ifAvailable: true }, (got) => {
        answer(Boolean(got));
        return got && new Promise(() => {});
      });
  });
}

/* Opens a new draft, or resumes a stored one.  Returns its id. */
export function openDraft({ draft, attachments = [], text = '', ...given }) {
  const open = draft && localDrafts.get().find(({ email, state }) => state === 'open' && email === draft.id);
  const { user } = me.get();
  const letter = {
    id: crypto.randomUUID(),
    user,
    state: 'open',
    to: [],
    cc: [],
    bcc: draft?.bcc ?? identityOf({ user })?.bcc ?? [],
    subject: '',
    ...given,
    files: attachments.map((file) => ({ ...file, id: crypto.randomUUID(), first: file.blobId, part: 1 })),
    messageId: draft?.messageId?.[0] ?? newMessageId(),
    email: draft?.id,
    isSaved: true,
    author: draft?.from?.length ? { from: draft.from, replyTo: draft.replyTo } : undefined,
  };

  if (open) return open.id;
  letter.quote = text;
  letter.text = draft ? text : signatureOf(identityOf(letter)) + text;
  letter.first = letter.text; // an untouched draft is not saved
  lock(letter.id);
  localDrafts.set([...localDrafts.get(), letter]);
  return letter.id;
}

/* Saving to the node. ----------------------------------------------------------------------------------------------- */

function say(letter) {
  const { to, cc, bcc, subject, inReplyTo, references, messageId } = letter;
  const identity = identityOf(letter);

  return {
    from: [{ name: identity?.name || null, email: identity?.email.replace(/^\*/, letter.user.split('@')[0]) ?? letter.user }],
    ...(identity?.replyTo?.length && { replyTo: identity.replyTo }),
    ...letter.author,
    to,
    cc,
    bcc,
    subject,
    inReplyTo,
    references,
    messageId: [messageId],
    ...bodyOf(letter),
  };
}

/* Returns a fingerprint of the content that ignores blob ids, which change with each version. */
function wordsOf(letter) {
  return JSON.stringify(say({ ...letter, files: letter.files.map((file) => ({ ...file, blobId: file.blobId && file.id })) }));
}

/* Updates the blob ids of the files, which are parts of the stored version.  `fileIds`: the files of `email`, in its order. */
async function renameFiles(id, email, fileIds = []) {
  if (!fileIds.length) return;
  const [
    {
      list: [stored],
    },
  ] = await call(['Email/get', { ids: [email], properties: ['attachments'], bodyProperties: ['blobId'] }]);
  const names = new Map(fileIds.map((fileId, i) => [fileId, stored?.attachments[i]?.blobId]));

  if (!find(id)) return;
  put(id, { files: find(id).files.map((file) => ({ ...file, blobId: names.get(file.id) ?? file.blobId })) });
}

/* After a failover the node may lack the files: uploads them again, or falls back to their original blobs. */
async function findFiles(id) {
  for (const file of find(id).files) {
    const blobId = file.blob ? (await upload(file.blob)).blobId : file.first;
    put(id, { files: find(id).files.map((one) => (one.id === file.id ? { ...one, blobId } : one)), attempt: undefined });
  }
}

async function storeOnce(id) {
  const letter = find(id);
  const { drafts } = await specialMailboxes();
  const attempt = letter.attempt ?? {
    words: wordsOf(letter),
    old: letter.email,
    fileIds: storedFiles(letter).map((file) => file.id),
    email: {
      ...say(letter),
      sentAt: `${new Date().toISOString().slice(0, 19)}Z`,
      mailboxIds: { [drafts]: true },
      keywords: { $draft: true, $seen: true },
    },
  };

  put(id, { attempt });
  const [answer] = await call(['Email/set', { create: { draft: attempt.email } }]);
  const email = checkSet(answer).created.draft.id;
  put(id, { email, said: attempt.words, attempt: undefined, why: undefined });
  await renameFiles(id, email, attempt.fileIds);
  // Removed last: the files are parts of the old version, and a retry (D1) needs them.
  if (attempt.old && attempt.old !== email) await remove(attempt.old).catch(() => {}); // retried with the next save
}

/* Throws unless the owner of the draft is still logged in. */
export function checkOwner({ user }) {
  if (me.get()?.user !== user) throw Object.assign(new Error(`Log in as ${user} to continue.`), { lost: true });
}

async function store(id) {
  let isSecond = false;

  while (find(id) && (find(id).attempt || find(id).said !== wordsOf(find(id)))) {
    try {
      checkOwner(find(id));
      await storeOnce(id);
    } catch (why) {
      if (why.answer?.type !== 'blobNotFound' || isSecond) {
        put(id, { why: why.message, ...(!why.lost && { attempt: undefined }) });
        if (why.lost) later(id, AGAIN_MS);
        throw why;
      }
      isSecond = true;
      await findFiles(id);
    }
  }
  if (find(id)?.state === 'closing') await drop(id);
  else if (find(id)) put(id, { isSaved: true, why: undefined });
}

/* Saves the current content to the node.  Throws on failure. */
export function save(id) {
  const next = (saving.get(id) ?? Promise.resolve()).catch(() => {}).then(() => store(id));

  clearTimeout(timers.get(id));
  saving.set(id, next);
  return next;
}

/* True if the draft is new and untouched. */
export function isEmpty({ email, to, cc, bcc, subject, text, first, original, files }) {
  return !email && !original && !to.length && !cc.length && !bcc.length && !subject && text === first && !files.length;
}

/* Closes the composer and keeps the draft.  If the node is unreachable, the browser saves the draft later. */
export async function close(id) {
  const letter = find(id);
  const pending = letter.files.find(({ blobId }) => !blobId);

  if (pending)
    return showError(
      new Error(
        `${pending.name} has not been uploaded, so it cannot be saved with the draft. Wait for the upload, or remove the file.`,
      ),
    );
  if (isEmpty(letter) || (letter.isSaved && !letter.attempt)) return drop(id);
  put(id, { state: 'closing' });
  return save(id).catch((why) => {
    if (!why.lost) put(id, { state: 'open' }); // the composer shows the error
  });
}

/* The browser may be shared: on logout, move the drafts to the node. */
beforeLogout.add(async () => {
  await Promise.all(
    localDrafts
      .get()
      .filter(({ state }) => state === 'open')
      .map(({ id }) => close(id)),
  );
});

export async function discard(id) {
  const { email } = find(id);

  await saving.get(id)?.catch(() => {});
  await drop(id);
  if (email) await remove(email);
}

/* Old versions. ----------------------------------------------------------------------------------------------------- */

/* localStorage key of { Email id: { until: expiry, comesBack, isSent } }.  After a failover, the first node may have stored the
 * same version, which reappears when that node returns. */
const PLACE = 'posthorn old drafts';

function readLitter() {
  return JSON.parse(localStorage.getItem(PLACE) ?? '{}');
}

function litter(email, isSent = false) {
  const entry = { until: Date.now() + LITTER_MS, comesBack: Boolean(failoverHost()), isSent };

  localStorage.setItem(PLACE, JSON.stringify({ ...readLitter(), [email]: entry }));
}

/* Records that an Email was sent, so that it is removed from Drafts if it reappears there. */
export function markSent(email) {
  if (failoverHost()) litter(email, true);
}

/* Removes a stored draft, even if it has not been replicated to the current node yet. */
export async function remove(email) {
  litter(email);
  await removeStaleDrafts();
}

/* Removes the old versions that the node has by now. */
export async function removeStaleDrafts() {
  const old = Object.entries(readLitter());

  if (!old.length) return;
  const { drafts } = await specialMailboxes();
  const [{ destroyed }] = await call([
    'Email/set',
    {
      destroy: old.filter(([, { isSent }]) => !isSent).map(([id]) => id),
      update: Object.fromEntries(
        old.filter(([, { isSent }]) => isSent).map(([id]) => [id, { [`mailboxIds/${drafts}`]: null }]),
      ),
    },
  ]);
  const left = Object.entries(readLitter()).filter(
    ([id, { until, comesBack }]) => until > Date.now() && (comesBack || !destroyed?.includes(id)),
  );
  localStorage.setItem(PLACE, JSON.stringify(Object.fromEntries(left)));
}

/* Files. ------------------------------------------------------------------------------------------------------------ */

function noteFile(id, fileId, patch) {
  const letter = find(id);

  if (letter) put(id, { files: letter.files.map((file) => (file.id === fileId ? { ...file, ...patch } : file)) });
}

async function bring(id, { id: fileId, blob }) {
  try {
    const { blobId } = await upload(blob, { onProgress: (part) => noteFile(id, fileId, { part }) });
    noteFile(id, fileId, { blobId, part: 1, why: undefined });
    if (find(id)) change(id, {});
  } catch (why) {
    noteFile(id, fileId, { part: 0, why: why.message });
  }
}

/* `files`: a FileList, or File objects. */
export async function attach(id, files) {
  const more = [...files].map((blob) => ({
    id: crypto.randomUUID(),
    name: blob.name || 'file',
    type: blob.type,
    size: blob.size,
    blob,
    part: 0,
  }));

  change(id, { files: [...find(id).files, ...more] });
  for (const file of more) await bring(id, file);
}

export function detach(id, fileId) {
  change(id, { files: find(id).files.filter((file) => file.id !== fileId) });
}

/* Uploads the files that the node does not have yet.  Throws if an upload fails. */
export async function uploadFiles(id) {
  for (const file of find(id).files.filter(({ blobId }) => !blobId)) await bring(id, file);
  const late = find(id).files.find(({ blobId }) => !blobId);
  if (late) throw Object.assign(new Error(`${late.name}: ${late.why}`), { lost: unreachable.get() });
}

/* Recovery. --------------------------------------------------------------------------------------------------------- */

/* Restores the local drafts after a page load.  Calls resume(id) for each one that was being sent. */
export async function restoreDrafts(resume) {
  const known = await loadLocal(me.get().user).catch(() => []);

  for (const letter of known) {
    if (find(letter.id) || !(await lock(letter.id)) || find(letter.id)) continue;
    localDrafts.set([...localDrafts.get(), letter]);
    if (letter.state === 'sending') resume(letter.id);
    else if (letter.state === 'closing') close(letter.id);
    else if (letter.state === 'sent') drop(letter.id);
    else if (!letter.isSaved) later(letter.id, 0);
  }
}
