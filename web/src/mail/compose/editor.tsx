/* The editor for formatted text: Squire, and a format bar. */
import type { JSX } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import Squire from 'squire-rte';

import { showError } from '../../notices.tsx';
import { fromEditable, showInlineImages, toEditable } from './editable.ts';
import { editLink, FormatBar } from './format_bar.tsx';
import { importHtml } from './import_html.ts';
import { EMPTY_LINE, escapeHtml, QUOTE_ATTRIBUTES } from './markup.ts';

interface EditorProps {
  label: string;
  html: string;
  onChange: (html: string) => void;
  imageUrls?: ReadonlyMap<string, string>; // by Content-ID
  beforeInsert?: (html: string) => string; // may replace the "data:" images that the user adds
  onFiles?: (files: File[]) => void; // takes the pasted and dropped files that are not images
}

const NO_IMAGES = new Map<string, string>();
const UNDO_STEPS_MAX = 50; // of a document over UNDO_BYTES
const UNDO_BYTES = 100_000;

const isImage = ({ type }: File): boolean => /^image\/(png|jpeg|gif|webp)$/.test(type);

function htmlOfImage(file: File): Promise<string> {
  const reader = new FileReader();

  reader.readAsDataURL(file);
  return new Promise((resolve, reject) => {
    reader.onload = () => resolve(`<img src="${reader.result}" alt="${escapeHtml(file.name)}" style="max-width: 100%">`);
    reader.onerror = () => reject(reader.error);
  });
}

function createSquire(root: HTMLElement): Squire {
  return new Squire(root, {
    blockAttributes: { dir: 'auto' },
    tagAttributes: { blockquote: QUOTE_ATTRIBUTES },
    classNames: { color: 'posthorn-color', fontFamily: 'posthorn-font', fontSize: 'posthorn-size', highlight: 'posthorn-mark' },
    undo: { documentSizeThreshold: UNDO_BYTES, undoLimit: UNDO_STEPS_MAX },
    sanitizeToDOMFragment: toEditable,
    willCutCopy: fromEditable,
    didError: showError,
  });
}

function moveCursorTo(squire: Squire, { clientX, clientY }: MouseEvent): void {
  const position = document.caretPositionFromPoint?.(clientX, clientY);
  const range = new Range();

  if (!position || !squire.getRoot().contains(position.offsetNode)) return;
  range.setStart(position.offsetNode, position.offset);
  squire.setSelection(range);
}

export function Editor(props: EditorProps): JSX.Element {
  const { label, html, imageUrls = NO_IMAGES, beforeInsert = (same) => same, onFiles } = props;
  const root = useRef<HTMLDivElement>(null);
  const instance = useRef<Squire>(undefined);
  const latest = useRef(props);
  const known = useRef({ given: '', shown: '' }); // the last value of `html`, and what Squire has made of it
  const [squire, setSquire] = useState<Squire>();

  latest.current = props;

  function showImages(editor: Squire): void {
    editor.modifyDocument(() => showInlineImages(editor.getRoot(), latest.current.imageUrls ?? NO_IMAGES));
  }

  useLayoutEffect(() => {
    if (!root.current) return undefined;
    const editor = createSquire(root.current);

    editor.addEventListener('input', () => {
      const shown = fromEditable(editor.getHTML());

      showImages(editor);
      if (shown === known.current.shown) return;
      known.current = { given: shown, shown };
      latest.current.onChange(shown);
    });
    instance.current = editor;
    setSquire(editor);
    return () => editor.destroy();
  }, []);

  useLayoutEffect(() => {
    const editor = instance.current;

    if (editor && (html !== known.current.given || !known.current.shown)) {
      editor.setHTML(html || EMPTY_LINE);
      known.current = { given: html, shown: fromEditable(editor.getHTML()) };
      editor.moveCursorToStart();
    }
    if (editor) showImages(editor);
  }, [html, imageUrls]);

  async function insertFiles(files: File[]): Promise<void> {
    const images = await Promise.all(files.filter(isImage).map(htmlOfImage));

    onFiles?.(files.filter((file) => !isImage(file)));
    if (images.length) squire?.insertHTML(beforeInsert(images.join(' '))).focus();
  }

  /* Squire handles plain text.  Office programs offer a picture of the copied text, too. */
  async function paste(event: ClipboardEvent): Promise<void> {
    const files = [...(event.clipboardData?.files ?? [])];
    const copied = event.clipboardData?.getData('text/html');
    const isText = copied && event.clipboardData?.getData('text/plain').trim();

    if (!files.length && !copied) return;
    event.preventDefault();
    event.stopPropagation();
    if (files.length && !isText) await insertFiles(files);
    else squire?.insertHTML(beforeInsert(await importHtml(copied ?? '')), true);
  }

  async function drop(event: DragEvent): Promise<void> {
    const files = [...(event.dataTransfer?.files ?? [])];

    // Chromium offers an image that is dragged within the editor as a file, too.
    if (!files.length || !squire || squire._dragRange) return;
    event.preventDefault();
    event.stopPropagation();
    moveCursorTo(squire, event);
    await insertFiles(files);
  }

  async function press(event: KeyboardEvent): Promise<void> {
    if (!squire || event.key !== 'k' || !(event.ctrlKey || event.metaKey)) return;
    event.preventDefault();
    await editLink(squire);
  }

  return (
    <>
      <div
        class="rich-text-frame"
        onPasteCapture={paste}
        onDropCapture={drop}
        onKeyDownCapture={press}
        onClickCapture={(event) => event.preventDefault()} // no link is followed
      >
        {/* biome-ignore lint/a11y/useSemanticElements: no element edits formatted text */}
        <div ref={root} class="rich-text" role="textbox" tabIndex={0} aria-multiline="true" aria-label={label} spellcheck />
      </div>
      <FormatBar squire={squire} onImages={insertFiles} />
    </>
  );
}
