/* Finds the keywords that other clients have set on mail that the page has not fetched. */
import { call } from '../jmap.ts';
import { keywordsInUse, noteKeywords } from '../store.ts';
import type { IdSet } from '../types.ts';
import { isLabelKeyword } from './keywords.ts';

declare module '../types.ts' {
  interface Responses {
    'Mailbox/keywords': { keywords: IdSet };
  }
}

const QUERIES_PER_REQUEST = 32;

/* The node lists every keyword that was ever used, so each is checked for a message that still has it. */
export async function discoverLabels(signal: AbortSignal): Promise<void> {
  const [{ keywords }] = await call(['Mailbox/keywords', {}]);
  const unknown = Object.keys(keywords).filter((keyword) => isLabelKeyword(keyword) && !keywordsInUse.get().has(keyword));

  while (unknown.length && !signal.aborted) {
    const batch = unknown.splice(0, QUERIES_PER_REQUEST);
    const found = await call(...batch.map((hasKeyword) => ['Email/query', { filter: { hasKeyword }, limit: 1 }] as const));

    if (!signal.aborted) noteKeywords(batch.filter((_, i) => found[i]?.ids.length));
  }
}
