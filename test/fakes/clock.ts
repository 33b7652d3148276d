import type { Clock } from '../../src/base/ports/clock.ts';

export interface FakeClock extends Clock {
  /** Moves the clock forward without sleeping. */
  advance(ms: number): void;
}

/**
 * Creates a clock that sleeping moves forward. A sleep ends in the next turn of the event loop, with the clock set to
 * its wake time.
 */
export const createFakeClock = (start = Date.parse('2026-03-01T10:00:00Z')): FakeClock => {
  let now = start;
  return {
    now: () => now,
    advance: (ms) => {
      now += ms;
    },
    sleepUntil: async (wakeTime, signal) => {
      await new Promise((resolve) => setImmediate(resolve));
      signal.throwIfAborted();
      now = Math.max(now, wakeTime);
    },
  };
};
