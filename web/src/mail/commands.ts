/* The commands on conversations, which the toolbar, the keys, the rows, swipes and drops share.  Each takes thread ids. */
import {
  Archive,
  Clock,
  Copy,
  FolderInput,
  Inbox,
  Mail,
  MailOpen,
  OctagonAlert,
  ShieldCheck,
  Star,
  StarOff,
  Tag,
  Trash2,
} from 'lucide-static';

import { showDialog } from '../dialog.tsx';
import { plural, t } from '../i18n.ts';
import { showError } from '../notices.tsx';
import {
  copy,
  departureOf,
  destroy,
  markPartlySent,
  markRead,
  move,
  partlySentOf,
  setLabel,
  setStar,
  stopSending,
} from './actions.ts';
import { type FilingRole, filingFolder, findFilingFolder } from './folders/create.ts';
import { isOutbox, mayCreateTopLevel, otherAccountIds, outboxOf } from './folders/tree.ts';
import { chooseFolder } from './folders.tsx';
import { ownAccountId } from './jmap.ts';
import { chooseLabel } from './labels/dialogs.tsx';
import type { Label } from './labels/labels.ts';
import { closeConversation, replaceConversation, route, showsMail } from './location.ts';
import { cursor, deselect, focusList, select, selected, setCursor } from './selection.ts';
import { chooseSnoozeTime, snoozeConversations } from './snooze_menu.tsx';
import { findMailbox, indexOfThread, list, mailboxesOf, mailboxOf, threadAt } from './store.ts';
import type { EmailSummary, Id, Mailbox, MailboxRights } from './types.ts';
import { shownEmailsOf } from './view.ts';

export interface Command {
  label: string;
  icon: string;
  run: () => Promise<unknown>;
}

type Offer = (ids: Id[]) => Command | undefined; // undefined: not possible here

function isIn(role: string): boolean {
  return findMailbox(list.mailbox)?.role === role;
}

/* True if the user has a right in the listed folder or, in a list of several, in any of the account. */
export function may(right: keyof MailboxRights): boolean {
  const folder = findMailbox(list.mailbox);

  return (folder ? [folder] : mailboxesOf(list.accountId)).some(({ myRights }) => myRights[right]);
}

function mayFileIn(role: FilingRole): boolean {
  const folder = findFilingFolder(list.accountId, role);

  if (!may('mayRemoveItems')) return false;
  return folder ? folder.myRights.mayAddItems && folder.id !== list.mailbox : mayCreateTopLevel(list.accountId);
}

/* Returns the cached Emails that the rows of these threads show. */
export function emailsIn(ids: Id[]): EmailSummary[] {
  return ids.flatMap(shownEmailsOf);
}

export function hasLabel(ids: Id[], { keyword }: Label): boolean {
  return ids.every((id) => shownEmailsOf(id).some(({ keywords }) => keywords[keyword] === true));
}

/* Opens the conversation below the open one or, at the end of the list, the one above. */
function openNext(leaving: Set<Id>): void {
  const index = indexOfThread(route.get().thread);
  const stays = (id: Id | undefined): boolean => id === undefined || !leaving.has(id);
  let below = index;
  let above = index;

  while (!stays(threadAt(below))) below++;
  while (!stays(threadAt(above))) above--;
  replaceConversation(index < 0 ? undefined : (threadAt(below) ?? threadAt(above)));
  setCursor(threadAt(below) ? above + 1 : above);
}

/* Calls `leave` without waiting for `work`.  If that fails, returns to the conversation, the selection and the cursor, unless the
 * user has gone elsewhere since. */
async function leaveDuring(leave: () => void, work: () => Promise<boolean>): Promise<void> {
  const here = () => ({ list, thread: route.get().thread, selection: selected.get(), index: cursor.get() });
  const before = here();

  leave();
  const after = here();
  const isDone = await work().catch(showError);
  const now = here();

  if (isDone || now.list !== after.list || now.thread !== after.thread || now.selection !== after.selection) return;
  if (!showsMail()) return;
  if (before.thread !== now.thread) replaceConversation(before.thread);
  select(before.selection);
  setCursor(before.index);
}

function confirmCancellation(isPartlySent: boolean): Promise<unknown> {
  return showDialog({
    title: t('Stop sending?'),
    text: isPartlySent
      ? t('Some recipients already have the message. If it is taken out of Outbox, the others do not get it.')
      : t('A message that is taken out of Outbox is not sent any further.'),
    yes: t('Stop sending'),
    no: t('Keep it in Outbox'),
  });
}

/* Runs `work`, which takes conversations out of the list, and moves on from them at once.  Asks first if that cancels a message. */
export async function takeOut(ids: Id[], work: () => Promise<boolean>): Promise<void> {
  const departure = outboxOf(list.accountId)?.totalThreads ? await departureOf(ids) : undefined;
  let partlySent: EmailSummary[] = [];

  if (departure?.cancelsSending) {
    if (!(await confirmCancellation((await partlySentOf(departure)).length > 0))) return;
    partlySent = await partlySentOf(departure); // sending has gone on meanwhile
  }
  await leaveDuring(
    () => {
      if (ids.includes(route.get().thread)) openNext(new Set(ids));
      deselect(ids);
      if (!route.get().thread) focusList();
    },
    async () => {
      const isDone = await (departure?.cancelsSending ? stopSending(departure, work) : work());

      if (isDone) await markPartlySent(partlySent);
      return isDone;
    },
  );
}

