/* Changes of a draft that rewrite its body: another format, or another sender. */
import { showDialog } from '../../dialog.tsx';
import { t } from '../../i18n.ts';
import { textOfHtml } from '../html_text.ts';
import type { Identity } from '../types.ts';
import { distinct } from './addresses.ts';
import { editDraft } from './drafts.ts';
import { addFiles, extractImages } from './files.ts';
import { htmlOfText, parseInert, SIGNATURE } from './markup.ts';
import { identityOf, sentFiles } from './mime.ts';
import { signatureHtml, signatureText, swapInHtml, swapInText } from './signature.ts';
import { findDraft } from './state.ts';
import type { Draft } from './types.ts';

/* Inline images become attachments, except those of the signature. */
async function convertToText(draft: Draft, html: string): Promise<void> {
  const own = swapInHtml(html, await signatureHtml(identityOf(draft)), '');
  const isFormatted = parseInert(own).content.querySelector(`:not(div, br, blockquote, a, .${SIGNATURE} *), div[style]`);
  const question = {
    title: t('Switch to plain text?'),
    text: t('The formatting will be lost, and inline images will become attachments.'),
    yes: t('Convert'),
  };

  if (isFormatted && !(await showDialog(question))) return;
  const text = await textOfHtml(html);
  const files = sentFiles({ ...(findDraft(draft.id) ?? draft), html: own }).map((file) => ({ ...file, isInline: false }));
  const hasOwnText = parseInert(html).content.firstElementChild?.textContent?.trim() && !text.startsWith('-- \n');

  editDraft(draft.id, { html: undefined, text: text && !hasOwnText ? `\n\n${text}` : text, files });
}

export async function toggleFormat(draft: Draft): Promise<void> {
  if (draft.html !== undefined) await convertToText(draft, draft.html);
  else
    editDraft(draft.id, {
      html: htmlOfText(draft.text),
      text: '',
      files: draft.files.map((file) => ({ ...file, isInline: false })),
    });
}

/* Also changes the signature and the automatic Bcc.  An identity of another account takes the draft there. */
export async function changeIdentity(id: string, old: Identity | undefined, next: Identity): Promise<void> {
  const sign = findDraft(id)?.html === undefined ? signatureText : signatureHtml;
  const [oldSignature, nextSignature] = await Promise.all([sign(old), sign(next)]);
  const draft = findDraft(id);

  if (!draft) return;
  const { accountId, html, text } = draft;
  const signature = extractImages(html === undefined ? '' : nextSignature);
  const movedFiles = draft.files.map((file) =>
    file.blobId ? { ...file, blobId: undefined, source: { accountId, blobId: file.blobId } } : file,
  );

  editDraft(id, {
    accountId: next.accountId,
    identityId: next.id,
    from: undefined,
    replyTo: undefined,
    bcc: distinct([...distinct(draft.bcc, old?.bcc ?? []), ...(next.bcc ?? [])]),
    files: next.accountId === accountId ? draft.files : movedFiles,
    ...(html === undefined
      ? { text: swapInText(text, oldSignature, nextSignature) }
      : { html: swapInHtml(html, oldSignature, signature.html) }),
  });
  addFiles(id, signature.files);
}
