/* Files as equal tiles, which open the viewer or download. */
import {
  CalendarDays,
  Download,
  FileArchive,
  FileCode,
  File as FileIcon,
  FileImage,
  FileSpreadsheet,
  FileText,
  Mail,
} from 'lucide-static';
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { failoverOrigin } from '../../failover.ts';
import { size } from '../../format.ts';
import { t } from '../../i18n.ts';
import { Icon } from '../../icon.tsx';
import { blobUrl } from '../jmap.ts';
import { loadViewer } from './chunks.ts';
import { type Attachment, File } from './download.tsx';
import { extensionOf, type FileKind, fileName, kindOf, typeOf } from './file_name.ts';
import { SVG, useImageUrl } from './image_url.ts';

const THUMBNAIL_MAX = 10_000_000; // bytes
const ICONS: Record<FileKind, string> = {
  image: FileImage,
  pdf: FileText,
  text: FileText,
  html: FileCode,
  message: Mail,
  tnef: Mail,
  calendar: CalendarDays,
  other: FileIcon,
};

function iconOf(file: Attachment, extension: string): string {
  if (/^(?:xlsx?|ods|csv)$/.test(extension)) return FileSpreadsheet;
  if (/^(?:docx?|odt|rtf)$/.test(extension)) return FileText;
  return /^(?:zip|gz|7z|rar|tar)$/.test(extension) ? FileArchive : ICONS[kindOf(file)];
}

/* A calendar is shown above the message, so its tile downloads it. */
const isViewable = (file: Attachment): boolean => !['other', 'calendar'].includes(kindOf(file));

function FetchedThumbnail({ file, onError }: { file: Attachment; onError: () => void }): JSX.Element | null {
  const { url } = useImageUrl(file);

  return url ? <img src={url} alt="" onError={onError} /> : null;
}

function Thumbnail({ file }: { file: Attachment }): JSX.Element | null {
  const [failures, setFailures] = useState(0);

  if (kindOf(file) !== 'image' || typeOf(file) === SVG || file.size > THUMBNAIL_MAX || failures === 2) return null;
  if (failures || file.bytes || failoverOrigin()) return <FetchedThumbnail file={file} onError={() => setFailures(2)} />;
  return <img src={blobUrl(file)} alt="" loading="lazy" onError={() => setFailures(1)} />;
}

function Tile({ file, open }: { file: Attachment; open: () => unknown }): JSX.Element {
  const name = fileName(file);
  const extension = extensionOf(name);
  const details = [extension.toUpperCase(), size(file.size)].filter(Boolean).join(' · ');
  const face = (
    <>
      <span class="tile-preview">
        <Icon of={iconOf(file, extension)} />
        <Thumbnail file={file} />
      </span>
      <span class="tile-text">
        <bdi class="tile-name">{name}</bdi> <small>{details}</small>
      </span>
    </>
  );

  if (!isViewable(file))
    return (
      <li class="tile">
        <File file={file} label={t('Download {name}', { name: `${name} ${details}` })} class="tile-face">
          {face}
          <span class="tile-download">
            <Icon of={Download} />
          </span>
        </File>
      </li>
    );
  return (
    <li class="tile">
      <button type="button" class="tile-face" title={name} aria-haspopup="dialog" onClick={open}>
        {face}
      </button>
      <File file={file} label={t('Download {name}', { name })} class="tile-download">
        <Icon of={Download} />
      </File>
    </li>
  );
}

export function Tiles({ files }: { files: Attachment[] }): JSX.Element | null {
  const [shown, setShown] = useState<{ first: number; code: Awaited<ReturnType<typeof loadViewer>> }>();

  if (!files.length) return null;
  return (
    <>
      <ul class="tiles" aria-label={t('Attachments')}>
        {files.map((file, i) => (
          <Tile key={`${file.blobId} ${i}`} file={file} open={async () => setShown({ first: i, code: await loadViewer() })} />
        ))}
      </ul>
      {shown && <shown.code.Viewer files={files} first={shown.first} onClosed={() => setShown(undefined)} />}
    </>
  );
}
