/* Creating folders. */
import { t } from '../../i18n.ts';
import { RequestError } from '../../node.ts';
import { callSet } from '../jmap.ts';
import { findMailbox, loadMailboxes, mailboxesOf, mailboxOf } from '../store.ts';
import type { Id, Mailbox } from '../types.ts';

function findChild(accountId: Id, parentId: Id | null, name: string): Mailbox | undefined {
  return mailboxesOf(accountId).find((folder) => folder.parentId === parentId && folder.name === name.normalize());
}

async function create(accountId: Id, properties: Partial<Mailbox>): Promise<Mailbox> {
  const { created } = await callSet('Mailbox/set', { accountId, create: { new: properties } });
  const id = created?.new?.id;

  await loadMailboxes(accountId);
  const folder = findMailbox(id, accountId);
  if (!folder) throw new RequestError(t('This folder no longer exists.'));
  return folder;
}

/* `path` may have several levels, as in "Projects/2026"; missing parents are created too. */
export async function createFolder(accountId: Id, path: string, parentId: Id | null = null): Promise<Mailbox> {
  const [name, ...below] = path
    .split('/')
    .map((level) => level.trim())
    .filter(Boolean);

  if (!name) throw new RequestError(t('A folder needs a name.'));
  const existing = findChild(accountId, parentId, name);
  if (existing && !below.length) throw new RequestError(t('The folder {name} already exists.', { name }));
  const folder = existing ?? (await create(accountId, { name, parentId }));
  return below.length ? createFolder(accountId, below.join('/'), folder.id) : folder;
}

const ROLE_NAMES = { archive: 'Archive', junk: 'Junk', trash: 'Trash' };

export type FilingRole = keyof typeof ROLE_NAMES;

/* Returns the folder with a role, or else the one with its usual name. */
export function findFilingFolder(accountId: Id, role: FilingRole): Mailbox | undefined {
  return mailboxOf(role, accountId) ?? findChild(accountId, null, ROLE_NAMES[role]);
}

/* As findFilingFolder(), but creates a missing folder. */
export async function filingFolder(accountId: Id, role: FilingRole): Promise<Mailbox> {
  return findFilingFolder(accountId, role) ?? create(accountId, { name: ROLE_NAMES[role], role });
}
