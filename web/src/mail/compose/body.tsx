/* The text of a composer, in either format, and its attachments. */
import { Paperclip, X } from 'lucide-static';
import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';

import { size } from '../../format.ts';
import { t } from '../../i18n.ts';
import { Icon, IconButton } from '../../icon.tsx';
import { contentOf } from './blobs.ts';
import { editDraft } from './drafts.ts';
import { Editor } from './editor.tsx';
import { addFiles, admitFiles, attach, detach, extractImages } from './files.ts';
import { attachmentsOf, imagesOf } from './mime.ts';
import { updateFile } from './state.ts';
import type { Draft, DraftFile } from './types.ts';

/* Returns the URLs of the inline images that have been loaded, by Content-ID. */
function useImageUrls({ id, files }: Draft): ReadonlyMap<string, string> {
  const [urls, setUrls] = useState(new Map<string, string>());
  const loads = useRef(new Map<string, Promise<string | undefined>>());

  async function load({ id: fileId, cid }: DraftFile): Promise<string | undefined> {
    const blob = await contentOf(id, fileId).catch(() => undefined); // its alternative text is shown, and it is still sent

    if (!blob || !cid) return undefined;
    // With another type, the image could be opened as a document of this origin.
    const url = URL.createObjectURL(/^image\/(?!svg)/.test(blob.type) ? blob : new Blob([blob], { type: 'image/png' }));

    updateFile(id, fileId, { blob }); // Undo may bring the image back after its blob has gone
    setUrls((old) => new Map(old).set(cid, url));
    return url;
  }

  useEffect(() => {
    for (const file of files) if (file.isInline && !loads.current.has(file.id)) loads.current.set(file.id, load(file));
  }, [files]);
  useEffect(
    () => () => {
      for (const loading of loads.current.values()) loading.then((url) => url && URL.revokeObjectURL(url));
    },
    [],
  );
  return urls;
}

function FormattedText({ draft, html }: { draft: Draft; html: string }): JSX.Element {
  const { id } = draft;

  function takeImages(inserted: string): string {
    const extracted = extractImages(inserted);

    if (admitFiles(id, extracted.files).length < extracted.files.length) return '';
    addFiles(id, extracted.files);
    return extracted.html;
  }

  return (
    <Editor
      label={t('Text')}
      html={html}
      imageUrls={useImageUrls(draft)}
      beforeInsert={takeImages}
      onChange={(changed) => editDraft(id, { html: changed })}
      onFiles={(files) => attach(id, files)}
    />
  );
}

export function Text({ draft }: { draft: Draft }): JSX.Element {
  const { id, html, text } = draft;

  function onPaste(event: ClipboardEvent): void {
    const files = event.clipboardData?.files;

    if (!files?.length || event.clipboardData?.getData('text/plain')) return;
    event.preventDefault();
    attach(id, files);
  }

  if (html !== undefined) return <FormattedText draft={draft} html={html} />;
  return (
    <textarea
      aria-label={t('Text')}
      value={text}
      dir="auto"
      spellcheck
      onInput={(event) => editDraft(id, { text: event.currentTarget.value })}
      onPaste={onPaste}
    />
  );
}

/* An inline image is listed only if its upload has failed. */
export function Attachments({ draft }: { draft: Draft }): JSX.Element | null {
  const failed = draft.files.some(({ error }) => error) ? imagesOf(draft).filter(({ error }) => error) : [];
  const files = [...attachmentsOf(draft), ...failed];

  if (!files.length) return null;
  return (
    <ul class="composer-files" aria-label={t('Attachments')}>
      {files.map(({ id, name: given, size: bytes, progress, error }) => {
        const name = given ?? t('Unnamed file');

        return (
          <li key={id} class={error ? 'invalid' : undefined}>
            <Icon of={Paperclip} />
            <bdi>{name}</bdi> <span class="quiet">{size(bytes)}</span>
            {progress !== undefined && <progress value={progress} aria-label={t('{name} is being uploaded', { name })} />}
            {error && <span role="alert">{error}</span>}
            <IconButton icon={X} label={t('Remove {name}', { name })} onClick={() => detach(draft.id, id)} />
          </li>
        );
      })}
    </ul>
  );
}
