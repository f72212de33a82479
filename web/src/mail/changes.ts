/* Watches the accounts for changes, through the event source (RFC 8620 7.3). */
import { delay } from '../concurrency.ts';
import { RequestError } from '../node.ts';
import { call, loadSession, ownAccountId, pathOf, request } from './jmap.ts';
import type { Id } from './types.ts';

type TypeStates = Record<string, string>;
interface StateChange {
  changed?: Record<Id, TypeStates>;
}

const POLL_MS = 15000; // if the node has no event source
const RECONNECT_MS = 3000;

/* Calls `onEvent` with the data of each event (text/event-stream), until the node closes the stream. */
async function listen(template: string, onEvent: (change: StateChange) => void, signal: AbortSignal): Promise<void> {
  const path = pathOf(template, { types: '*', closeafter: 'no', ping: '30' });
  const { body } = await request(path, { headers: { Accept: 'text/event-stream' }, signal });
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

async function currentStates(): Promise<StateChange> {
  const [mailboxes, emails] = await call(['Mailbox/get', { ids: [] }], ['Email/get', { ids: [] }]);

  return { changed: { [ownAccountId()]: { Mailbox: mailboxes.state, Email: emails.state } } };
}

/* Calls onChange(account, ['Email', 'Mailbox']) with the types that have changed.  Returns a function that stops watching. */
export function watchChanges(onChange: (accountId: Id, types: string[]) => void): () => void {
  const stop = new AbortController();
  const known = new Map<Id, TypeStates>();
  let hasEventSource = true;
  let isFirst = true; // the first states are the baseline

  function compare({ changed = {} }: StateChange): void {
    for (const [accountId, states] of Object.entries(changed)) {
      const types = Object.keys(states).filter((type) => known.get(accountId)?.[type] !== states[type]);

      known.set(accountId, { ...known.get(accountId), ...states });
      if (types.length && !isFirst) onChange(accountId, types);
    }
    isFirst = false;
  }

  async function watch(): Promise<void> {
    while (!stop.signal.aborted) {
      try {
        const { eventSourceUrl } = await loadSession();
        compare(await currentStates()); // catches changes made while disconnected
        if (hasEventSource) await listen(eventSourceUrl, compare, stop.signal);
      } catch (error) {
        if (error instanceof RequestError && error.status === 404) hasEventSource = false;
      }
      await delay(hasEventSource ? RECONNECT_MS : POLL_MS);
    }
  }
  watch();
  return () => stop.abort();
}
