/* Saves what the node answers to /get calls, and answers /get and Email/query from that while there is no network.  It knows
 * methods, not the requests of any view.
 *
 *     type       id            value
 *     Email      an Email's    the properties outside the body, merged over all responses
 *     Body       an Email's    the response to a request for body values
 *     Blob       a blob's      a part of a saved body; its id begins with that of its Email
 *     any other  ''            all objects of the type */
import { observable } from '../../observable.ts';
import type { BlobRef, Email, EmailSummary, Id } from '../types.ts';
import { type Transaction, transact } from './database.ts';
import { type Arguments, type Invocation, NotSaved, queryEmails, resolveReferences, threadsOf } from './local_query.ts';

export interface SavedEmail extends EmailSummary {
  savedAt: number; // ms since 1970
  bodySavedAt?: number;
}

const BLOB_MAX = 5 << 20; // bytes
const UNSAVED_TYPES = ['Thread', 'PushSubscription', 'EmailSubmission', 'SearchSnippet'];
const BODY_PROPERTIES = ['bodyValues', 'bodyStructure', 'textBody', 'htmlBody', 'attachments'];
const OFFLINE_STATE = 'offline';

/* The Email state of the last response. */
export const emailState = observable('');
/* The last failure to save, such as a full disk. */
export const savingError = observable<unknown>(undefined);

const wantsBody = (args: Arguments): boolean =>
  Boolean(args.fetchTextBodyValues || args.fetchHTMLBodyValues || args.fetchAllBodyValues);
const arrayOf = <T>(value: unknown): T[] => (Array.isArray(value) ? value : []);

/* Saving. ----------------------------------------------------------------------------------------------------------- */

async function saveEmail(t: Transaction, accountId: Id, email: Email, hasBody: boolean): Promise<void> {
  const summary = Object.fromEntries(Object.entries(email).filter(([name]) => !BODY_PROPERTIES.includes(name)));
  const old = await t.get<SavedEmail>(['Email', accountId, email.id]);
  const now = Date.now();

  t.put(['Email', accountId, email.id], { ...old, ...summary, savedAt: now, ...(hasBody && { bodySavedAt: now }) });
  if (!hasBody) return;
  const oldBody = await t.get<Email>(['Body', accountId, email.id]);
  const whole = Object.entries(oldBody?.bodyValues ?? {}).filter(([, { isTruncated }]) => !isTruncated);
  const bodyValues = { ...oldBody?.bodyValues, ...email.bodyValues, ...Object.fromEntries(whole) };

  t.put(['Body', accountId, email.id], { ...oldBody, ...email, bodyValues });
}

export function forgetBody(t: Transaction, accountId: Id, id: Id): void {
  t.delete(['Body', accountId, id]);
  t.delete(['Blob', accountId, id]);
}

export function forgetEmail(t: Transaction, accountId: Id, id: Id): void {
  t.delete(['Email', accountId, id]);
  forgetBody(t, accountId, id);
}

async function saveResponse(t: Transaction, [name, response]: Invocation, args: Arguments): Promise<void> {
  const type = name.match(/^(\w+)\/get$/)?.[1];
  const accountId = String(response.accountId);

  if (type === 'Email') {
    await Promise.all(arrayOf<Email>(response.list).map((email) => saveEmail(t, accountId, email, wantsBody(args))));
    for (const id of arrayOf<Id>(response.notFound).filter(Boolean)) forgetEmail(t, accountId, id);
  } else if (type && !UNSAVED_TYPES.includes(type) && !args.ids && !args['#ids']) {
    const old = await t.get<{ id: Id }[]>([type, accountId, '']);
    const oldById = new Map(old?.map((object) => [object.id, object]));
    const merged = arrayOf<{ id: Id }>(response.list).map((object) => ({ ...oldById.get(object.id), ...object }));

    t.put([type, accountId, ''], merged);
  }
}

export async function saveResponses(calls: Invocation[], responses: Invocation[]): Promise<void> {
  const copies = structuredClone(responses); // the caller may change them

  await transact('readwrite', async (t) => {
    for (const response of copies) await saveResponse(t, response, calls.find(([, , id]) => id === response[2])?.[1] ?? {});
  }).catch(savingError.set);
  for (const [name, { accountId, state }] of copies) if (name === 'Email/get') emailState.set(`${accountId} ${state}`);
}

