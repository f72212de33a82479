/* What the viewer shows for each kind of file.  Nothing in a file runs: HTML goes through the frame for messages, SVG is an image,
 * and PDF is drawn by pdf.js. */
import { Download } from 'lucide-static';
import type { JSX } from 'preact';
import { useCallback, useState } from 'preact/hooks';

import { t } from '../../i18n.ts';
import { Icon } from '../../icon.tsx';
import { ErrorMessage } from '../../notices.tsx';
import { DISPLAYED_MAX, parseEmail } from '../body.ts';
import { upload } from '../jmap.ts';
import { MessageFrame } from '../message_frame.tsx';
import { MessageView } from '../reader/message_view.tsx';
import { charsetOfMarkup, charsetOfType, decodeText } from './charset.ts';
import { loadPdf, loadWinmail } from './chunks.ts';
import { type Attachment, bytesOf, File } from './download.tsx';
import { type FileKind, fileName, kindOf } from './file_name.ts';
import { useImageUrl } from './image_url.ts';
import { Tiles } from './tiles.tsx';
import { useLoaded } from './use_loaded.ts';

function Loading(): JSX.Element {
  return (
    <p class="viewer-note quiet" role="status" aria-busy="true">
      {t('Loading…')}
    </p>
  );
}

function NoPreview({ file, error }: { file: Attachment; error?: string }): JSX.Element {
  return (
    <div class="viewer-note">
      {error ? <ErrorMessage>{error}</ErrorMessage> : <p>{t('There is no preview for this kind of file.')}</p>}
      <File file={file}>
        <Icon of={Download} /> {t('Download {name}', { name: fileName(file) })}
      </File>
    </div>
  );
}

function ImageContent({ file }: { file: Attachment }): JSX.Element {
  const { url, error } = useImageUrl(file);
  const [isBroken, setBroken] = useState(false);
  const [isZoomed, setZoomed] = useState(false);

  if (error || isBroken) return <NoPreview file={file} error={error ?? t('This image is damaged, or in an unknown format.')} />;
  if (!url) return <Loading />;
  return (
    <button
      type="button"
      class="viewer-image"
      title={t('Actual size')}
      aria-pressed={isZoomed}
      onClick={() => setZoomed(!isZoomed)}
    >
      <img src={url} alt={fileName(file)} onError={() => setBroken(true)} />
    </button>
  );
}

async function loadText(file: Attachment): Promise<JSX.Element> {
  const bytes = await bytesOf(file);
  const whole = decodeText(bytes, charsetOfType(file.contentType) ?? charsetOfMarkup(bytes));
  const text = whole.slice(0, DISPLAYED_MAX);

  return (
    <div class="viewer-sheet">
      {whole.length > text.length && (
        <p class="quiet">{t('This file is too long to show in full. Download it to see the rest.')}</p>
      )}
      {!text && <p class="quiet">{t('This file is empty.')}</p>}
      {kindOf(file) === 'html' ? <MessageFrame html={text} files={[]} title={fileName(file)} /> : <pre>{text}</pre>}
    </div>
  );
}

async function loadMessage(file: Attachment): Promise<JSX.Element> {
  const email = await parseEmail(file.bytes ? await upload(new Blob([file.bytes])) : file);

  return (
    <div class="viewer-sheet">
      <MessageView email={email} />
    </div>
  );
}

async function loadTnef(file: Attachment): Promise<JSX.Element> {
  const { body, files, problem } = await (await loadWinmail()).unpack(file);

  return (
    <div class="viewer-sheet">
      {problem && <ErrorMessage>{problem}</ErrorMessage>}
      {!body && !files.length && <p class="quiet">{t('This file holds neither text nor attachments.')}</p>}
      {body}
      <Tiles files={files} />
    </div>
  );
}

async function loadDocument(file: Attachment): Promise<JSX.Element> {
  const [{ Pdf }, bytes] = await Promise.all([loadPdf(), bytesOf(file)]);

  return <Pdf bytes={bytes} loading={<Loading />} failure={(error) => <NoPreview file={file} error={error} />} />;
}

const LOADERS: Record<FileKind, (file: Attachment) => Promise<JSX.Element>> = {
  image: async (file) => <ImageContent file={file} />,
  pdf: loadDocument,
  text: loadText,
  html: loadText,
  calendar: loadText,
  message: loadMessage,
  tnef: loadTnef,
  other: async (file) => <NoPreview file={file} />,
};

/* Shows the file that it is first given; another file needs another key. */
export function Content(props: { file: Attachment }): JSX.Element {
  const [file] = useState(props.file);
  const [content, error] = useLoaded(useCallback(() => LOADERS[kindOf(file)](file), [file]));

  return error ? <NoPreview file={props.file} error={error} /> : (content ?? <Loading />);
}
