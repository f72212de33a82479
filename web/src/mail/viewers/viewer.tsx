/* The dialog that shows the attachments of a message, one at a time. */
import { ChevronLeft, ChevronRight, Download, Printer, X } from 'lucide-static';
import type { JSX } from 'preact';
import { useId, useLayoutEffect, useRef, useState } from 'preact/hooks';

import { size } from '../../format.ts';
import { useWork } from '../../forms.tsx';
import { t } from '../../i18n.ts';
import { Icon, IconButton } from '../../icon.tsx';
import { ErrorMessage } from '../../notices.tsx';
import { useCloseOnBack } from '../location.ts';
import { isPrintKey, printPart } from '../print.ts';
import { Content } from './content.tsx';
import { type Attachment, File } from './download.tsx';
import { fileName, kindOf } from './file_name.ts';

interface ViewerProps {
  files: Attachment[];
  first: number;
  onClosed: () => void;
}

/* True if the arrow keys have another job in `element`. */
function usesArrows(element: EventTarget | null): boolean {
  return (
    element instanceof HTMLInputElement || (element instanceof HTMLElement && element.scrollWidth > element.clientWidth + 1)
  );
}

export function Viewer({ files, first, onClosed }: ViewerProps): JSX.Element | null {
  const id = useId();
  const dialog = useRef<HTMLDialogElement>(null);
  const stage = useRef<HTMLElement>(null);
  const [at, setAt] = useState(first);
  const file = files[at];
  const step = (by: number): void => setAt((now) => (now + by + files.length) % files.length);
  const close = (): void => dialog.current?.close(); // restores the focus
  const [, printError, printFile] = useWork(() => stage.current && printPart(stage.current));

  useLayoutEffect(() => dialog.current?.showModal(), []);
  useCloseOnBack(() => {
    close();
    return true;
  });
  useLayoutEffect(() => {
    stage.current?.scrollTo(0, 0);
    if (!document.activeElement?.closest('.viewer-steps')) stage.current?.focus();
  }, [at]);

  function onKeyDown(event: KeyboardEvent): void {
    event.stopPropagation(); // neither the shortcuts of the page, nor an outer viewer
    if (isPrintKey(event)) {
      event.preventDefault();
      printFile();
    }
    if (event.altKey || event.ctrlKey || event.metaKey || event.shiftKey) return;
    if (event.key === 'Escape' && !event.isTrusted) close(); // forwarded from the frame of a message
    if (usesArrows(event.target)) return;
    if (event.key === 'ArrowLeft') step(-1);
    if (event.key === 'ArrowRight') step(1);
  }

  if (!file) return null;
  return (
    <dialog ref={dialog} class="viewer" aria-labelledby={id} onClose={onClosed} onKeyDown={onKeyDown}>
      <div class="viewer-bar">
        <h2 id={id} aria-live="polite">
          <bdi>{fileName(file)}</bdi>
        </h2>
        <small class="viewer-size">{size(file.size)}</small>
        {files.length > 1 && (
          <div class="viewer-steps">
            <IconButton icon={ChevronLeft} label={t('Previous attachment')} onClick={() => step(-1)} />
            <small>{t('{position} of {count}', { position: at + 1, count: files.length })}</small>
            <IconButton icon={ChevronRight} label={t('Next attachment')} onClick={() => step(1)} />
          </div>
        )}
        {kindOf(file) !== 'other' && <IconButton icon={Printer} label={t('Print')} onClick={() => printFile()} />}
        <File file={file} label={t('Download')} class="viewer-download">
          <Icon of={Download} />
        </File>
        <IconButton icon={X} label={t('Close')} onClick={close} />
      </div>
      <section ref={stage} class={`viewer-stage shows-${kindOf(file)}`} tabindex={0} autofocus aria-labelledby={id}>
        {printError && <ErrorMessage>{printError}</ErrorMessage>}
        <Content key={at} file={file} />
      </section>
    </dialog>
  );
}
