/* The Email (RFC 8621 4.6) that a draft is stored as.
 *
 *     multipart/mixed
 *         multipart/alternative
 *             text/plain             says the same as the HTML
 *             multipart/related
 *                 text/html
 *                 inline images
 *         attachments
 *
 * A multipart that would have one part is left out. */

import { utcTime } from '../../time.ts';
import { textOfHtml } from '../html_text.ts';
import { findIdentity, findWildcard, identitiesOf } from '../identities.ts';
import { importanceFields } from '../importance.ts';
import type { Address, Identity } from '../types.ts';
import { FORWARDED_ID } from './answered.ts';
import { shownCids } from './markup.ts';
import type { Content, Draft, DraftFile } from './types.ts';

/* Selects limited-quirks mode, in which the sliced images and spacers of a quoted table leave no gaps. */
const DOCTYPE =
  '<!DOCTYPE html PUBLIC "-//W3C//DTD XHTML 1.0 Transitional//EN" "http://www.w3.org/TR/xhtml1/DTD/xhtml1-transitional.dtd">';

export function identityOf({
  accountId,
  identityId,
  from,
}: Pick<Content, 'accountId' | 'identityId' | 'from'>): Identity | undefined {
  const all = identitiesOf(accountId);

  return (
    all.find(({ id }) => id === identityId) ??
    (from && (findIdentity(all, from.email) ?? findWildcard(all, from.email))) ??
    all[0]
  );
}

/* Returns the From of an identity.  That of a catch-all has the user's own local part. */
export function addressOf({ name, email }: Identity, user: string): Address {
  return { name: name || null, email: email.replace(/^\*/, () => user.replace(/@[^@]*$/, '')) };
}

export function senderOf(draft: Draft): Address {
  const identity = identityOf(draft);

  return draft.from ?? (identity ? addressOf(identity, draft.user) : { name: null, email: draft.user });
}

export function attachmentsOf({ html, files }: Content): DraftFile[] {
  return files.filter(({ isInline }) => !isInline || html === undefined);
}

/* Returns the inline images that the HTML still shows. */
export function imagesOf({ html, files }: Content): DraftFile[] {
  const shown = shownCids(html ?? '');

  return files.filter(({ isInline, cid }) => isInline && cid && shown.has(cid));
}

/* Returns the files that are sent, in the order in which the Email lists them as `attachments`. */
export function sentFiles(draft: Content): DraftFile[] {
  return [...imagesOf(draft), ...attachmentsOf(draft)];
}

function partsOf(files: DraftFile[], disposition: string): object[] {
  return files
    .filter(({ blobId }) => blobId)
    .map(({ blobId, name, type, contentType, cid, location }) => ({
      blobId,
      name,
      cid,
      location,
      disposition,
      ...(contentType ? { 'header:Content-Type': contentType } : { type: type || 'application/octet-stream' }),
    }));
}

function multipart(subtype: string, first: object, others: object[]): object {
  return others.length ? { type: `multipart/${subtype}`, subParts: [first, ...others] } : first;
}

async function bodyOf(draft: Draft): Promise<object> {
  const { html } = draft;
  const page = html === undefined ? undefined : `${DOCTYPE}\n<html><body>${html}</body></html>\n`;
  const related = multipart('related', { partId: 'html', type: 'text/html' }, partsOf(imagesOf(draft), 'inline'));
  const alternative = multipart('alternative', { partId: 'text', type: 'text/plain' }, page ? [related] : []);

  return {
    bodyValues: page
      ? { text: { value: `${await textOfHtml(page)}\n` }, html: { value: page } }
      : { text: { value: draft.text } },
    bodyStructure: multipart('mixed', alternative, partsOf(attachmentsOf(draft), 'attachment')),
  };
}

/* Leaves out the files that have not been uploaded. */
export async function emailOf(draft: Draft): Promise<object> {
  const { to, cc, bcc, subject, inReplyTo, references, messageId } = draft;

  return {
    from: [senderOf(draft)],
    replyTo: draft.replyTo ?? identityOf(draft)?.replyTo,
    to,
    cc,
    bcc,
    subject,
    inReplyTo,
    references,
    messageId: [messageId],
    sentAt: utcTime(new Date()),
    ...(draft.forwardedId && { [FORWARDED_ID]: draft.forwardedId }),
    ...(draft.importance && importanceFields(draft.importance)),
    ...(draft.wantsReceipt && { 'header:Disposition-Notification-To:asAddresses': [senderOf(draft)] }),
    keywords: { $draft: true, $seen: true },
    ...(await bodyOf(draft)),
  };
}
