/* Loads something once, for as long as its inputs stay. */
import { useEffect, useState } from 'preact/hooks';

import { messageOf, unreachable } from '../../node.ts';

/* Runs `load`, which must be memoized.  Unlike useQuery(), it reports an unreachable node, and keeps a result when the node
 * returns. */
export function useLoaded<T>(load: () => Promise<T>): [result?: T, error?: string] {
  const [state, setState] = useState<{ load?: unknown; result?: T; error?: string }>({});

  useEffect(() => {
    let isCurrent = true;
    let hasFailed = false;

    async function run(): Promise<void> {
      hasFailed = false;
      try {
        const result = await load();
        if (isCurrent) setState({ load, result });
      } catch (error) {
        hasFailed = unreachable.get();
        if (isCurrent) setState({ load, error: messageOf(error) });
      }
    }
    const unsubscribe = unreachable.subscribe((isUnreachable) => hasFailed && !isUnreachable && run());

    run();
    return () => {
      isCurrent = false;
      unsubscribe();
    };
  }, [load]);
  return state.load === load ? [state.result, state.error] : [];
}
