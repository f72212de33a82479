/* Copies Emails to other accounts, and removes them from mailboxes.  The Emails of one call are all in the same account. */
import { call, callSet, checkSet } from './jmap.ts';
import { fetchSummaries, inBatches } from './queries.ts';
import type { EmailSummary, Id, IdSet, SetResponse } from './types.ts';

declare module './types.ts' {
  interface Responses {
    'Email/copy': SetResponse;
  }
}

function idSet(ids: Id[]): IdSet {
  return Object.fromEntries(ids.map((id) => [id, true]));
}

function pathsOf(mailboxIds: Id[]): string[] {
  return mailboxIds.map((id) => `mailboxIds/${id}`);
}

/* Copies Emails with their keywords and dates into the mailboxes targetsOf(email, index) of another account.  Resolves to the
 * copies, in the same order. */
export async function copyEmails(
  emails: EmailSummary[],
  accountId: Id,
  targetsOf: (email: EmailSummary, index: number) => Id[],
): Promise<EmailSummary[]> {
  const copies: EmailSummary[] = [];

  await inBatches([...emails.entries()], async (batch) => {
    const create = batch.map(([index, email]) => {
      const { id, keywords, receivedAt } = email;
      return [index, { id, keywords, receivedAt, mailboxIds: idSet(targetsOf(email, index)) }];
    });
    const [{ created, notCreated }] = await call([
      'Email/copy',
      { accountId, fromAccountId: emails[0]?.accountId, create: Object.fromEntries(create) },
    ]);
    const update: Record<Id, IdSet> = {};

    for (const [index, email] of batch) {
      const error = notCreated?.[index];
      const targets = targetsOf(email, index);
      const id = created?.[index]?.id ?? String(error?.existingId);

      if (error?.type === 'alreadyExists') update[id] = idSet(pathsOf(targets));
      else if (error) checkSet({ notCreated: { [index]: error } });
      copies.push({ ...email, accountId, id, mailboxIds: idSet(targets) });
    }
    if (Object.keys(update).length) await callSet('Email/set', { accountId, update });
  });
  return copies;
}

/* Removes Emails from the mailboxes sourcesOf(email), and destroys those that are in no other.  Asks the node where they are, so
 * that a stale cache cannot destroy a copy. */
export async function removeEmails(emails: EmailSummary[], sourcesOf: (email: EmailSummary) => Id[]): Promise<void> {
  const accountId = emails[0]?.accountId ?? '';

  await inBatches(emails, async (batch) => {
    const sources = new Map(batch.map((email) => [email.id, sourcesOf(email)]));
    const update: Record<Id, Record<string, null>> = {};
    const destroy: Id[] = [];

    for (const { id, mailboxIds } of await fetchSummaries(accountId, [...sources.keys()])) {
      const leaves = sources.get(id) ?? [];

      if (Object.keys(mailboxIds).every((mailbox) => leaves.includes(mailbox))) destroy.push(id);
      else update[id] = Object.fromEntries(pathsOf(leaves).map((path) => [path, null]));
    }
    await callSet('Email/set', { accountId, update, destroy });
  });
}
