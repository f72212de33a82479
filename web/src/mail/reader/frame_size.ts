/* Fits the frame of an HTML message to its content, so that the conversation scrolls as a whole. */

const HEIGHT_MAX_PX = 50000; // longer messages scroll inside the frame
const SCALE_MIN = 0.45; // wider messages scroll inside the frame
const NARROW_PX = 500;
const PAPER_PX = 680; // fits within the margins of A4 and Letter

/* On a phone and on paper, a message that is too wide is scaled down.  The frame's parent keeps its height while the frame is
 * measured, so that the page does not scroll. */
function fit(frame: HTMLIFrameElement, isPrinting: boolean): void {
  const root = frame.contentDocument?.scrollingElement ?? frame.contentDocument?.documentElement;
  const holder = frame.parentElement;

  if (!root || !holder?.clientWidth) return;
  const available = isPrinting ? PAPER_PX : holder.clientWidth;
  // Collapsed first, so that content with a relative height does not grow with the frame.  That needs no scroll bars.
  Object.assign(frame.style, { width: `${available}px`, height: '0' });
  const needed = root.scrollWidth > root.clientWidth ? root.scrollWidth : 0;
  const wanted = available / Math.max(needed, available);
  const scale = isPrinting || (available < NARROW_PX && wanted >= SCALE_MIN) ? wanted : 1;

  frame.style.width = `${Math.ceil(available / scale)}px`;
  frame.style.height = `${Math.min(root.scrollHeight, HEIGHT_MAX_PX)}px`;
  const scrollBar = Math.max(frame.offsetHeight - root.clientHeight, 0);
  const height = frame.offsetHeight + scrollBar;

  Object.assign(frame.style, { height: `${height}px`, scale: scale < 1 ? String(scale) : '' });
  holder.style.height = `${Math.ceil(height * scale)}px`;
}

/* Fits the frame now, and whenever its content or the space for it changes, until `signal` aborts. */
export function keepFitted(frame: HTMLIFrameElement, signal: AbortSignal): void {
  let width = frame.parentElement?.clientWidth;
  let pending = 0;

  function refit(): void {
    cancelAnimationFrame(pending);
    pending = requestAnimationFrame(() => fit(frame, false));
  }
  const observer = new ResizeObserver(() => {
    if (frame.parentElement?.clientWidth !== width) refit();
    width = frame.parentElement?.clientWidth;
  });

  fit(frame, false);
  if (frame.parentElement) observer.observe(frame.parentElement);
  signal.addEventListener('abort', () => observer.disconnect());
  for (const type of ['load', 'error', 'toggle']) frame.contentDocument?.addEventListener(type, refit, { capture: true });
  addEventListener('beforeprint', () => fit(frame, true), { signal });
  addEventListener('afterprint', refit, { signal });
}
