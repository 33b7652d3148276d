/** Wraps an async function so that at most `limit` calls run at once. Further calls wait in order. */
export const limitConcurrency = <Arguments extends readonly unknown[], Value>(
  task: (...args: Arguments) => Promise<Value>,
  limit: number,
): ((...args: Arguments) => Promise<Value>) => {
  let runningCount = 0;
  const waitQueue: (() => void)[] = [];
  return async (...args) => {
    if (runningCount >= limit) await new Promise<void>((resolve) => waitQueue.push(resolve));
    else runningCount += 1;
    try {
      return await task(...args);
    } finally {
      // A finished call hands its concurrency slot directly to the next waiting call, so that a new caller cannot jump
      // the queue.
      const next = waitQueue.shift();
      if (next === undefined) runningCount -= 1;
      else next();
    }
  };
};
