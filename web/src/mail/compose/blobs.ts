/* Gets the content of a draft's files, and brings it into the draft's account. */
import { fetchBlob, upload } from '../jmap.ts';
import type { Id } from '../types.ts';
import { findDraft, updateFile } from './state.ts';
import type { DraftFile } from './types.ts';

/* Returns the content of a file.  Each stored version has its own blobs, so one may vanish while it is being fetched. */
export async function contentOf(id: string, fileId: string): Promise<Blob | undefined> {
  const draft = findDraft(id);
  const file = draft?.files.find((other) => other.id === fileId);
  const blob = draft && file?.blobId ? { accountId: draft.accountId, blobId: file.blobId } : file?.source;

  if (!file || file.blob || !blob) return file?.blob;
  try {
    return await fetchBlob({ ...file, ...blob });
  } catch (error) {
    if (findDraft(id)?.files.find((other) => other.id === fileId)?.blobId !== file.blobId) return contentOf(id, fileId);
    throw error;
  }
}

async function blobIdIn(accountId: Id, file: DraftFile, onProgress?: (progress: number) => void): Promise<Id | undefined> {
  const { blob, source } = file;

  if (!blob && source?.accountId === accountId) return source.blobId;
  const content = blob ?? (source && (await fetchBlob({ ...file, ...source })));

  return content && (await upload(content, { accountId, onProgress })).blobId;
}

/* Gives a file a blob in the draft's account: uploads it, copies it from another account, or returns to its source. */
export async function transferFile(id: string, file: DraftFile): Promise<void> {
  const accountId = findDraft(id)?.accountId;

  if (!accountId) return;
  try {
    const blobId = await blobIdIn(accountId, file, (progress) => updateFile(id, file.id, { progress }));

    updateFile(id, file.id, { blobId, error: undefined });
  } finally {
    updateFile(id, file.id, { progress: undefined });
  }
}
