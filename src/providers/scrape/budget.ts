import type { Clock } from '../../ports/clock.ts';
import type { Ms } from '../../util/units.ts';

/** A per-second byte budget for scraping a set of pods. */
export interface Budget {
  /** Sets bytes aside; false: there are not so many left now. */
  take(bytes: number): boolean;
  /** Corrects the estimate once the response size is known. */
  settle(taken: number, bytes: number): void;
}

/** Total for all sources. Each set of pods has its own share, so that a large one cannot starve the others. */
export const BYTES_PER_SECOND = 2 * 1024 * 1024;

/** A token bucket that holds one second's bytes. A larger response is let through and leaves a debt. */
export const createBudget = (clock: Pick<Clock, 'now'>, bytesPerSecond: number): Budget => {
  let left = bytesPerSecond;
  let asOf: Ms = clock.now();
  return {
    take: (bytes) => {
      const now = clock.now();
      left = Math.min(bytesPerSecond, left + (Math.max(0, now - asOf) * bytesPerSecond) / 1000);
      asOf = now;
      if (left < Math.min(bytes, bytesPerSecond)) return false;
      left -= bytes;
      return true;
    },
    settle: (taken, bytes) => {
      left += taken - bytes;
    },
  };
};
