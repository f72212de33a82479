/* Prepares the composer for a reply, a forward, a stored draft, or a message that is sent again. */
import { date } from '../../format.ts';
import { t } from '../../i18n.ts';
import { RequestError } from '../../node.ts';
import { filesOf, type MailFile, partText, sourceOf, untruncated } from '../body.ts';
import { isOutgoing } from '../folders/tree.ts';
import { quote, textOfHtml } from '../html_text.ts';
import { identityFor, isOwnAddress, isSameAddress, loadIdentities, sendingAccountFor } from '../identities.ts';
import { importanceOf } from '../importance.ts';
import type { Address, Email, Id, Identity } from '../types.ts';
import { distinct, formatAddress } from './addresses.ts';
import { FORWARDED_ID } from './answered.ts';
import { revealComposer } from './composer.tsx';
import { editDraft } from './drafts.ts';
import { fileOfPart } from './files.ts';
import { importHtml } from './import_html.ts';
import { ATTRIBUTION, blockquote, EMPTY_LINE, FORWARD, htmlOfLine, htmlOfText } from './markup.ts';
import { type DraftStart, openDraft, openSigned, prefersPlainText } from './open.ts';
import { dropDraft, isUntouched, localDrafts } from './state.ts';
import type { Draft } from './types.ts';

const EDITABLE_MAX = 2_000_000; // characters of HTML; the editor is too slow with more
const REPLY_PREFIX = /^\s*(?:(?:re|aw|sv|antw)\s*(?:\[\d+\])?\s*:\s*)+/i;
const FORWARD_PREFIX = /^\s*(?:(?:fwd?|wg|tr|rv)\s*:\s*)+/i;

const hasHtml = ({ htmlBody }: Email): boolean => htmlBody.some(({ type }) => type === 'text/html');

/* Returns the text of what the user has read: the message's own text alternative may say something else. */
async function textOf(email: Email): Promise<string> {
  const texts: string[] = [];

  for (const part of email.htmlBody) {
    const value = partText(email, part);

    if (value !== undefined) texts.push(part.type === 'text/html' ? await textOfHtml(value) : value);
  }
  return texts.map((text, i) => (i < texts.length - 1 ? text.trimEnd() : text)).join('\n\n');
}

/* Returns the body as one piece of HTML, and the files, of which it shows those with `isInline`. */
async function htmlOf(email: Email): Promise<{ html: string; files: MailFile[] }> {
  const files = filesOf(email);
  let html = '';

  for (const part of email.htmlBody) {
    const value = partText(email, part);
    const file = files.find(({ partId }) => partId === part.partId);

    if (value !== undefined) {
      html += part.type === 'text/html' ? await importHtml(value) : htmlOfText(value.trimEnd());
    } else if (file && !file.isInline && file.type.startsWith('image/')) {
      // An image between two texts, as Apple Mail sends it, keeps its place.
      Object.assign(file, { cid: `${crypto.randomUUID()}@inline`, isInline: true });
      html += `<div><img src="cid:${file.cid}" alt="" style="max-width: 100%"></div>`;
    }
  }
  return { html, files };
}

const formatList = (addresses?: Address[] | null): string => (addresses ?? []).map(formatAddress).join(', ');

/* Returns what all responses to `email` have in common.  A composer that was opened for another by mistake is closed. */
async function startOf(email: Email, keyword: '$answered' | '$forwarded'): Promise<[DraftStart, Identity | undefined]> {
  const { accountId, id, threadId: thread } = email;
  const identity = await identityFor(email).catch(() => undefined); // offline: the account's own address

  for (const draft of localDrafts.get()) if (draft.place?.thread === thread && isUntouched(draft)) dropDraft(draft.id);
  return [
    {
      accountId: sendingAccountFor(accountId),
      from: identity && { name: identity.name || null, email: identity.email },
      place: { accountId, thread },
      answers: { accountId, id, keyword },
    },
    identity,
  ];
}

function recipientsOf(
  email: Email,
  toAll: boolean,
  own?: Address,
): Pick<DraftStart, 'to' | 'cc' | 'redirect' | 'onlyRecipient'> {
  const isOwn = ({ email: address }: Address): boolean =>
    isOwnAddress(address) || isOwnAddress(address, email.accountId) || isSameAddress(address, own?.email ?? '');
  const others = (addresses?: Address[] | null): Address[] => distinct(addresses ?? []).filter((address) => !isOwn(address));
  const sender = email.from?.[0];
  const replyTo = others(email.replyTo);
  const authors = replyTo.length ? replyTo : others(email.from);
  // A reply to the user's own message goes to its recipients, and one to a note to themselves goes back to them.
  const to = [authors, others(email.to), others(email.cc), email.from ?? []].find((list) => list.length) ?? [];
  const isRedirected = sender && replyTo.some((address) => !isSameAddress(address.email, sender.email));
  const cc = toAll ? distinct(others([...(email.to ?? []), ...(email.cc ?? [])]), to) : [];
  const isOwnReply = isOutgoing(email) && Boolean(email.inReplyTo?.length);

  return {
    to,
    cc,
    onlyRecipient: toAll && isOwnReply && to.length + cc.length === 1 ? to[0] : undefined,
    redirect: isRedirected ? { sender, replyTo } : undefined,
  };
}

/* Returns to the reply that the user has begun; "Reply all" adds the other recipients to it. */
function continueReply({ id, to, cc, from }: Draft, email: Email, toAll: boolean): void {
  if (toAll) editDraft(id, { cc: distinct([...cc, ...(recipientsOf(email, true, from).cc ?? [])], to) });
  revealComposer(id);
}

