/* Printing.  PDFs and HTML messages need work first that a browser does not wait for, so the page also takes over Ctrl+P. */
import type { RefObject } from 'preact';
import { useLayoutEffect } from 'preact/hooks';

/* `printed` aborts when the browser has taken the pages. */
type Preparation = (printed: AbortSignal) => Promise<void>;

const preparations = new Map<RefObject<Element | null>, Preparation>();
let current: AbortController | undefined;

/* Runs `prepare` before a part of the page that contains `element` is printed. */
export function usePrintPreparation(element: RefObject<Element | null>, prepare: Preparation): void {
  useLayoutEffect(() => {
    preparations.set(element, prepare);
    return () => {
      preparations.delete(element);
    };
  });
}

export function isPrintKey({ key, ctrlKey, metaKey }: KeyboardEvent): boolean {
  return key === 'p' && (ctrlKey || metaKey);
}

/* Opens the folded quotes in `root`.  Returns a function that folds them again. */
export function unfold(root: ParentNode | null): () => void {
  const folded = [...(root?.querySelectorAll('details') ?? [])].filter(({ open }) => !open);

  for (const details of folded) details.open = true;
  return () => {
    for (const details of folded) details.open = false;
  };
}

addEventListener('beforeprint', () => {
  addEventListener('afterprint', unfold(document.querySelector('.thread')), { once: true });
});
addEventListener('afterprint', () => current?.abort());

/* Waits until `root` has been rendered and has its content. */
async function settled(root: Element): Promise<void> {
  do await new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve)));
  while (root.isConnected && root.querySelector('[aria-busy="true"]'));
}

/* Prints the open conversation or viewer, unless the user leaves it meanwhile.  The style sheets hide the rest of the page. */
export async function printPart(root: Element): Promise<void> {
  const job = new AbortController();

  current?.abort();
  current = job;
  try {
    await settled(root);
    for (const [{ current: element }, prepare] of [...preparations])
      if (!job.signal.aborted && root.contains(element) && !element?.closest('.not-printed')) await prepare(job.signal);
  } catch (error) {
    job.abort();
    if (root.isConnected) throw error;
  }
  if (root.isConnected && !job.signal.aborted) print();
  else job.abort();
}
