/* What the list shows for a route: a folder, the starred mail, or the mail with a label. */
import { Clock, Star, Tag } from 'lucide-static';

import { t } from '../i18n.ts';
import { iconOf, nameOf, outboxOf } from './folders/tree.ts';
import { ownAccountId } from './jmap.ts';
import { labelOf } from './labels/labels.ts';
import type { Place } from './location.ts';
import { emailsOf, findMailbox, type ListQuery, list, mailboxesOf, mailboxOf } from './store.ts';
import type { EmailSummary, Id, Mailbox } from './types.ts';

const SUBMISSION_MS = 10_000; // between saving a message and queueing it

export interface View {
  accountId: Id;
  title: string;
  icon: string;
  emptyText: string;
  folder?: Mailbox;
  keyword?: string;
}

function folderView(folder: Mailbox): View {
  return {
    accountId: folder.accountId,
    title: nameOf(folder),
    icon: iconOf(folder),
    emptyText: t('This folder is empty.'),
    folder,
  };
}

/* The user's own mailboxes must be loaded.  undefined: there is no such folder, or its account is not loaded yet. */
export function viewOf({ accountId = ownAccountId(), view }: Place): View | undefined {
  if (view === 'starred')
    return { accountId, title: t('Starred'), icon: Star, emptyText: t('No starred conversations.'), keyword: '$flagged' };
  if (view === 'snoozed') {
    const folder = mailboxOf('snoozed', accountId); // created by the first snooze
    return { accountId, title: t('Snoozed'), icon: Clock, emptyText: t('No snoozed conversations.'), folder };
  }
  if (view.startsWith('label:')) {
    const { keyword, name } = labelOf(view.slice('label:'.length));
    return { accountId, title: name, icon: Tag, emptyText: t('No conversations have this label.'), keyword };
  }
  const folder = view ? findMailbox(view, accountId) : mailboxOf('inbox', accountId);
  return folder && folderView(folder);
}

/* Returns the ids of Trash and Junk, whose mail appears only in these folders. */
function discardedMailboxIds(accountId: Id): Id[] {
  return mailboxesOf(accountId)
    .filter(({ role }) => role === 'trash' || role === 'junk')
    .map(({ id }) => id);
}

/* Returns the ids of Sent and Drafts. */
export function authoredMailboxIds(accountId: Id): Id[] {
  return ['sent', 'drafts'].flatMap((role) => mailboxOf(role, accountId)?.id ?? []);
}

/* Returns the items that pass the test, or all if none does. */
export function preferring<T>(items: T[], test: (item: T) => boolean): T[] {
  return items.some(test) ? items.filter(test) : items;
}

function isOutside(mailboxIds: Id[], email: EmailSummary): boolean {
  return Object.keys(email.mailboxIds).some((id) => !mailboxIds.includes(id));
}

/* True if `other` is the same outgoing message: in Sent, or in Outbox. */
export function isCopyOf({ from, receivedAt }: EmailSummary, other: EmailSummary): boolean {
  return (
    !other.keywords.$draft &&
    other.from?.[0]?.email === from?.[0]?.email &&
    Math.abs(Date.parse(other.receivedAt) - Date.parse(receivedAt)) <= SUBMISSION_MS
  );
}

/* Until it is delivered, a message is both in Sent and, as another Email, in Outbox.  Outbox shows only the latter, and other
 * folders only the former. */
export function withoutQueuedCopies(emails: EmailSummary[]): EmailSummary[] {
  const outbox = outboxOf(list.accountId)?.id;

  if (!outbox) return emails;
  const isPreferred = (email: EmailSummary): boolean => isOutside([outbox], email) !== (outbox === list.mailbox);
  const hasPreferredCopy = (email: EmailSummary): boolean =>
    emails.some((other) => isPreferred(other) && isCopyOf(email, other));

  return emails.filter((email) => isPreferred(email) || email.keywords.$draft || !hasPreferredCopy(email));
}

/* Leaves out the Emails in Trash and Junk, unless that folder is open or there are no others. */
function withoutDiscarded(emails: EmailSummary[]): EmailSummary[] {
  const hidden = discardedMailboxIds(list.accountId).filter((id) => id !== list.mailbox);

  return preferring(emails, (email) => isOutside(hidden, email));
}

/* Returns the cached Emails for which a thread is in the list, and to which an action applies: those in the folder, those with
 * the label or a star, or the matches of the search.  Of a conversation that is open without being listed, its received mail. */
export function listedEmailsOf(thread: Id): EmailSummary[] {
  const all = emailsOf(thread);
  const matches = list.matches.get(thread)?.ids;
  const listed = all.filter((email) => (list.isSearch ? matches?.includes(email.id) : list.holds?.(email)));

  if (listed.length || matches?.length) return listed;
  return preferring(withoutDiscarded(all), (email) => isOutside(authoredMailboxIds(list.accountId), email));
}

/* Returns the cached Emails that a row counts, and whose stars, labels and unread marks it shows. */
export function shownEmailsOf(thread: Id): EmailSummary[] {
  const isApart = list.isSearch || discardedMailboxIds(list.accountId).includes(list.mailbox ?? '');

  return isApart ? listedEmailsOf(thread) : withoutDiscarded(emailsOf(thread));
}

export function queryOf({ accountId, folder, keyword }: View): ListQuery {
  if (folder)
    return {
      accountId,
      mailbox: folder.id,
      filter: { inMailbox: folder.id },
      properties: folder.role === 'snoozed' || folder.role === 'inbox' ? ['snoozed'] : [],
      holds: ({ mailboxIds }) => folder.id in mailboxIds,
    };
  if (!keyword) return { accountId };
  const discarded = discardedMailboxIds(accountId);
  return {
    accountId,
    filter: { hasKeyword: keyword, inMailboxOtherThan: discarded },
    holds: (email) => email.keywords[keyword] === true && isOutside(discarded, email),
  };
}
