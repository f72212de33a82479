/* PDF, drawn by pdf.js.  Its scripting sandbox is not included, and it may not use WebAssembly, which the Content Security
 * Policy forbids.  Only the pages near the viewport have a canvas. */
import { ZoomIn, ZoomOut } from 'lucide-static';
import type { PDFDocumentProxy, PDFPageProxy, PDFWorker } from 'pdfjs-dist';
import libraryUrl from 'pdfjs-dist/legacy/build/pdf.min.mjs';
import workerUrl from 'pdfjs-dist/legacy/build/pdf.worker.min.mjs';
import type { JSX } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';

import { Field, Form } from '../../forms.tsx';
import { plural, t } from '../../i18n.ts';
import { IconButton } from '../../icon.tsx';
import { messageOf } from '../../node.ts';
import { ErrorMessage } from '../../notices.tsx';
import { usePrintPreparation } from '../print.ts';
import { drawSheets } from './pdf_print.ts';

const PAGES_MAX = 2000;
const CANVAS_PIXELS_MAX = 2 ** 24; // the limit of iOS
const WIDTH_MAX = 900; // px, before zooming
const ZOOM = { min: 0.5, max: 4, factor: 1.25 };
const CLOSE_MS = 5000; // a worker that takes longer to close a document is stuck

const pdfjs: typeof import('pdfjs-dist') = await import(libraryUrl);

pdfjs.GlobalWorkerOptions.workerSrc = new URL(workerUrl, import.meta.url).href;

let running: PDFWorker | undefined;

/* Returns the worker.  It is kept between documents, because its script cannot be loaded after a failover. */
export function startWorker(): PDFWorker {
  if (!running || running.destroyed) running = pdfjs.PDFWorker.create({ verbosity: pdfjs.VerbosityLevel.ERRORS });
  return running;
}

interface Opened {
  pdf: PDFDocumentProxy;
  aspect: number; // of the first page; assumed for the others until they are loaded
}

interface PasswordRequest {
  submit: (password: string) => void;
  isRetry: boolean;
}

function useDocument(bytes: Uint8Array): { opened?: Opened; locked?: PasswordRequest; error?: string } {
  const [state, setState] = useState({});

  useEffect(() => {
    const worker = startWorker();
    const task = pdfjs.getDocument({
      data: bytes.slice(), // the worker takes the buffer
      worker,
      useWasm: false,
      wasmUrl: new URL('.', import.meta.url).href, // has the JPEG 2000 decoder in JavaScript
      verbosity: pdfjs.VerbosityLevel.ERRORS,
    });
    let attempts = 0;

    task.onPassword = (submit: PasswordRequest['submit']) => setState({ locked: { submit, isRetry: attempts++ > 0 } });
    task.promise
      .then(async (pdf) => {
        const { width, height } = (await pdf.getPage(1)).getViewport({ scale: 1 });
        setState({ opened: { pdf, aspect: width / height } });
      })
      .catch((error) => setState({ error: t('This PDF cannot be shown: {reason}', { reason: messageOf(error) }) }));
    return () => {
      const stuck = setTimeout(() => worker.destroy(), CLOSE_MS);

      task.destroy().then(
        () => clearTimeout(stuck),
        () => {},
      );
    };
  }, [bytes]);
  return state;
}

/* Draws a page into `sheet`, under a transparent layer of text that can be selected, searched and read aloud. */
async function draw(page: PDFPageProxy, sheet: HTMLElement, width: number, signal: AbortSignal): Promise<void> {
  const scale = width / page.getViewport({ scale: 1 }).width;
  const viewport = page.getViewport({ scale });
  const density = Math.min(devicePixelRatio, Math.sqrt(CANVAS_PIXELS_MAX / (viewport.width * viewport.height)));
  const canvas = Object.assign(document.createElement('canvas'), {
    width: viewport.width * density,
    height: viewport.height * density,
  });
  const container = Object.assign(document.createElement('div'), { className: 'pdf-text' });

  signal.throwIfAborted();
  sheet.style.aspectRatio = `${viewport.width / viewport.height}`;
  sheet.style.setProperty('--total-scale-factor', `${scale * viewport.userUnit}`);
  sheet.replaceChildren(canvas, container);
  const drawing = page.render({ canvas, viewport: page.getViewport({ scale: scale * density }) });

  signal.addEventListener('abort', () => {
    drawing.cancel();
    page.cleanup();
  });
  await drawing.promise;
  await new pdfjs.TextLayer({ textContentSource: page.streamTextContent(), container, viewport }).render();
}

