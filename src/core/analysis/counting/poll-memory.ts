import type { Ms } from '../../../base/util/units.ts';
import type { Cursors } from './increments.ts';

/**
 * Remembers which probes and generated requests have been subtracted from the counters. The entries share a map with
 * each series' last processed point. They last from poll to poll, but are not saved with the rollout's state.
 */
export const createPollMemory = (before: Cursors) => {
  const cursors = { ...before };
  return {
    cursors,
    has: (key: string): boolean => cursors[key] !== undefined,
    getTime: (key: string): Ms | undefined => cursors[key]?.[0],
    getAmount: (key: string): number | undefined => cursors[key]?.[1],
    /** An entry without a time or an amount is a flag. */
    remember: (key: string, { at = 0, amount = 0 } = {}): void => {
      cursors[key] = [at, amount];
    },
  };
};

export type PollMemory = ReturnType<typeof createPollMemory>;
