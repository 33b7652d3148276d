import type { Clock } from '../ports/clock.ts';
import type { Ms, Result } from '../util/units.ts';

/** Sleeps without reacting to a cancellation, because cleanup must continue after one. */
export const sleepUncancelled = (clock: Clock, ms: Ms): Promise<void> =>
  clock.sleepUntil(clock.now() + ms, new AbortController().signal);

interface RetryPolicy<Value> {
  readonly maxAttempts: number;
  readonly shouldRetry: (result: Value) => boolean;
  /** Runs between two attempts, usually to wait. `index` is that of the failed attempt. */
  readonly beforeRetry?: (index: number, result: Value) => Promise<unknown>;
}

/** Repeats an attempt as the policy says, and returns its last result. The first attempt has the index 0. */
export const retry = async <Value>(
  attempt: (index: number) => Promise<Value>,
  { maxAttempts, shouldRetry, beforeRetry }: RetryPolicy<Value>,
): Promise<Value> => {
  for (let index = 0; ; index += 1) {
    const result = await attempt(index);
    if (index + 1 >= maxAttempts || !shouldRetry(result)) return result;
    await beforeRetry?.(index, result);
  }
};

export const retryUntilOk = <Value>(
  clock: Clock,
  { tries, pauseMs }: { readonly tries: number; readonly pauseMs: Ms },
  attempt: (isRetry: boolean) => Promise<Result<Value, string>>,
): Promise<Result<Value, string>> =>
  retry((index) => attempt(index > 0), {
    maxAttempts: tries,
    shouldRetry: (result) => !result.ok,
    beforeRetry: () => sleepUncancelled(clock, pauseMs),
  });

/** Limits one API request. A cancellation does not abort it, because cleanup must continue after one. */
export const createApiTimeout = (): AbortSignal => AbortSignal.timeout(15_000);
