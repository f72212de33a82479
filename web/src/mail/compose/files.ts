/* Adds attachments and inline images to a draft. */

import { join, size } from '../../format.ts';
import { t } from '../../i18n.ts';
import { messageOf, RequestError } from '../../node.ts';
import type { MailFile } from '../body.ts';
import { attachmentsMax } from '../jmap.ts';
import type { Id } from '../types.ts';
import { transferFile } from './blobs.ts';
import { editDraft, isLost } from './drafts.ts';
import { replaceDataImages } from './markup.ts';
import { sentFiles } from './mime.ts';
import { findDraft, updateDraft, updateFile } from './state.ts';
import type { DraftFile } from './types.ts';

const uploads = new Map<string, Promise<void>>(); // by the id of the file

function fileOfBlob(blob: File): DraftFile {
  return { id: crypto.randomUUID(), name: blob.name || 'file', type: blob.type, size: blob.size, blob };
}

/* Returns a part of a message as a file of a draft in the account `into`. */
export function fileOfPart(part: MailFile, into: Id): DraftFile {
  const { accountId, blobId, name, type, size, contentType, cid, location, isInline } = part;

  return {
    id: crypto.randomUUID(),
    name,
    type,
    size,
    contentType,
    cid,
    location,
    isInline,
    source: { accountId, blobId },
    blobId: accountId === into ? blobId : undefined,
  };
}

/* Turns the "data:" images of `html`, which many mail clients do not show, into inline images. */
export function extractImages(html: string): { html: string; files: DraftFile[] } {
  const files: DraftFile[] = [];
  const replaced = replaceDataImages(html, (blob) => {
    const cid = `${crypto.randomUUID()}@inline`;

    files.push({ ...fileOfBlob(blob), cid, isInline: true });
    return `cid:${cid}`;
  });

  return { html: replaced, files };
}

async function runUpload(id: string, file: DraftFile): Promise<void> {
  try {
    await transferFile(id, file);
    if (findDraft(id)?.revision) editDraft(id, {});
  } catch (error) {
    updateFile(id, file.id, { error: messageOf(error) });
    throw Object.assign(new RequestError(`${file.name}: ${messageOf(error)}`), { lost: isLost(error) });
  } finally {
    uploads.delete(file.id);
  }
}

function uploadFile(id: string, file: DraftFile): Promise<void> {
  const running = uploads.get(file.id) ?? runUpload(id, file);

  uploads.set(file.id, running);
  return running;
}

/* Uploads the files that the node does not have yet, one at a time.  A failure is shown at the file. */
export async function startUploads(id: string): Promise<void> {
  const next = findDraft(id)?.files.find(({ blobId, source, error }) => !blobId && !source && !error);

  if (!next) return;
  await uploadFile(id, next).catch(() => {});
  await startUploads(id);
}

/* Waits until the node has all files that are sent, and retries those that failed.  Throws if an upload fails. */
export async function finishUploads(id: string): Promise<void> {
  const draft = findDraft(id);
  const next = draft && sentFiles(draft).find(({ blobId, source }) => !blobId && !source);

  if (!next) return;
  await uploadFile(id, next);
  await finishUploads(id);
}

export function addFiles(id: string, files: DraftFile[]): void {
  if (!files.length) return;
  editDraft(id, { files: [...(findDraft(id)?.files ?? []), ...files] });
  startUploads(id);
}

/* Returns those of `files` that fit into the message.  The composer names the others. */
export function admitFiles(id: string, files: DraftFile[]): DraftFile[] {
  const draft = findDraft(id);

  if (!draft || !files.length) return [];
  const max = attachmentsMax(draft.accountId);
  const refused: DraftFile[] = [];
  let total = sentFiles(draft).reduce((sum, file) => sum + file.size, 0);

  for (const file of files) {
    if (total + file.size > max) refused.push(file);
    else total += file.size;
  }
  const fileError = t('Too large to attach: {names}. The files of a message may have {size} in total.', {
    names: join(refused.map((file) => `${file.name} (${size(file.size)})`)),
    size: size(max),
  });

  updateDraft(id, { fileError: refused.length ? fileError : undefined });
  return files.filter((file) => !refused.includes(file));
}

export function attach(id: string, blobs: Iterable<File>): void {
  addFiles(id, admitFiles(id, [...blobs].map(fileOfBlob)));
}

export function detach(id: string, fileId: string): void {
  editDraft(id, { files: findDraft(id)?.files.filter((file) => file.id !== fileId) ?? [] });
}