/* Moves conversations to a folder, or copies them if the user may not remove them here. */
export async function fileIn(ids: Id[], target: Mailbox): Promise<void> {
  if (may('mayRemoveItems')) await takeOut(ids, () => move(ids, target));
  else await copy(ids, target);
}

export function acceptsMail(folder: Mailbox): boolean {
  const { accountId, id, role, myRights } = folder;
  const isOpen = accountId === list.accountId && id === list.mailbox;

  if (role === 'drafts' && findMailbox(list.mailbox)?.role !== 'trash') return false; // only to restore a deleted draft
  return myRights.mayAddItems && role !== 'snoozed' && !isOutbox(folder) && !isOpen;
}

async function fileInRole(ids: Id[], role: FilingRole): Promise<void> {
  await fileIn(ids, await filingFolder(list.accountId, role));
}

function chooseTarget(title: string): Promise<Mailbox | undefined> {
  return chooseFolder(title, {
    accountIds: [...new Set([list.accountId, ownAccountId(), ...otherAccountIds()])],
    accepts: acceptsMail,
  });
}

async function deleteForGood(ids: Id[]): Promise<void> {
  const agreed = await showDialog({
    title: plural('Delete {n} conversation permanently?', 'Delete {n} conversations permanently?', ids.length),
    text:
      list.accountId === ownAccountId() &&
      t('For a few days you can still restore messages under “Deleted mail” in your settings.'),
    yes: t('Delete'),
  });

  if (agreed) await takeOut(ids, () => destroy(ids));
}

/* A search finds mail in Trash too, and deleting only such mail means the same as in that folder. */
async function discard(ids: Id[]): Promise<void> {
  const found = list.isSearch ? await departureOf(ids) : undefined;
  const trash = mailboxOf('trash', list.accountId)?.id;
  const isInTrash = found?.emails.every((email) => found.sourcesOf(email).every((id) => id === trash));

  await (mayFileIn('trash') && !isInTrash ? fileInRole(ids, 'trash') : deleteForGood(ids));
}

function toInbox(ids: Id[], label: string, icon: string): Command | undefined {
  const inbox = mailboxOf('inbox', list.accountId);

  return inbox && acceptsMail(inbox) && may('mayRemoveItems') ? { label, icon, run: () => fileIn(ids, inbox) } : undefined;
}

function offerIf(isPossible: boolean, label: string, icon: string, run: () => Promise<unknown>): Command | undefined {
  return isPossible ? { label, icon, run } : undefined;
}

export const commands = {
  archive: (ids) => offerIf(mayFileIn('archive'), t('Archive'), Archive, () => fileInRole(ids, 'archive')),

  restore: (ids) => (['archive', 'trash', 'snoozed'].some(isIn) ? toInbox(ids, t('Move to Inbox'), Inbox) : undefined),

  delete: (ids) => offerIf(may('mayRemoveItems'), t('Delete'), Trash2, () => discard(ids)),

  junk: (ids) =>
    isIn('junk')
      ? toInbox(ids, t('Not junk'), ShieldCheck)
      : offerIf(mayFileIn('junk'), t('Mark as junk'), OctagonAlert, () => fileInRole(ids, 'junk')),

  move: (ids) =>
    offerIf(may('mayRemoveItems'), t('Move to…'), FolderInput, async () => {
      const target = await chooseTarget(t('Move to'));
      if (target) await fileIn(ids, target);
    }),

  copy: (ids) =>
    offerIf(true, t('Copy to…'), Copy, async () => {
      const target = await chooseTarget(t('Copy to'));
      if (target) await copy(ids, target);
    }),

  snooze: (ids) =>
    offerIf(list.accountId === ownAccountId() && !['drafts', 'trash', 'junk'].some(isIn), t('Snooze'), Clock, async () => {
      const until = await chooseSnoozeTime();
      if (until) await takeOut(ids, () => snoozeConversations(ids, until));
    }),

  label: (ids) =>
    offerIf(may('maySetKeywords'), t('Label as…'), Tag, async () => {
      const label = await chooseLabel(emailsIn(ids), (candidate) => hasLabel(ids, candidate));
      if (label) await setLabel(ids, label, !hasLabel(ids, label));
    }),

  star(ids) {
    const isStarred = ids.every((id) => shownEmailsOf(id).some(({ keywords }) => keywords.$flagged));

    return isStarred
      ? offerIf(may('maySetKeywords'), t('Remove star'), StarOff, () => setStar(ids, false))
      : offerIf(may('maySetKeywords'), t('Add star'), Star, () => setStar(ids, true));
  },

  read(ids) {
    const isRead = ids.map(shownEmailsOf).every((emails) => emails.length && emails.every(({ keywords }) => keywords.$seen));

    if (!isRead) return offerIf(may('maySetSeen'), t('Mark as read'), MailOpen, () => markRead(ids, true));
    return offerIf(may('maySetSeen'), t('Mark as unread'), Mail, () =>
      leaveDuring(
        () => ids.includes(route.get().thread) && closeConversation(), // an open conversation counts as read
        () => markRead(ids, false),
      ),
    );
  },
} satisfies Record<string, Offer>;
