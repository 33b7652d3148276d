import type { Ms } from '../../util/units.ts';

// Failures as requests minus responses. A request may be counted in one bucket and its response in the next, so the plain
// difference also holds the requests in flight. It jumps whenever a version's weight rises.

/** One bucket of one version. */
export interface Exchange {
  readonly requests: number;
  readonly responses: number;
  /** Mean; 0: nothing was answered. */
  readonly latencyMs: Ms;
}

export interface Unanswered {
  readonly count: number;
  /** Responses are missing, and only the next bucket can show whether they are late. */
  readonly isProvisional: boolean;
}

/** Little's law gives the mean. Twice that allows for uneven traffic, and four standard deviations for chance. */
const mostInFlight = (buckets: readonly Exchange[], bucketMs: Ms): number => {
  const requests = Math.max(...buckets.map((one) => one.requests));
  const mean = (requests * Math.max(...buckets.map((one) => one.latencyMs))) / bucketMs;
  return Math.ceil(2 * mean + 4 * Math.sqrt(mean));
};

/**
 * Of consecutive buckets. A missing response is a failure once the backlog exceeds what can be in flight, and the next bucket
 * has not made up for it. The allowance applies to the backlog, not to each bucket, so a small steady loss is counted too.
 */
export const unansweredIn = (buckets: readonly Exchange[], bucketMs: Ms): readonly Unanswered[] => {
  const newest = buckets.findLastIndex(({ requests }) => requests > 0);
  let backlog = 0;
  return buckets.map((bucket, index) => {
    const next = buckets[index + 1] ?? { requests: 0, responses: 0, latencyMs: 0 };
    // After a change of weight late in a bucket, only the next one has the rate at its end.
    const allowance = mostInFlight([bucket, next], bucketMs);
    backlog = Math.max(0, backlog + bucket.requests - bucket.responses);
    const madeUp = Math.max(0, next.responses - next.requests);
    const count = Math.max(0, Math.min(bucket.requests, backlog - madeUp - allowance));
    backlog = Math.min(backlog - count, allowance + madeUp);
    return { count, isProvisional: index === newest && count > 0 };
  });
};
