import { expect, test } from 'vitest';
import type { MetricState } from '../../../../src/base/model/metric.ts';
import type { Rollout } from '../../../../src/base/model/rollout.ts';
import { seemsTotalLower } from '../../../../src/core/analysis/verdict/unanswered.ts';
import { describeCountsOfProbes, findLowShare } from '../../../../src/core/analysis/verdict/work-share.ts';
import { buildTestPlan, buildTestRollout } from '../../../fakes/rollout.ts';

/** One minute at 10% and one at 50%. */
type Steps = readonly (readonly [canary: number, stable: number, canaryPods: number])[];

const setUp = (steps: Steps, ignoreFirstMs = 0) => {
  const plan = buildTestPlan();
  const rollout = buildTestRollout({
    plan: {
      ...plan,
      steps: [1_000, 5_000].map((weight) => ({ ...plan.steps[0], weight })),
      analysis: { ...plan.analysis, ignoreFirstMs, calibrations: {} },
    } as Rollout['plan'],
  });
  const countsByStep = steps.map(([canary, stable, pods], step) => ({
    step,
    ms: 60_000,
    canary,
    stable,
    canaryPodMs: 60_000 * pods,
  }));
  return { rollout, countsByStep, metric: { name: 'errors', traffic: { countsByStep } } as unknown as MetricState };
};

test.each<[string, Steps, boolean, number?]>([
  [
    'the same count at a higher weight',
    [
      [60, 180, 1],
      [60, 180, 1],
    ],
    true,
  ],
  [
    'a count that rises with the weight',
    [
      [24, 216, 1],
      [120, 120, 1],
    ],
    false,
  ],
  [
    'a busy client that stays on the canary',
    [
      [600, 1_800, 1],
      [600, 1_800, 1],
    ],
    false,
  ],
  [
    'pods that scale with the weight, while a batch job calls stable',
    [
      [90, 810, 1],
      [450, 1_350, 5],
    ],
    false,
  ],
  [
    'new pods that `ignore-first` leaves out',
    [
      [90, 810, 1],
      [90, 450, 1],
    ],
    false,
    120_000,
  ],
])('decides whether %s is only probes', (_, steps, isOnlyProbes, ignoreFirstMs) => {
  const { rollout, metric } = setUp(steps, ignoreFirstMs);

  expect(describeCountsOfProbes(rollout, metric) !== null).toBe(isOnlyProbes);
});

test.each<[string, Steps, boolean, boolean]>([
  [
    'most requests bypass the route',
    [
      [30, 970, 1],
      [150, 850, 2],
    ],
    true,
    false,
  ],
  [
    'a few requests bypass the route',
    [
      [80, 920, 1],
      [400, 600, 2],
    ],
    false,
    false,
  ],
  [
    'a quarter of the responses is not counted',
    [
      [75, 900, 1],
      [375, 500, 2],
    ],
    false,
    true,
  ],
  [
    'too few requests show nothing',
    [
      [0, 20, 1],
      [3, 17, 2],
    ],
    false,
    false,
  ],
])('tells a low share from a lower total if %s', (_, steps, isShareLow, isTotalLower) => {
  const { rollout, metric, countsByStep } = setUp(steps);

  expect(findLowShare(rollout, countsByStep, 0.5) !== null).toBe(isShareLow);
  expect(seemsTotalLower(rollout, metric)).toBe(isTotalLower);
});
