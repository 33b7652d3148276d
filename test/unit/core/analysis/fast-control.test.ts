// A busy control can be fast on average, although each of its pods starts as cold as the canary's did.

import { expect, test } from 'vitest';
import type { MetricState } from '../../../../src/base/model/metric.ts';
import type { PlannedCounter } from '../../../../src/base/model/planned-metric.ts';
import type { Control } from '../../../../src/base/model/recheck.ts';
import { CONTROL_TESTS, computeUnexplainedSlowdown, RELEVANT_SLOWDOWN } from '../../../../src/core/analysis/control.ts';
import { buildTestRollout } from '../../../fakes/rollout.ts';

/** Builds a scrape whose requests take `level` times as long as on stable. */
const buildPeriod = (age: number, requests: number, level: number) => ({
  from: age,
  to: age + requests,
  age,
  requests,
  failures: 0,
  extraLatency: requests * (level - 1),
  relativeLatency: requests * level,
});

test.each([
  { story: 'explains a young canary', firstLevel: 4, canary: { level: 4, requests: 20 }, isExplained: true },
  { story: 'explains no old canary', firstLevel: 4, canary: { level: 4, requests: 400 }, isExplained: false },
  {
    story: 'is noise, and explains nothing',
    firstLevel: 1.5,
    canary: { level: 1.6, requests: 20 },
    isExplained: false,
  },
])('the slow start of a fast control $story', ({ firstLevel, canary, isExplained }) => {
  const control = { symptom: 'slowness', pods: 1, canary } as Control;
  const periods = [buildPeriod(0, 20, firstLevel), buildPeriod(20, 380, 1)];
  const metric = { podHistory: { periodsByPod: { 'checkout-canary-2': periods } } } as unknown as MetricState;

  const reading = CONTROL_TESTS.slowness.measureControl(buildTestRollout(), {
    control,
    spec: { kind: 'latency' } as PlannedCounter,
    metric,
  });

  expect(reading?.isComplete).toBe(true);
  const unexplained = computeUnexplainedSlowdown({ ...control, ...reading?.explanation });
  expect(unexplained < RELEVANT_SLOWDOWN.factor).toBe(isExplained);
});
