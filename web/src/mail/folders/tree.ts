/* How folders are named, ordered and nested, and what the user may do with them. */
import { Archive, Clock, File, Folder, Inbox, OctagonAlert, Send, SendHorizontal, Trash2 } from 'lucide-static';

import { folderName } from '../../format.ts';
import { locale, t } from '../../i18n.ts';
import { ownAccountId, session } from '../jmap.ts';
import type { Place } from '../location.ts';
import { findMailbox, mailboxesOf } from '../store.ts';
import type { EmailSummary, Id, Mailbox } from '../types.ts';

export interface FolderNode {
  folder: Mailbox;
  depth: number;
  children: FolderNode[];
}

/* In the order of the sidebar. */
const ROLE_ICONS = new Map<string | null, string>([
  ['inbox', Inbox],
  ['snoozed', Clock],
  ['drafts', File],
  ['sent', Send],
  ['archive', Archive],
  ['junk', OctagonAlert],
  ['trash', Trash2],
]);
const ROLES = [...ROLE_ICONS.keys()];

const collator = new Intl.Collator(locale, { numeric: true });

/* Outbox has no role.  It shows queued mail, and moving a message out of it cancels the delivery (queue/outbound/outbox.h). */
export function isOutbox({ parentId, name }: Mailbox): boolean {
  return !parentId && name === 'Outbox';
}

export function isQueued({ accountId, mailboxIds }: EmailSummary): boolean {
  return (outboxOf(accountId)?.id ?? '') in mailboxIds;
}

export function isInRole({ accountId, mailboxIds }: EmailSummary, role: string): boolean {
  return mailboxesOf(accountId).some((mailbox) => mailbox.role === role && mailbox.id in mailboxIds);
}

export function isOutgoing(email: EmailSummary): boolean {
  return isInRole(email, 'sent') || isQueued(email);
}

export function outboxOf(accountId: Id): Mailbox | undefined {
  return mailboxesOf(accountId).find(isOutbox);
}

/* Translates the names that the server gives to its own folders. */
export function nameOf(folder: Mailbox): string {
  const { role, name } = folder;

  if (isOutbox(folder)) return t('Outbox');
  return role === name.toLowerCase() ? folderName(name) : name;
}

/* "Projects / 2026" */
export function pathOf(folder: Mailbox): string {
  const parent = findMailbox(folder.parentId ?? undefined, folder.accountId);

  return parent ? `${pathOf(parent)} / ${nameOf(folder)}` : nameOf(folder);
}

/* "INBOX/Projects/2026", as IMAP and Sieve name the folder. */
export function imapNameOf({ accountId, parentId, name }: Mailbox): string {
  const parent = findMailbox(parentId ?? undefined, accountId);

  return parent ? `${imapNameOf(parent)}/${name}` : name;
}

export function iconOf(folder: Mailbox): string {
  return ROLE_ICONS.get(folder.role) ?? (isOutbox(folder) ? SendHorizontal : Folder);
}

export function placeOf({ accountId, id, role }: Mailbox): Place {
  return accountId === ownAccountId() ? { view: role === 'inbox' ? '' : id } : { accountId, view: id };
}

function rank({ role }: Mailbox): number {
  return ROLE_ICONS.has(role) ? ROLES.indexOf(role) : ROLES.length;
}

/* Returns the top-level folders of an account.  In a shared account, these include folders whose parent is not shared. */
export function folderTree(accountId: Id): FolderNode[] {
  const all = mailboxesOf(accountId).sort((a, b) => rank(a) - rank(b) || collator.compare(a.name, b.name));
  const children = new Map<Id | null, Mailbox[]>(all.map(({ id }) => [id, []]));
  const roots: Mailbox[] = [];

  function nodeOf(folder: Mailbox, depth: number): FolderNode {
    return { folder, depth, children: (children.get(folder.id) ?? []).map((child) => nodeOf(child, depth + 1)) };
  }

  for (const folder of all) (children.get(folder.parentId) ?? roots).push(folder);
  return roots.map((folder) => nodeOf(folder, 0));
}

/* Lists each folder before its children. */
export function flatten(nodes: FolderNode[]): FolderNode[] {
  return nodes.flatMap((node) => [node, ...flatten(node.children)]);
}

/* Returns a folder and all folders below it. */
export function subtreeOf({ accountId, id }: Mailbox): Mailbox[] {
  const top = flatten(folderTree(accountId)).filter(({ folder }) => folder.id === id);

  return flatten(top).map(({ folder }) => folder);
}

/* Returns the shared and delegated accounts, by name. */
export function otherAccountIds(): Id[] {
  return Object.keys(session.get()?.accounts ?? {})
    .filter((id) => id !== ownAccountId())
    .sort((a, b) => Number(isShared(b)) - Number(isShared(a)) || collator.compare(accountName(a), accountName(b)));
}

/* Returns those of them that are a team's, with the user as a member. */
export function sharedMailboxIds(): Id[] {
  return otherAccountIds().filter(isShared);
}

function isShared(accountId: Id): boolean {
  return Boolean(session.get()?.accounts[accountId]?.isSharedMailbox);
}

export function accountName(accountId: Id): string {
  return session.get()?.accounts[accountId]?.name ?? '';
}

export function mayCreateTopLevel(accountId: Id): boolean {
  const capabilities = session.get()?.accounts[accountId]?.accountCapabilities;

  return capabilities?.['urn:ietf:params:jmap:mail']?.mayCreateTopLevelMailbox === true;
}
