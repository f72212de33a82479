/* An observable value: components that call use() re-render when it changes. */
import { useEffect, useState } from 'preact/hooks';

export interface Observable<T> {
  get(): T;
  set(next: T): void;
  /* Calls `watcher` on each change.  Returns a function that unsubscribes. */
  subscribe(watcher: (value: T) => void): () => void;
  use(): T;
}

export function observable<T>(initial: T): Observable<T> {
  const watchers = new Set<(value: T) => void>();
  let value = initial;

  function subscribe(watcher: (value: T) => void): () => void {
    watchers.add(watcher);
    return () => watchers.delete(watcher);
  }

  function use(): T {
    const [rendered, setRendered] = useState(value);

    useEffect(() => {
      setRendered(value); // it may have changed since the render
      return subscribe(setRendered);
    }, []);
    return rendered;
  }

  return {
    get: () => value,
    set(next) {
      value = next;
      for (const watcher of [...watchers]) watcher(next);
    },
    subscribe,
    use,
  };
}
