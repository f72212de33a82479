/* Prepares an HTML message for paper.
 *
 * Browsers cannot break a frame between its lines: they cut it like a picture.  The message must not leave its sandbox either.  So
 * it is printed as a column of strips that end between lines, each a window onto a copy of the frame.  Without strips, as from the
 * browser's own menu, the frame itself is printed. */
import { delay } from '../../concurrency.ts';
import { doctypeOf, fillDocument } from '../html.ts';
import { unfold } from '../print.ts';
import { fit } from './frame_size.ts';

const STRIP_MIN_PX = 190; // about as much may stay empty at the foot of a page
const STRIP_MAX_PX = 640; // fits a page in landscape
const STRIPS_MAX = 150;
const LOAD_MS = 20_000;

/* Returns the boxes of the lines and images, from the top down. */
function inkOf(shown: Document): DOMRect[] {
  const texts = shown.createTreeWalker(shown, NodeFilter.SHOW_TEXT);
  const range = shown.createRange();
  const boxes = [...shown.querySelectorAll('img')].map((image) => image.getBoundingClientRect());

  while (texts.nextNode()) {
    range.selectNode(texts.currentNode);
    for (const box of range.getClientRects()) boxes.push(box);
  }
  return boxes.filter(({ width }) => width).sort((a, b) => a.top - b.top);
}

/* Returns the heights at which a cut goes through nothing.  The boxes of tight lines overlap by a pixel. */
function gapsOf(shown: Document): number[] {
  const gaps: number[] = [];
  let reached = 0;

  for (const { top, bottom } of inkOf(shown)) {
    if (top + 1 >= reached) gaps.push(Math.round((top + reached) / 2));
    reached = Math.max(reached, bottom);
  }
  return gaps;
}

/* Returns the lower edge of each strip. */
function cutsOf(gaps: number[], height: number): number[] {
  const cuts: number[] = [];

  for (let top = 0; top < height; top = cuts.at(-1) ?? height) {
    const reachable = [...gaps, height].filter((gap) => gap > top && gap <= top + STRIP_MAX_PX);

    cuts.push(reachable.find((gap) => gap >= top + STRIP_MIN_PX) ?? reachable.at(-1) ?? top + STRIP_MAX_PX);
  }
  return cuts;
}

/* The copy of the frame has the same sandbox and the same policy.  Resolves to false if it cannot be loaded. */
async function addStrip(
  column: HTMLElement,
  frame: HTMLIFrameElement,
  shown: Document,
  [top, bottom]: [number, number],
): Promise<boolean> {
  const strip = document.createElement('div');
  const copy = frame.cloneNode() as HTMLIFrameElement;
  const page = shown.documentElement.cloneNode(true) as HTMLElement;

  copy.className = '';
  copy.style.top = `${-top}px`;
  strip.style.height = `${bottom - top}px`;
  strip.append(copy);
  await new Promise((resolve) => {
    copy.onload = resolve;
    column.append(strip);
  });
  if (!copy.contentDocument) return false;
  fillDocument(copy.contentDocument, { page, doctype: doctypeOf(shown) });
  await Promise.allSettled(
    [...page.querySelectorAll('img')].map((image) => Object.assign(image, { loading: 'eager' }).decode()),
  );
  return true;
}

export async function cutIntoStrips(frame: HTMLIFrameElement, printed: AbortSignal): Promise<void> {
  const shown = frame.contentDocument;
  const column = Object.assign(document.createElement('div'), { className: 'strips' });

  if (!shown) return;
  const fold = unfold(shown);

  fit(frame, true);
  const cuts = cutsOf(gapsOf(shown), frame.offsetHeight);
  const isWorthCutting = cuts.length > 1 && cuts.length <= STRIPS_MAX;
  const strips = isWorthCutting ? cuts.map((cut, i) => addStrip(column, frame, shown, [cuts[i - 1] ?? 0, cut])) : [false];

  fold();
  fit(frame, false);
  frame.parentElement?.after(column);
  printed.addEventListener('abort', () => column.remove());
  if (!(await Promise.race([Promise.all(strips).then((loaded) => loaded.every(Boolean)), delay(LOAD_MS)]))) column.remove();
}
