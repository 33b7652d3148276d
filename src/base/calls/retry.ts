import type { Clock } from '../ports/clock.ts';
import type { Ms, Result } from '../util/units.ts';

/** Sleeps without reacting to a cancellation, because cleanup must continue after one. */
export const sleepUncancelled = (clock: Clock, ms: Ms): Promise<void> =>
  clock.sleepUntil(clock.now() + ms, new AbortController().signal);

/** Calls `attempt` until it succeeds or `tries` is reached, and returns its last result. */
export const retryUntilOk = async <Value>(
  clock: Clock,
  { tries, pauseMs }: { readonly tries: number; readonly pauseMs: Ms },
  attempt: (isRetry: boolean) => Promise<Result<Value, string>>,
): Promise<Result<Value, string>> => {
  for (let attemptIndex = 0; ; attemptIndex += 1) {
    const result = await attempt(attemptIndex > 0);
    if (result.ok || attemptIndex + 1 >= tries) return result;
    await sleepUncancelled(clock, pauseMs);
  }
};

export const createApiTimeout = (): AbortSignal => AbortSignal.timeout(15_000);
