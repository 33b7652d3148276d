import { describe, expect, test } from 'vitest';
import { LATENCY_SUM_KEY, REQUESTS_KEY, toCountKey, toSlowCountKey } from '../../../../src/base/model/count-keys.ts';
import type { RouteCounts } from '../../../../src/base/model/readings.ts';
import {
  computeMeanLatencyScore,
  updateLatencyProfiles,
} from '../../../../src/core/analysis/windows/latency-profiles.ts';

describe.each([
  { histogram: 'with `_sum`', hasSum: true },
  { histogram: 'without `_sum`', hasSum: false },
])('the mean latency score of a histogram $histogram', ({ hasSum }) => {
  /** Counts requests that all take the same time, which must be the middle of a bucket. */
  const toCounts = (requests: number, ms: 50 | 150 | 250): RouteCounts => {
    const counts = { [toCountKey(REQUESTS_KEY, '/')]: requests };
    for (const bound of [100, 200, 300]) counts[toCountKey(toSlowCountKey(bound), '/')] = ms > bound ? requests : 0;
    if (hasSum) counts[toCountKey(LATENCY_SUM_KEY, '/')] = requests * ms;
    return counts;
  };

  /** Scores one scrape in which stable's five requests took 50 ms, although its usual ones take 150 ms. */
  const scoreBesideFastRequests = (canaryMs: 150 | 250): number => {
    const subject = { requests: 10, failures: [], counts: toCounts(10, canaryMs) };
    const reference = { requests: 5, failures: [], counts: toCounts(5, 50) };
    const pair = { stepIndex: 0, to: 15_000, subject, reference, totalReferenceRequests: 5 };
    return computeMeanLatencyScore(updateLatencyProfiles(undefined, [pair], toCounts(1_000, 150)));
  };

  test("does not blame a canary that is as fast as stable's history", () => {
    expect(scoreBesideFastRequests(150)).toBeLessThan(1);
  });

  test("measures a slower canary against stable's history", () => {
    expect(scoreBesideFastRequests(250)).toBeCloseTo(0.2 + (0.8 * 250) / (1.1 * 150));
  });
});
