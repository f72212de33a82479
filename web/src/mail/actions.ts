/* Actions on conversations: move, flag, delete and undo. */

import { showDialog } from '../dialog.tsx';
import { plural } from '../i18n.ts';
import { hideToast, showError, showToast } from '../notices.tsx';
import { call, checkSet } from './jmap.ts';
import {
  applyOptimistic,
  changeMail,
  emails,
  emailsOf,
  inBatches,
  list,
  loadMailboxes,
  mailboxes,
  mailboxOf,
  openThreads,
  refetchEmails,
} from './store.ts';

/* Returns the patch that undoes `patch`. */
function inverse(email, patch) {
  return Object.fromEntries(
    Object.keys(patch).map((path) => {
      const [set, member] = path.split('/');
      return [path, email[set][member] ?? null];
    }),
  );
}

/* Applies [[Email id, patch], …].  The page shows the change before the node confirms it. */
async function update(updates) {
  const forget = applyOptimistic(updates);

  try {
    await changeMail(() =>
      inBatches(updates, async (some) => {
        checkSet((await call(['Email/set', { update: Object.fromEntries(some) }]))[0]);
      }),
    );
    forget();
  } catch (why) {
    forget();
    hideToast();
    showError(why);
    refetchEmails(updates.map(([id]) => id)).catch(() => {});
    throw why;
  }
}

/* Applies patchOf(email), which may be {}, to each Email.  With `said`, shows a toast that offers undo. */
async function change(mails, patchOf, said) {
  const updates = mails.map((email) => [email.id, patchOf(email)]).filter(([, patch]) => Object.keys(patch).length);
  const back = updates.map(([id, patch]) => [id, inverse(emails.get(id), patch)]);

  if (!updates.length) return;
  if (said)
    showToast(said, {
      name: 'Undo',
      work: () =>
        update(back).then(
          () => showToast('Undone.'),
          () => {},
        ),
    });
  lastBack = said ? back : lastBack;
  await update(updates).catch(() => {}); // update() has shown the error
}

let lastBack;

/* Undoes the last change that offered undo. */
export async function undo() {
  const back = lastBack;

  lastBack = undefined;
  if (!back) return showToast('There is nothing to undo.');
  await update(back).then(
    () => showToast('Undone.'),
    () => {},
  );
}

/* Flags. ------------------------------------------------------------------------------------------------------------ */

const all = async (ids) => {
  await openThreads(ids);
  return ids.flatMap(emailsOf);
};

export async function markRead(ids, read) {
  await change(await all(ids), (email) => (Boolean(email.keywords.$seen) === read ? {} : { 'keywords/$seen': read || null }));
}

/* Toggles the flag of conversations.  Only the last Email is flagged, so that other clients show one flag. */
export async function flag(ids) {
  const mails = await all(ids);
  const on = !mails.some((email) => email.keywords.$flagged);
  const which = on ? ids.map((id) => emailsOf(id).at(-1)) : mails;

  await change(which, (email) => (Boolean(email.keywords.$flagged) === on ? {} : { 'keywords/$flagged': on || null }));
}

export async function flagEmail(email) {
  await change([email], () => ({ 'keywords/$flagged': email.keywords.$flagged ? null : true }));
}

/* Folders. ---------------------------------------------------------------------------------------------------------- */

/* Returns the Emails that a move affects: those in the current folder or, in a search of all folders, all but sent mail. */
async function movable(ids) {
  const here = list.mailbox;
  const sent = mailboxOf('sent')?.id;

  return (await all(ids)).filter((email) => (here ? email.mailboxIds[here] : !email.mailboxIds[sent]));
}

function patchTo(email, target) {
  const patch = Object.fromEntries(
    Object.keys(email.mailboxIds)
      .filter((id) => id !== target)
      .map((id) => [`mailboxIds/${id}`, null]),
  );

  return email.mailboxIds[target] ? patch : { ...patch, [`mailboxIds/${target}`]: true };
}

export function nameOf(mailbox) {
  return mailbox.role === 'inbox' ? 'Inbox' : mailbox.name;
}

export async function move(ids, target) {
  const { id } = target;

  await change(
    await movable(ids),
    (email) => patchTo(email, id),
    `${plural('{n} conversation', '{n} conversations', ids.length)} moved to ${nameOf(target)}.`,
  );
}

/* Returns the folder with `role`, creating it if necessary. */
async function folderFor(role, name) {
  const found = mailboxOf(role) ?? mailboxes.get().find((one) => one.name === name && !one.parentId);

  return found ?? createFolder(name);
}

export async function createFolder(name, parentId = null) {
  const [answer] = await call(['Mailbox/set', { create: { new: { name, parentId } } }]);
  const { id } = checkSet(answer).created.new;

  await loadMailboxes();
  return mailboxes.get().find((one) => one.id === id);
}

export async function renameFolder({ id }, name) {
  checkSet((await call(['Mailbox/set', { update: { [id]: { name } } }]))[0]);
  await loadMailboxes();
}

/* Deletes a folder and its messages. */
export async function removeFolder({ id }) {
  checkSet((await call(['Mailbox/set', { destroy: [id], onDestroyRemoveEmails: true }]))[0]);
  await loadMailboxes();
}

export async function archive(ids) {
  await move(ids, await folderFor('archive', 'Archive'));
}

export async function moveToInbox(ids) {
  await move(ids, mailboxOf('inbox'));
}

export async function junk(ids) {
  const isJunk = list.mailbox === mailboxOf('junk')?.id;

  if (isJunk) await moveToInbox(ids);
  else await move(ids, await folderFor('junk', 'Junk'));
}

/* Moves conversations to Trash or, in Trash, deletes them permanently. */
export async function remove(ids) {
  const trash = await folderFor('trash', 'Trash');

  if (list.mailbox !== trash.id) return move(ids, trash);
  const mails = await movable(ids);
  const yes = await showDialog({
    title: `Delete ${plural('{n} conversation', '{n} conversations', ids.length)} permanently?`,
    text: 'For a few days you can still restore messages under “Deleted mail” in your settings.',
    yes: 'Delete',
  });
  if (!yes) return undefined;
  await changeMail(() =>
    inBatches(mails, async (some) => checkSet((await call(['Email/set', { destroy: some.map(({ id }) => id) }]))[0])),
  ).then(() => showToast(`${plural('{n} conversation', '{n} conversations', ids.length)} deleted.`), showError);
  return undefined;
}
