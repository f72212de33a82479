/* Saving files under a safe name. */
import type { ComponentChildren, JSX } from 'preact';

import { failoverOrigin } from '../../failover.ts';
import { blobUrl, fetchBlob } from '../jmap.ts';
import type { BlobRef } from '../types.ts';
import { fileName } from './file_name.ts';
import { zip } from './zip.ts';

/* A blob on the node or, with `bytes`, a file that was unpacked from that blob. */
export interface Attachment extends BlobRef {
  contentType?: string; // with parameters
  bytes?: Uint8Array<ArrayBuffer>;
}

const SAVE_MS = 60_000; // time that the browser has to save a download

export async function bytesOf(file: Attachment): Promise<Uint8Array<ArrayBuffer>> {
  return file.bytes ?? new Uint8Array(await (await fetchBlob(file)).arrayBuffer());
}

/* A blob: URL has the origin of the page, so its type must not be one that runs. */
export function saveBytes(content: BlobPart[], name: string): void {
  const url = URL.createObjectURL(new Blob(content, { type: 'application/octet-stream' }));

  Object.assign(document.createElement('a'), { href: url, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(url), SAVE_MS);
}

/* Downloads a file from the current node. */
export async function saveFile(file: Attachment): Promise<void> {
  saveBytes([await bytesOf(file)], fileName(file));
}

/* Downloads files as one ZIP archive, which is named after `title`. */
export async function saveAll(files: Attachment[], title: string): Promise<void> {
  const entries = await Promise.all(files.map(async (file) => ({ name: fileName(file), bytes: await bytesOf(file) })));

  saveBytes(zip(entries), fileName({ name: `${title.replace(/[/\\]/g, '_')}.zip`, type: 'application/zip' }));
}

interface FileProps {
  file: Attachment;
  label?: string;
  class?: string;
  children: ComponentChildren;
}

/* A download link.  It leads to the node that served the page, so after a failover the script fetches the file. */
export function File({ file, label, class: kind, children }: FileProps): JSX.Element {
  const name = fileName(file);

  async function onClick(event: MouseEvent): Promise<void> {
    if (!file.bytes && !failoverOrigin() && navigator.onLine) return;
    event.preventDefault();
    await saveFile(file);
  }

  return (
    <a href={blobUrl(file)} download={name} class={kind} aria-label={label} title={label} onClick={onClick}>
      {children}
    </a>
  );
}
