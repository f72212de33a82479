/* Helpers for asynchronous work. */

export type Limiter = <T>(task: () => Promise<T>) => Promise<T>;

/* Returns a function that runs tasks, at most `max` at a time: the node limits the concurrent requests of a user. */
export function createLimiter(max: number): Limiter {
  const waiting: (() => void)[] = [];
  let running = 0;

  return async (task) => {
    if (running === max) await new Promise<void>((resolve) => waiting.push(resolve));
    else running++;
    try {
      return await task();
    } finally {
      const next = waiting.shift();
      if (next) next();
      else running--;
    }
  };
}

export function delay(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
