/* Finds out whether another tab, browser or mail client has sent a draft.  Each has its own stored versions, so only the
 * Message-ID connects them: the draft was sent if a message that is no draft has it. */
import { DAY_MS, utcTime } from '../../time.ts';
import { sendingAccounts } from '../identities.ts';
import { call } from '../jmap.ts';
import { BATCH_MAX } from '../queries.ts';
import type { Id } from '../types.ts';
import { editDraft } from './drafts.ts';
import { updateDraft } from './state.ts';
import type { Draft } from './types.ts';

/* Returns the left side of a Message-ID, without what variantOf() has added. */
const stemOf = (messageId: string): string => messageId.replace(/(?:_[0-9a-f]{8}_)?@.*/, '');

/* Returns another Message-ID that still stands for the same draft. */
export function variantOf(messageId: string): string {
  return messageId.replace(/^[^@]*/, () => `${stemOf(messageId)}_${crypto.randomUUID().slice(0, 8)}_`);
}

/* Header fields have no index, so the search is confined to recent mail, with a day to spare for wrong clocks. */
async function sentVersionsIn(accountId: Id, { messageId, begunAt, cancelledIds }: Draft): Promise<Id[]> {
  const stem = stemOf(messageId);
  const isVersion = (other: string): boolean => stemOf(other) === stem && !cancelledIds?.includes(other);
  const after = utcTime(new Date((begunAt ? Date.parse(begunAt) : Date.now()) - DAY_MS));
  const [, { list }] = await call(
    ['Email/query', { accountId, filter: { header: ['Message-ID', stem], notKeyword: '$draft', after }, limit: BATCH_MAX }],
    ['Email/get', { accountId, '#ids': { resultOf: '0', name: 'Email/query', path: '/ids' }, properties: ['messageId'] }],
  );

  return list.filter((email) => email.messageId?.some(isVersion)).map(({ id }) => id);
}

/* Reopens the composer with a notice if the draft has been sent.  It may have been sent from another of the user's accounts, but
 * one that is unavailable must not hold up the mail of this one. */
export async function stopIfSentElsewhere(draft: Draft): Promise<void> {
  const { id, stored, accountId } = draft;

  if (!stored) return; // nobody else has seen it
  const others = sendingAccounts().filter((other) => other !== accountId);
  const searches = [sentVersionsIn(accountId, draft), ...others.map((other) => sentVersionsIn(other, draft).catch(() => []))];
  const sent = (await Promise.all(searches)).flat();

  if (!sent.length) return;
  if (sent.includes(stored.id)) updateDraft(id, { stored: undefined }); // it is the copy in Sent now, which must stay
  updateDraft(id, { state: 'open', isMinimized: false, until: undefined, isSentElsewhere: true });
}

export function continueAsNew({ id, messageId }: Draft): void {
  updateDraft(id, { isSentElsewhere: false });
  editDraft(id, { messageId: messageId.replace(/^[^@]*/, crypto.randomUUID()) });
}
