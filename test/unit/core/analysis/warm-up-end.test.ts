// The curves are from releases of the scenarios `jit-warm-up-uneven-pods` and `cache-never-hits`.
import { expect, test } from 'vitest';
import type { Control } from '../../../../src/base/model/recheck.ts';
import {
  computeUnexplainedSlowdown,
  hasCanaryMissedWarmUp,
  RELEVANT_SLOWDOWN,
} from '../../../../src/core/analysis/control.ts';

const buildControl = (extraLatency: readonly number[], fields: Partial<Control>) =>
  ({ symptom: 'slowness', warmUp: { extraLatency, failures: 0 }, ...fields }) as Control;

test.each([
  {
    story: "a JVM whose control was lucky in its last requests hasn't",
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
  { level: 2.56, isExplained: true },
  { level: 5.12, isExplained: false },
])(
  'compares a canary at $level times the latency with a control that served fewer requests',
  ({ level, isExplained }) => {
    const control = buildControl([1.02, 0.87, 0.81, 0.63], { canary: { level, requests: 167 } });

    expect(computeUnexplainedSlowdown(control) < RELEVANT_SLOWDOWN.factor).toBe(isExplained);
  },
);
