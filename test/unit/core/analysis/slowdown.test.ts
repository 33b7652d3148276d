import { expect, test } from 'vitest';
import { LATENCY_SUM_KEY, REQUESTS_KEY, toCountKey } from '../../../../src/base/model/count-keys.ts';
import type { PlannedLatency } from '../../../../src/base/model/planned-metric.ts';
import { classifySlowdown } from '../../../../src/core/analysis/questions/speed/slowdown.ts';
import { toReferenceVersionCountKey } from '../../../../src/core/analysis/windows/latency-profiles.ts';

const SPEC = { kind: 'latency', unit: 'ms', bound: null } as PlannedLatency;
const AFTER_MAX_HOLD = { latencyBounds: [null], mayStillWarmUp: false, hasReachedMaxHold: true };

/** Stable's mean is 100 ms. */
const buildProfile = (requests: number, meanMs: number) => ({
  [toCountKey(REQUESTS_KEY, '')]: requests,
  [toCountKey(LATENCY_SUM_KEY, '')]: requests * meanMs,
  [toCountKey(toReferenceVersionCountKey(LATENCY_SUM_KEY), '')]: requests * 100,
});

test.each([
  ['a few slow requests of pods that have warmed up', 'warming', buildProfile(20, 140), true],
  ['many slow requests of pods that have warmed up', 'lasting', buildProfile(200, 200), true],
  ['a few slow requests of pods that got faster, but never fast', 'lasting', buildProfile(20, 140), false],
])('after the longest hold, %s are a %s slowdown', (_, kind, decayedCounts, hasPodWarmedUp) => {
  const profiles = {
    decayedCounts,
    settledCounts: {},
    allCounts: buildProfile(5_000, 150),
    updatedAt: 0,
    meanLatencyLogEvidence: {},
  };

  expect(classifySlowdown(SPEC, profiles, { ...AFTER_MAX_HOLD, hasPodWarmedUp }).kind).toBe(kind);
});
