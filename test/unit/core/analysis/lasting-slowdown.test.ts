import { expect, test } from 'vitest';
import type { PodPeriod } from '../../../../src/base/model/warm-up.ts';
import {
  chooseSlowdownExperiment,
  type SlowCanary,
} from '../../../../src/core/analysis/questions/speed/lasting-slowdown.ts';

/** Builds the history of a pod with 20 requests in each scrape. `getLevel` returns its latency at an age. */
const buildPod = (requests: number, getLevel: (age: number) => number, scrapeMs = 15_000): readonly PodPeriod[] =>
  Array.from({ length: requests / 20 }, (_, scrape) => {
    const relativeLatency = 20 * getLevel(20 * scrape);
    const period = {
      age: 20 * scrape,
      from: scrape * scrapeMs,
      to: (scrape + 1) * scrapeMs,
      requests: 20,
      failures: 0,
    };
    return { ...period, relativeLatency, extraLatency: relativeLatency - 20 };
  });

const staySlow = (): number => 3;
const warmUp = (age: number): number => 1 + 2 * Math.exp(-age / 500);

test.each<[string, ReturnType<typeof chooseSlowdownExperiment>, Partial<SlowCanary>]>([
  ['young slow pods', 'hold', { pods: [buildPod(200, staySlow)] }],
  ['young slow pods after the hold', 'control', { pods: [buildPod(200, staySlow)], canHoldLonger: false }],
  ['old slow pods', 'control', { pods: [buildPod(800, staySlow)] }],
  ['busy pods in their first minute', 'hold', { pods: [buildPod(800, staySlow, 1_000)] }],
  ['pods that stay slow after a cold start', 'control', { pods: [buildPod(800, (age) => (age < 100 ? 9 : 3))] }],
  ['pods that warm up like the old version', null, { pods: [buildPod(1_200, warmUp)] }],
  ['pods that warm up unlike the old version', 'hold', { pods: [buildPod(1_200, warmUp)], isWithinWarmUp: false }],
  ['a slow pod beside a fast one', null, { pods: [buildPod(800, staySlow), buildPod(100, () => 1)] }],
  ['few requests within the warm-up', null, { pods: [buildPod(100, staySlow)], rolloutRequests: 100 }],
  [
    'few requests beyond the warm-up',
    'hold',
    { pods: [buildPod(100, staySlow)], rolloutRequests: 100, isWithinWarmUp: false },
  ],
])('the experiment for %s in the last step is %s', (_story, experiment, fields) => {
  const canary = { pods: [], rolloutRequests: 2_000, isWithinWarmUp: true, canHoldLonger: true, ...fields };

  expect(chooseSlowdownExperiment(canary)).toBe(experiment);
});
