/* Creates drafts, and restores those that the browser has kept. */
import { me } from '../../node.ts';
import { loadIdentities, sendingAccountFor } from '../identities.ts';
import { loadSession } from '../jmap.ts';
import { route } from '../location.ts';
import { preferences } from '../preferences.ts';
import type { Id, Identity } from '../types.ts';
import { distinct } from './addresses.ts';
import { closeDraft, scheduleSave } from './drafts.ts';
import { extractImages, startUploads } from './files.ts';
import { htmlOfText } from './markup.ts';
import { resumeSend } from './outbox.ts';
import { signatureHtml, signatureText } from './signature.ts';
import { addDraft, dropDraft, findDraft, lockDraft } from './state.ts';
import { loadLocal } from './storage.ts';
import type { Body, Draft, NewMessage } from './types.ts';

export type DraftStart = Partial<Draft> & { accountId: Id };

export function prefersPlainText(): boolean {
  return preferences.get()['compose-format'] === 'text';
}

/* Opens a composer with this content. */
export function openDraft({ messageId, ...start }: DraftStart): void {
  const user = me.get()?.user ?? '';
  const id = crypto.randomUUID();

  lockDraft(id);
  addDraft({
    id,
    user,
    state: 'open',
    to: [],
    cc: [],
    bcc: [],
    subject: '',
    text: '',
    files: [],
    messageId: messageId ?? `${crypto.randomUUID()}@${user.replace(/.*@/, '')}`,
    begunAt: new Date().toISOString(),
    revision: 0,
    savedRevision: 0,
    ...start,
  });
  startUploads(id);
}

/* Opens a composer for a new message from `identity`.  Its body is start.text, the signature, and `below`, which also
 * determines the format. */
export async function openSigned(start: DraftStart, identity: Identity | undefined, below: Body): Promise<void> {
  const { text = '', bcc = [], files = [] } = start;
  const signed = { ...start, identityId: identity?.id, bcc: distinct([...bcc, ...(identity?.bcc ?? [])]) };

  if (below.html === undefined) return openDraft({ ...signed, text: text + (await signatureText(identity)) + below.text });
  const { html, files: images } = extractImages(htmlOfText(text) + (await signatureHtml(identity)) + below.html);

  return openDraft({ ...signed, text: '', html, files: [...files, ...images] });
}

/* While a delegated account is open, the message is from that account. */
export async function compose(message: NewMessage): Promise<void> {
  await loadSession();
  const accountId = sendingAccountFor(message.accountId ?? route.get().accountId);
  const [identity] = await loadIdentities(accountId).catch(() => []); // retried when the draft is saved

  await openSigned({ ...message, accountId }, identity, { text: '', html: prefersPlainText() ? undefined : '' });
}

/* Continues with each local draft where it was when its page was closed. */
export async function restoreDrafts(user: string): Promise<void> {
  for (const draft of await loadLocal(user)) {
    const { id, state } = draft;

    if (findDraft(id) || !(await lockDraft(id)) || findDraft(id)) continue;
    addDraft(draft);
    if (state === 'sending') resumeSend(id);
    else if (state === 'closing') closeDraft(id);
    else if (state === 'sent') dropDraft(id);
    else startUploads(id).then(() => scheduleSave(id, 0));
  }
}
