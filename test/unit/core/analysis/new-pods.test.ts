// The good releases are seeds 101 and 100 of the scenario `jit-warm-up-uneven-pods`.

import { expect, test } from 'vitest';
import type { MetricState } from '../../../../src/base/model/metric.ts';
import type { PlannedLatency } from '../../../../src/base/model/planned-metric.ts';
import type { Recheck } from '../../../../src/base/model/recheck.ts';
import { updateRollout } from '../../../../src/base/model/update-rollout.ts';
import { assessNewPods } from '../../../../src/core/analysis/verdict/new-pods.ts';
import { buildTestRollout } from '../../../fakes/rollout.ts';

const SLOW_WARM_UP = [1.16, 1.21, 1.73, 1.4, 1.5];
const QUICK_WARM_UP = [0.71, 0.8, 0.94, 1.06];

test.each([
  { story: 'the control explained the first pods', extraLatency: SLOW_WARM_UP, first: 2.2, second: 4.5, isSlow: false },
  { story: 'the control may have been lucky', extraLatency: QUICK_WARM_UP, first: 2.73, second: 3.06, isSlow: false },
  { story: 'both far exceed the warm-up', extraLatency: SLOW_WARM_UP, first: 8, second: 8, isSlow: true },
])('judges 36 slow requests after a control when $story', ({ extraLatency, first, second, isSlow }) => {
  const control = {
    symptom: 'slowness',
    pods: 1,
    canary: { level: first, requests: 170 },
    measured: { level: 2, requests: 102 },
    warmUp: { extraLatency, failures: 0 },
  };
  const rollout = updateRollout(buildTestRollout(), { analysis: { rechecks: [{ control } as unknown as Recheck] } });
  const period = { from: 0, to: 30_000, age: 0, requests: 36, failures: 0, relativeLatency: 36 * second };
  const metric = { podHistory: { periodsByPod: { 'checkout-canary-2': [period] } } } as unknown as MetricState;

  const { repeatedSlowdown } = assessNewPods(rollout, { bound: null } as PlannedLatency, metric, false);

  expect(repeatedSlowdown !== undefined).toBe(isSlow);
});