export async function saveBlob({ accountId, blobId }: BlobRef, blob: Blob): Promise<void> {
  if (blob.size > BLOB_MAX) return;
  await transact('readwrite', async (t) => {
    const email = await t.get<SavedEmail>(['Email', accountId, blobId.replace(/-.*/, '')]);

    if (email?.bodySavedAt) t.put(['Blob', accountId, blobId], blob);
  }).catch(savingError.set);
}

/* Answering. -------------------------------------------------------------------------------------------------------- */

/* Returns the Emails of which enough is known to list them. */
async function listedEmails(t: Transaction, accountId: Id): Promise<SavedEmail[]> {
  const all = await t.getAll<SavedEmail>('Email', accountId);

  return all.filter(({ threadId, mailboxIds, keywords, receivedAt }) => threadId && mailboxIds && keywords && receivedAt);
}

async function getEmail(t: Transaction, accountId: Id, id: Id, args: Arguments): Promise<object> {
  const summary = await t.get<SavedEmail>(['Email', accountId, id]);
  const body = summary?.bodySavedAt && wantsBody(args) ? await t.get<Email>(['Body', accountId, id]) : undefined;
  const isCut = !args.maxBodyValueBytes && Object.values(body?.bodyValues ?? {}).some(({ isTruncated }) => isTruncated);

  // `notFound` would claim that the message was deleted.
  if (!summary || (wantsBody(args) && (!body || isCut))) throw new NotSaved(id);
  return { ...body, ...summary };
}

async function getObjects(t: Transaction, type: string, accountId: Id, args: Arguments): Promise<object[]> {
  const ids = arrayOf<Id>(args.ids);

  if (type === 'Email') return Promise.all(ids.map((id) => getEmail(t, accountId, id, args)));
  if (type === 'Thread') {
    const threads = threadsOf(await listedEmails(t, accountId));

    if (!ids.every((id) => threads.has(id))) throw new NotSaved(type);
    return ids.map((id) => ({ id, emailIds: threads.get(id)?.map((email) => email.id) }));
  }
  const all = await t.get<{ id: Id }[]>([type, accountId, '']);
  if (!all) throw new NotSaved(type);
  return all.filter(({ id }) => !args.ids || ids.includes(id));
}

/* Supports the conditions that compare one property, such as `role`. */
async function queryMailboxes(t: Transaction, accountId: Id, filter: Arguments): Promise<Id[]> {
  const all = await t.get<(Arguments & { id: Id })[]>(['Mailbox', accountId, '']);
  const conditions = Object.entries(filter);

  if (!all?.every((mailbox) => conditions.every(([name]) => name in mailbox))) throw new NotSaved('Mailbox');
  return all.filter((mailbox) => conditions.every(([name, value]) => mailbox[name] === value)).map(({ id }) => id);
}

async function answer(t: Transaction, name: string, args: Arguments): Promise<Arguments> {
  const [type = '', method] = name.split('/');
  const accountId = String(args.accountId);

  if (name === 'Core/echo') return args;
  if (name === 'Mailbox/query') return { accountId, ids: await queryMailboxes(t, accountId, Object(args.filter)) };
  if (name === 'Email/query') return { accountId, ...queryEmails(await listedEmails(t, accountId), args) };
  if (name === 'SearchSnippet/get') return { accountId, list: [] };
  if (method !== 'get') throw new NotSaved(name);
  return { accountId, state: OFFLINE_STATE, list: await getObjects(t, type, accountId, args), notFound: [] };
}

/* Returns undefined unless all calls can be answered. */
export async function answerCalls(calls: Invocation[]): Promise<Invocation[] | undefined> {
  try {
    return await transact('readonly', async (t) => {
      const responses: Invocation[] = [];

      for (const [name, args, id] of calls)
        responses.push([name, await answer(t, name, resolveReferences(args, responses)), id]);
      return responses;
    });
  } catch (error) {
    if (error instanceof NotSaved) return undefined;
    throw error;
  }
}

export function savedBlob({ accountId, blobId }: BlobRef): Promise<Blob | undefined> {
  return transact('readonly', (t) => t.get<Blob>(['Blob', accountId, blobId]));
}
