/* Unpacks a winmail.dat (tnef.ts), and shows its body. */
import type { JSX } from 'preact';

import { t } from '../../i18n.ts';
import { RequestError } from '../../node.ts';
import { cidOf } from '../body.ts';
import { MessageFrame } from '../message_frame.tsx';
import { MessageText } from '../message_text.tsx';
import { type Attachment, bytesOf } from './download.tsx';
import { fileName, kindOf, typeOf } from './file_name.ts';
import { dataUrl } from './image_url.ts';
import { parseTnef, type TnefFile } from './tnef.ts';

export interface Unpacked {
  body?: JSX.Element;
  files: Attachment[];
  problem?: string;
}

const IMAGE_REFERENCE = /\bcid:[^\s"'<>)]+/gi;
const EMBEDDED_MAX = 20_000_000; // bytes of all inline images, counting each use

/* Replaces the references to inline images, which are no blobs on the node, with data: URLs. */
async function embedImages(html: string, files: TnefFile[]): Promise<string> {
  const urls = new Map<string | undefined, string>();
  let left = EMBEDDED_MAX;

  for (const file of files)
    if (file.cid && kindOf(file) === 'image') urls.set(file.cid, await dataUrl(file.bytes, typeOf(file)));
  return html.replace(IMAGE_REFERENCE, (reference) => {
    const url = urls.get(cidOf(reference));

    left -= url?.length ?? 0;
    return url && left >= 0 ? url : reference;
  });
}

export async function unpack(container: Attachment): Promise<Unpacked> {
  const name = fileName(container);
  const tnef = parseTnef(await bytesOf(container));

  if (!tnef) throw new RequestError(t('{name} cannot be unpacked: it is not in Outlook’s format.', { name }));
  const { accountId, blobId } = container;
  const { body, files, isDamaged } = tnef;

  return {
    body: body?.isHtml ? (
      <MessageFrame html={await embedImages(body.text, files)} files={[]} title={name} />
    ) : (
      body && <MessageText text={body.text} />
    ),
    files: files.map((file) => ({ ...file, accountId, blobId, size: file.bytes.length })),
    problem: isDamaged ? t('{name} is damaged, so some of its content may be missing.', { name }) : undefined,
  };
}
