/* The Drafts and Sent mailboxes of an account. */
import { call, callSet } from '../jmap.ts';
import type { Id, Mailbox } from '../types.ts';

interface SpecialMailboxes {
  drafts: Id;
  sent: Id;
}

const known = new Map<Id, SpecialMailboxes>();

async function findOrCreate(accountId: Id, all: Mailbox[], role: string, name: string): Promise<Id> {
  const found = all.find((box) => box.role === role) ?? all.find((box) => box.name === name && !box.parentId);

  if (found) return found.id;
  const { created } = await callSet('Mailbox/set', { accountId, create: { box: { name } } });

  return created?.box?.id ?? '';
}

/* Creates the mailboxes if necessary. */
export async function specialMailboxes(accountId: Id): Promise<SpecialMailboxes> {
  let boxes = known.get(accountId);

  if (!boxes) {
    const [{ list }] = await call(['Mailbox/get', { accountId, properties: ['role', 'name', 'parentId'] }]);

    boxes = {
      drafts: await findOrCreate(accountId, list, 'drafts', 'Drafts'),
      sent: await findOrCreate(accountId, list, 'sent', 'Sent'),
    };
    known.set(accountId, boxes);
  }
  return boxes;
}
