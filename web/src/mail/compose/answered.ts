/* Keeps $answered and $forwarded true to what was sent.  A stored draft and a queued message name their original in the header,
 * by In-Reply-To or, as in Thunderbird, by X-Forwarded-Message-Id. */
import { call, callSet } from '../jmap.ts';
import { BATCH_MAX } from '../queries.ts';
import { changeMail } from '../store.ts';
import type { Email, Id } from '../types.ts';
import type { Answered, EmailRef } from './types.ts';

export const FORWARDED_ID = 'header:X-Forwarded-Message-Id:asMessageIds';

type Header = Pick<Email, 'id' | 'accountId' | 'keywords' | 'messageId' | 'inReplyTo' | typeof FORWARDED_ID>;

const PROPERTIES = ['keywords', 'messageId', 'inReplyTo', FORWARDED_ID];

function originOf(email: Header): { messageId?: string; keyword: Answered['keyword'] } {
  const forwarded = email[FORWARDED_ID]?.[0];

  return { messageId: forwarded ?? email.inReplyTo?.[0], keyword: forwarded ? '$forwarded' : '$answered' };
}

async function threadOf({ accountId, id }: EmailRef): Promise<Header[]> {
  const [, , { list }] = await call(
    ['Email/get', { accountId, ids: [id], properties: ['threadId'] }],
    ['Thread/get', { accountId, '#ids': { resultOf: '0', name: 'Email/get', path: '/list/*/threadId' } }],
    [
      'Email/get',
      { accountId, '#ids': { resultOf: '1', name: 'Thread/get', path: '/list/*/emailIds' }, properties: PROPERTIES },
    ],
  );

  return list;
}

/* Header fields have no index, so this is slow in a large account. */
async function search(accountId: Id, field: string, messageId: string): Promise<Header[]> {
  const [, { list }] = await call(
    ['Email/query', { accountId, filter: { header: [field, messageId] }, limit: BATCH_MAX }],
    ['Email/get', { accountId, '#ids': { resultOf: '0', name: 'Email/query', path: '/ids' }, properties: PROPERTIES }],
  );

  return list;
}

/* Returns the message that a stored Email answers or forwards, if its account has it. */
export async function findOriginal(response: EmailRef): Promise<Answered | undefined> {
  const { accountId, id } = response;
  const thread = await threadOf(response);
  const email = thread.find((other) => other.id === id);
  const { messageId, keyword = '$answered' } = email ? originOf(email) : {};

  if (!messageId) return undefined;
  const isOriginal = (other: Header): boolean => other.messageId?.[0] === messageId;
  const original = thread.find(isOriginal) ?? (await search(accountId, 'Message-ID', messageId)).find(isOriginal);

  return original && { accountId, id: original.id, keyword };
}

async function setKeyword({ accountId, id, keyword }: Answered, value: true | null): Promise<void> {
  await changeMail(() => callSet('Email/set', { accountId, update: { [id]: { [`keywords/${keyword}`]: value } } }));
}

/* Returns the original, unless it had the keyword already. */
export async function markAnswered(original: Answered | undefined): Promise<Answered | undefined> {
  if (!original) return undefined;
  const [{ list }] = await call(['Email/get', { accountId: original.accountId, ids: [original.id], properties: ['keywords'] }]);

  if (list[0]?.keywords[original.keyword]) return undefined;
  await setKeyword(original, true);
  return original;
}

/* Takes the keyword back after a cancellation, unless another response than `cancelled`, a Message-ID, has earned it. */
export async function unmarkAnswered(original: Answered | undefined, cancelled?: string): Promise<void> {
  if (!original) return;
  const { accountId, id, keyword } = original;
  const thread = await threadOf(original);
  const messageId = thread.find((email) => email.id === id)?.messageId?.[0];
  const isOther = (email: Header): boolean =>
    !email.keywords.$draft &&
    email.messageId?.[0] !== cancelled &&
    originOf(email).keyword === keyword &&
    originOf(email).messageId === messageId;
  const responses =
    keyword === '$forwarded' && messageId ? await search(accountId, 'X-Forwarded-Message-Id', messageId) : thread;

  if (!messageId || !responses.some(isOther)) await setKeyword(original, null);
}

/* For an Email that is about to leave Outbox: returns the function to call once its sending is cancelled. */
export async function prepareUnmark(queued: EmailRef): Promise<() => Promise<void>> {
  const [original, [{ list }]] = await Promise.all([
    findOriginal(queued),
    call(['Email/get', { accountId: queued.accountId, ids: [queued.id], properties: ['messageId'] }]),
  ]);

  return () => unmarkAnswered(original, list[0]?.messageId?.[0]);
}
