/* Fits the frame of an HTML message to its content, so that the conversation scrolls as a whole. */
import { unfold } from '../print.ts';

const HEIGHT_MAX_PX = 50000; // longer messages scroll inside the frame
const PRINTED_MAX_PX = 1_000_000; // about 1,000 pages
const SCALE_MIN = 0.45; // wider messages scroll inside the frame
const NARROW_PX = 500;
const PAPER_PX = 680; // fits within the margins of A4 and Letter
const PAPER_SLACK = 1.005; // Firefox lays a message out again for the printer

const paperStyles = new WeakMap<HTMLIFrameElement, HTMLElement>();

/* Firefox loses lines of a transformed frame at each page break, so the content is zoomed instead.  And it rounds the line height
 * "normal" differently for a printer. */
function addPaperStyles(frame: HTMLIFrameElement, shown: Document, zoom: number): void {
  const sheet = shown.createElement('style');
  const tables = shown.compatMode === 'BackCompat' ? 'table { font-size: 1rem; line-height: 1.25; }' : ''; // they inherit neither

  sheet.textContent = `@layer { html { zoom: ${zoom}; line-height: 1.25; } ${tables} }`;
  shown.documentElement.append(sheet);
  paperStyles.set(frame, sheet);
}

/* On a phone and on paper, a message that is too wide is scaled down.  The frame's parent keeps its height while the frame is
 * measured, so that the page does not scroll. */
export function fit(frame: HTMLIFrameElement, isPrinting: boolean): void {
  const root = frame.contentDocument?.scrollingElement ?? frame.contentDocument?.documentElement;
  const holder = frame.parentElement;

  if (!root || !holder?.clientWidth) return;
  paperStyles.get(frame)?.remove();
  const available = isPrinting ? PAPER_PX : holder.clientWidth;
  // Collapsed first, so that content with a relative height does not grow with the frame.  That needs no scroll bars.
  Object.assign(frame.style, { width: `${available}px`, height: '0' });
  const needed = root.scrollWidth > root.clientWidth ? root.scrollWidth : 0;
  const wanted = available / Math.max(needed, available);
  const scale = available < NARROW_PX && wanted >= SCALE_MIN ? wanted : 1;

  if (isPrinting) addPaperStyles(frame, root.ownerDocument, needed ? wanted / PAPER_SLACK : 1);
  frame.style.width = `${Math.ceil(available / scale)}px`;
  frame.style.height = `${isPrinting ? Math.min(root.scrollHeight * PAPER_SLACK, PRINTED_MAX_PX) : Math.min(root.scrollHeight, HEIGHT_MAX_PX)}px`;
  const scrollBar = Math.max(frame.offsetHeight - root.clientHeight, 0);
  const height = frame.offsetHeight + scrollBar;

  Object.assign(frame.style, { height: `${height}px`, scale: scale < 1 ? String(scale) : '' });
  holder.style.height = `${Math.ceil(height * scale)}px`;
}

/* Fits the frame now, and whenever its content or the space for it changes, until `signal` aborts. */
export function keepFitted(frame: HTMLIFrameElement, signal: AbortSignal): void {
  let width = frame.parentElement?.clientWidth;
  let pending = 0;
  let isPrinting = false;

  function refit(): void {
    cancelAnimationFrame(pending);
    pending = requestAnimationFrame(() => fit(frame, isPrinting));
  }

  function fitToPaper(): void {
    isPrinting = true;
    const fold = unfold(frame.contentDocument);

    fit(frame, true);
    addEventListener(
      'afterprint',
      () => {
        isPrinting = false;
        fold();
        refit();
      },
      { once: true },
    );
  }
  const observer = new ResizeObserver(() => {
    if (frame.parentElement?.clientWidth !== width) refit();
    width = frame.parentElement?.clientWidth;
  });

  fit(frame, false);
  if (frame.parentElement) observer.observe(frame.parentElement);
  signal.addEventListener('abort', () => observer.disconnect());
  for (const type of ['load', 'error', 'toggle']) frame.contentDocument?.addEventListener(type, refit, { capture: true });
  addEventListener('beforeprint', fitToPaper, { signal });
}
