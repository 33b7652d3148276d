import { setTimeout as sleep } from 'node:timers/promises';
import type { Clock } from '../../base/ports/clock.ts';
import type { Ms } from '../../base/util/units.ts';

/** The longest delay that Node's timers support. A longer delay overflows a 32-bit integer. */
const MAX_TIMER_DELAY_MS = 2_147_483_647;

/**
 * Creates a clock that keeps advancing if the system time is set back, so that polls, samples and Lease renewals are
 * not delayed. `readWallTime` and `readMonotonicTime` both return epoch milliseconds. The monotonic time is one initial
 * reading of the wall time, plus the time elapsed since.
 */
export const createMonotonicClock = (readWallTime: () => Ms, readMonotonicTime: () => Ms): Clock => {
  const now = (): Ms => Math.max(readWallTime(), Math.floor(readMonotonicTime()));
  return {
    now,
    sleepUntil: async (at, signal) => {
      for (let remainingMs = at - now(); remainingMs > 0; remainingMs = at - now()) {
        await sleep(Math.min(remainingMs, MAX_TIMER_DELAY_MS), undefined, { signal });
      }
      signal.throwIfAborted();
    },
  };
};

export const systemClock: Clock = createMonotonicClock(
  () => Date.now(),
  () => performance.timeOrigin + performance.now(),
);
