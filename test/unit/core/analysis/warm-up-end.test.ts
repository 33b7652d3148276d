// Most curves are from releases of the scenarios `jit-warm-up-uneven-pods` and `cache-never-hits`.

import { expect, test } from 'vitest';
import type { Control } from '../../../../src/base/model/recheck.ts';
import {
  computeUnexplainedSlowdown,
  hasCanaryMissedWarmUp,
  isSlownessUnlikeControl,
  RELEVANT_SLOWDOWN,
} from '../../../../src/core/analysis/control.ts';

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
  { story: 'that became much faster does not explain', level: 2, requests: 700, isUnlike: true },
  { story: 'on nodes that are nearly as slow explains', level: 2.7, requests: 700, isUnlike: false },
  { story: 'that was faster in only 10 requests explains', level: 2, requests: 10, isUnlike: false },
])('a last control $story a canary that is three times as slow', ({ level, requests, isUnlike }) => {
  const laterHalf = { requests: 1_400, canary: { level: 3, requests: 700 }, measured: { level, requests } };

  expect(isSlownessUnlikeControl(buildControl([], { laterHalf }))).toBe(isUnlike);
});
