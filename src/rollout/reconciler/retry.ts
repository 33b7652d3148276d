import type { Clock } from '../../ports/clock.ts';
import type { Ms, Result } from '../../util/units.ts';

/** A sleep that a cancellation does not end: cleaning up goes on after one. */
export const pause = (clock: Clock, ms: Ms): Promise<void> =>
  clock.sleepUntil(clock.now() + ms, new AbortController().signal);

/** Repeats `attempt` while it returns a problem, and returns its last result. */
export const retry = async <Value>(
  clock: Clock,
  { tries, pauseMs }: { readonly tries: number; readonly pauseMs: Ms },
  attempt: (isRetry: boolean) => Promise<Result<Value, string>>,
): Promise<Result<Value, string>> => {
  for (let done = 0; ; done += 1) {
    const result = await attempt(done > 0);
    if (result.ok || done + 1 >= tries) return result;
    await pause(clock, pauseMs);
  }
};
