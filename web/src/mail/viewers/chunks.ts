/* The code of the viewers, which is loaded on demand. */
import { lazy } from '../../lazy.ts';
import { me } from '../../node.ts';

export const loadViewer = lazy(() => import('./viewer.tsx'), { prefetch: true });
export const loadWinmail = lazy(() => import('./winmail.tsx'), { prefetch: true });
export const loadPdf = lazy(() => import('./pdf.tsx'));

// pdf.js is large, so it is prefetched only where the page can outlive the node that serves it.
lazy(async () => me.get()?.elsewhere.length && (await loadPdf()).startWorker(), { prefetch: true });
