// Most curves are from releases of the scenarios `jit-warm-up-uneven-pods` and `cache-never-hits`.

import { expect, test } from 'vitest';
import { LATENCY_SUM_KEY, REQUESTS_KEY, toCountKey } from '../../../../src/base/model/count-keys.ts';
import type { MetricState } from '../../../../src/base/model/metric.ts';
import type { PlannedLatency } from '../../../../src/base/model/planned-metric.ts';
import type { Control, Recheck } from '../../../../src/base/model/recheck.ts';
import { updateRollout } from '../../../../src/base/model/update-rollout.ts';
import { getAgeAfterGroups } from '../../../../src/base/model/warm-up.ts';
import {
  computeUnexplainedSlowdown,
  hasCanaryMissedWarmUp,
  RELEVANT_SLOWDOWN,
} from '../../../../src/core/analysis/control.ts';
import { findEndlessWarmUp } from '../../../../src/core/analysis/verdict/speed.ts';
import { toReferenceVersionCountKey } from '../../../../src/core/analysis/windows/latency-profiles.ts';
import { buildTestRollout } from '../../../fakes/rollout.ts';

const buildControl = (extraLatency: readonly number[], fields: Partial<Control>) =>
  ({ symptom: 'slowness', warmUp: { extraLatency, failures: 0 }, ...fields }) as Control;

test.each([
  {
    story: 'a JVM whose control was lucky in its last requests has not',
    canary: [1.31, 1.58, 1.27, 1.42, 1.39],
    oldVersion: [1.74, 1.87, 1.55, 1.51, 0.79],
    hasMissed: false,
  },
  {
    story: 'a cache that never hits has',
    canary: [4.89, 5.07, 5.07, 5.23, 5.12, 5.02],
    oldVersion: [4.12, 4.12, 4.12, 3.71, 3.17, 1.78],
    hasMissed: true,
  },
])('$story missed its warm-up', ({ canary, oldVersion, hasMissed }) => {
  expect(hasCanaryMissedWarmUp(buildControl(oldVersion, { canaryExtraLatency: canary }))).toBe(hasMissed);
});

test.each([
  {
    story: 'explains a JVM that outlived it',
    curve: [1.02, 0.87, 0.81, 0.63],
    level: 2.56,
    requests: 167,
    isExplained: true,
  },
  {
    story: 'does not explain a JVM twice as slow',
    curve: [1.02, 0.87, 0.81, 0.63],
    level: 5.12,
    requests: 167,
    isExplained: false,
  },
  {
    story: 'does not explain slowness after a cold start',
    curve: [1.92],
    level: 4.1,
    requests: 47,
    isExplained: false,
  },
])('a short control $story', ({ curve, level, requests, isExplained }) => {
  const control = buildControl(curve, { canary: { level, requests } });

  expect(computeUnexplainedSlowdown(control) < RELEVANT_SLOWDOWN.factor).toBe(isExplained);
});

test.each([
  { story: 'stays slow after a cold start', extraLatency: [5.2, 1.2, 1.2, 1.2, 1.2, 1.2], factor: 2.2 },
  { story: 'was unlucky in its last 20 requests', extraLatency: [3, 0, 0.7], factor: null },
  { story: 'is still getting faster', extraLatency: [2, 2, 1.9, 1.8, 1.6, 1.2], factor: null },
])('reports the factor $factor for a canary that $story', ({ extraLatency, factor }) => {
  const periods = extraLatency.map((extra, group) => {
    const age = group === 0 ? 0 : getAgeAfterGroups(group);
    const requests = getAgeAfterGroups(group + 1) - age;
    return { age, requests, to: group, extraLatency: extra * requests };
  });
  const allCounts = {
    [toCountKey(REQUESTS_KEY, '')]: 1,
    [toCountKey(toReferenceVersionCountKey(LATENCY_SUM_KEY), '')]: 40,
  };
  const metric = {
    podHistory: { periodsByPod: { 'checkout-canary-1': periods }, counts: {} },
    latencyProfiles: { allCounts },
  } as unknown as MetricState;
  const rechecks = [{ control: buildControl([2, 2, 1.9], {}) } as Recheck];
  const rollout = updateRollout(buildTestRollout(), { analysis: { rechecks } });
  const spec = { kind: 'latency', bound: null, unit: 'ms' } as PlannedLatency;

  expect(findEndlessWarmUp(rollout, spec, metric)).toBe(factor);
});
