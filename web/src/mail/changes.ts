/* Watches the accounts for changes, through the event source (RFC 8620 7.3). */
import { delay } from '../concurrency.ts';
import { RequestError } from '../node.ts';
import { observable } from '../observable.ts';
import { loadSession, pathOf, request } from './jmap.ts';
import type { Id } from './types.ts';

interface StateChange {
  changed?: Record<Id, Record<string, string>>;
}

const POLL_MS = 15000; // if the node has no event source
const RECONNECT_MS = 3000;
const ALL_TYPES = ['Email', 'Mailbox', 'Thread', 'Preferences'];

/* Counts the changes of the calendars and address books that the user may read. */
export const collectionChanges = observable(0);

const noteCollections = (): void => collectionChanges.set(collectionChanges.get() + 1);

/* Calls `onEvent` with the data of each event (text/event-stream), until the node closes the stream. */
async function readEvents({ body }: Response, onEvent: (change: StateChange) => void): Promise<void> {
  const reader = body?.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';

  while (reader) {
    const { value, done } = await reader.read();
    if (done) return;
    const events = (rest + value).replace(/\r\n?/g, '\n').split('\n\n');
    rest = events.pop() ?? '';
    for (const event of events) {
      const data = event
        .split('\n')
        .filter((line) => line.startsWith('data:'))
        .map((line) => line.slice(5))
        .join('\n');
      if (data) onEvent(JSON.parse(data));
    }
  }
}

/* Calls onChange(account, ['Email', 'Mailbox']) with the types that may have changed: all of them each time the stream opens,
 * since it reports only later changes.  Returns a function that stops watching. */
export function watchChanges(onChange: (accountId: Id, types: string[]) => void): () => void {
  const stop = new AbortController();

  function onEvent({ changed = {} }: StateChange): void {
    for (const [accountId, { Collections, ...states }] of Object.entries(changed)) {
      if (Collections) noteCollections();
      if (Object.keys(states).length > 0) onChange(accountId, Object.keys(states));
    }
  }

  /* False if the node has no event source. */
  async function listen(): Promise<boolean> {
    const { eventSourceUrl, accounts } = await loadSession();
    const path = pathOf(eventSourceUrl, { types: '*,Collections', closeafter: 'no', ping: '30' });
    // With its cache, Firefox would wait 20 s for another tab's response to the same URL.
    const options = { headers: { Accept: 'text/event-stream' }, signal: stop.signal, cache: 'no-store' } as const;
    const stream = await request(path, options).catch((error) => {
      if (!(error instanceof RequestError && error.status === 404)) throw error;
    });

    for (const accountId of Object.keys(accounts)) onChange(accountId, ALL_TYPES);
    noteCollections();
    if (stream) await readEvents(stream, onEvent);
    return stream !== undefined;
  }

  async function watch(): Promise<void> {
    while (!stop.signal.aborted) await delay((await listen().catch(() => true)) ? RECONNECT_MS : POLL_MS);
  }
  watch();
  return () => stop.abort();
}