function Page({ pdf, aspect, number, width }: Opened & { number: number; width: number }): JSX.Element {
  const sheet = useRef<HTMLDivElement>(null);
  const [isNear, setNear] = useState(false);
  const [error, setError] = useState<string>();

  useLayoutEffect(() => {
    if (!sheet.current) return;
    const observer = new IntersectionObserver((entries) => setNear(entries.at(-1)?.isIntersecting ?? false), {
      root: sheet.current.closest('.viewer-stage'),
      rootMargin: '100%',
    });

    sheet.current.style.aspectRatio = `${aspect}`;
    observer.observe(sheet.current);
    return () => observer.disconnect();
  }, [aspect]);

  useEffect(() => {
    const element = sheet.current;
    const leaving = new AbortController();

    if (!isNear || !element) return;
    pdf
      .getPage(number)
      .then((page) => draw(page, element, width, leaving.signal))
      .catch((thrown) => leaving.signal.aborted || setError(messageOf(thrown)));
    return () => {
      leaving.abort();
      element.replaceChildren();
    };
  }, [pdf, number, width, isNear]);

  return (
    <figure class="pdf-page" style={{ width: `${width}px` }} aria-label={t('Page {number}', { number })}>
      {error && <ErrorMessage>{t('This page cannot be shown: {reason}', { reason: error })}</ErrorMessage>}
      <div ref={sheet} />
    </figure>
  );
}

function Pages({ pdf, aspect }: Opened): JSX.Element {
  const tools = useRef<HTMLDivElement>(null);
  const [available, setAvailable] = useState(0);
  const [zoom, setZoom] = useState(1);
  const [preparing, setPreparing] = useState(0); // the page that is being drawn for printing
  const width = Math.floor(Math.min(available, WIDTH_MAX) * zoom);
  const numbers = Array.from({ length: Math.min(pdf.numPages, PAGES_MAX) }, (_, i) => i + 1);
  const zoomBy = (factor: number): void => setZoom(Math.min(Math.max(zoom * factor, ZOOM.min), ZOOM.max));

  usePrintPreparation(tools, (printed) => drawSheets(pdf, printed, setPreparing).finally(() => setPreparing(0)));
  useLayoutEffect(() => {
    const observer = new ResizeObserver(() => setAvailable(tools.current?.clientWidth ?? 0));

    if (tools.current) observer.observe(tools.current);
    if (document.activeElement === document.body) tools.current?.closest('section')?.focus(); // the password form is gone
    return () => observer.disconnect();
  }, []);

  return (
    <>
      {width > 0 && numbers.map((number) => <Page key={number} pdf={pdf} aspect={aspect} number={number} width={width} />)}
      {pdf.numPages > PAGES_MAX && <p class="viewer-note">{t('Download the file to see the remaining pages.')}</p>}
      <p class="pdf-print-note">{t('To print this PDF, use the Print button above it.')}</p>
      <div ref={tools} class="pdf-tools">
        <div>
          <small>
            {preparing
              ? t('Preparing page {number} of {total}…', { number: preparing, total: pdf.numPages })
              : plural('{n} page', '{n} pages', pdf.numPages)}
          </small>
          <IconButton icon={ZoomOut} label={t('Zoom out')} onClick={() => zoomBy(1 / ZOOM.factor)} />
          <IconButton icon={ZoomIn} label={t('Zoom in')} onClick={() => zoomBy(ZOOM.factor)} />
        </div>
      </div>
    </>
  );
}

function PasswordForm({ submit, isRetry }: PasswordRequest): JSX.Element {
  return (
    <Form<{ password: string }> kind="viewer-note" button={t('Open')} send={({ password }) => submit(password)}>
      <Field name="password" type="password" autocomplete="off" label={t('Password of this PDF')} required />
      {isRetry && <ErrorMessage>{t('The password is wrong.')}</ErrorMessage>}
    </Form>
  );
}

interface PdfProps {
  bytes: Uint8Array;
  loading: JSX.Element;
  failure: (error: string) => JSX.Element;
}

export function Pdf({ bytes, loading, failure }: PdfProps): JSX.Element {
  const { opened, locked, error } = useDocument(bytes);

  if (error) return failure(error);
  if (locked) return <PasswordForm {...locked} />;
  return opened ? <Pages {...opened} /> : loading;
}