export async function reply(shown: Email, toAll: boolean): Promise<void> {
  const begun = localDrafts
    .get()
    .find(({ state, answers }) => state === 'open' && answers?.id === shown.id && answers.keyword === '$answered');

  if (begun && !isUntouched(begun)) return continueReply(begun, shown, toAll);
  const email = await untruncated(shown);
  const quoted = prefersPlainText() ? undefined : await htmlOf(email);
  const [common, identity] = await startOf(email, '$answered');
  const attribution = t('On {date}, {sender} wrote:', {
    date: date(email.sentAt ?? email.receivedAt),
    sender: formatList(email.from),
  });
  const start = {
    ...common,
    ...recipientsOf(email, toAll, identity),
    subject: `Re: ${(email.subject ?? '').replace(REPLY_PREFIX, '')}`,
    inReplyTo: email.messageId,
    references: [...(email.references ?? email.inReplyTo ?? []), ...(email.messageId ?? [])], // RFC 5322 3.6.4
  };

  if (!quoted || quoted.html.length > EDITABLE_MAX)
    return openSigned(start, identity, { text: `\n\n${attribution}\n${quote((await textOf(email)).trimEnd())}\n` });
  const files = quoted.files.filter(({ isInline }) => isInline).map((file) => fileOfPart(file, start.accountId));
  const html = `<div class="${ATTRIBUTION}">${EMPTY_LINE}${htmlOfLine(attribution)}</div>${blockquote(quoted.html)}`;

  return openSigned({ ...start, files }, identity, { text: '', html });
}

async function startOfForward(email: Email, files: MailFile[]): Promise<[DraftStart, Identity | undefined]> {
  const [start, identity] = await startOf(email, '$forwarded');
  const subject = `Fwd: ${(email.subject ?? '').replace(FORWARD_PREFIX, '')}`;

  return [
    { ...start, subject, forwardedId: email.messageId, files: files.map((file) => fileOfPart(file, start.accountId)) },
    identity,
  ];
}

export async function forwardAsAttachment(email: Email): Promise<void> {
  await openSigned(...(await startOfForward(email, [sourceOf(email)])), {
    text: '',
    html: prefersPlainText() ? undefined : '',
  });
}

function forwardHeader({ from, to, cc, subject, sentAt, receivedAt }: Email): string[] {
  return [
    `---------- ${t('Forwarded message')} ----------`,
    from?.length ? t('From: {addresses}', { addresses: formatList(from) }) : '',
    t('Date: {date}', { date: date(sentAt ?? receivedAt) }),
    subject ? t('Subject: {subject}', { subject }) : '',
    to?.length ? t('To: {addresses}', { addresses: formatList(to) }) : '',
    cc?.length ? t('Cc: {addresses}', { addresses: formatList(cc) }) : '',
  ].filter(Boolean);
}

/* A message with HTML is forwarded with it, even for a user who prefers plain text. */
export async function forward(shown: Email): Promise<void> {
  const email = await untruncated(shown);
  const { html, files } = await htmlOf(email);
  const header = forwardHeader(email);

  if (html.length > EDITABLE_MAX) return forwardAsAttachment(email);
  const below =
    prefersPlainText() && !hasHtml(email)
      ? { text: `\n\n${header.join('\n')}\n\n${(await textOf(email)).trimEnd()}\n` }
      : { text: '', html: `<div class="${FORWARD}">${['', ...header, ''].map(htmlOfLine).join('')}${html}</div>` };

  return openSigned(...(await startOfForward(email, files)), below);
}

/* Returns what `shown` says and to whom, in the format that it has, for a draft in the account `into`. */
async function copyOf(shown: Email, into: Id): Promise<DraftStart> {
  const email = await untruncated(shown);
  const { html, files } = hasHtml(email) ? await htmlOf(email) : { html: undefined, files: filesOf(email) };

  return {
    accountId: into,
    replyTo: email.replyTo,
    to: email.to ?? [],
    cc: email.cc ?? [],
    bcc: email.bcc ?? [],
    subject: email.subject ?? '',
    inReplyTo: email.inReplyTo,
    references: email.references,
    forwardedId: email[FORWARDED_ID],
    importance: importanceOf(email),
    wantsReceipt: Boolean(email['header:Disposition-Notification-To:asAddresses']?.length),
    text: html === undefined ? await textOf(email) : '',
    html,
    files: files.map((file) => fileOfPart(file, into)),
  };
}

/* Opens a copy of a sent message as a new one.  Only a message that the user has really sent keeps its Reply-To. */
export async function sendAgain(email: Email): Promise<void> {
  const [copy, identity] = await Promise.all([copyOf(email, sendingAccountFor(email.accountId)), identityFor(email)]);

  openDraft({
    ...copy,
    identityId: identity?.id,
    from: identity && { name: identity.name || null, email: identity.email },
    replyTo: isOutgoing(email) && copy.accountId === email.accountId ? copy.replyTo : undefined,
  });
}

/* Resumes editing a stored draft. */
export async function resume(email: Email): Promise<void> {
  const { accountId, id, inReplyTo, threadId: thread } = email;
  const copy = await copyOf(email, accountId);

  await loadIdentities(accountId);
  const open = localDrafts.get().find(({ stored, state }) => state === 'open' && stored?.id === id);

  if (open) return revealComposer(open.id);
  if (sendingAccountFor(accountId) !== accountId)
    throw new RequestError(t('This draft belongs to an account that you cannot send from.'));
  return openDraft({
    ...copy,
    stored: { accountId, id },
    begunAt: email.receivedAt,
    place: inReplyTo ? { accountId, thread } : undefined,
    from: email.from?.[0],
    messageId: email.messageId?.[0],
  });
}
