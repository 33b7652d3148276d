import { expect, test } from 'vitest';
import type { MetricState } from '../../../../src/base/model/metric.ts';
import type { Control } from '../../../../src/base/model/recheck.ts';
import type { Rollout } from '../../../../src/base/model/rollout.ts';
import { findHangingControl } from '../../../../src/core/analysis/experiments/control-harm.ts';

const SCRAPE_MS = 15_000;

const listScrapes = (seconds: number, requestsPerSecond: number) =>
  Array.from({ length: (seconds * 1000) / SCRAPE_MS }, (_, index) => ({
    from: index * SCRAPE_MS,
    to: (index + 1) * SCRAPE_MS,
    requests: (requestsPerSecond * SCRAPE_MS) / 1000,
  }));

/** The control has 20% of the traffic, which was 5 requests per second for the canary. Null means it has no series. */
const isHanging = (seconds: number, controlRate: number | null, stableRate = 20, target = {}): boolean => {
  const plan = { target, timings: { counterIntervalMs: SCRAPE_MS }, analysis: { ignoreFirstMs: 0 } };
  const canary = controlRate === null ? [] : listScrapes(seconds, controlRate);
  const metric = { recentScrapes: { readings: { canary, stable: listScrapes(seconds, stableRate) } } };
  const hang = findHangingControl(
    { plan, stage: { verifiedAt: 0 } } as Rollout,
    { requestsPerSecond: 5, weight: 2_000 } as Control,
    metric as unknown as MetricState,
  );
  return hang !== null;
};

test('a control that counts none of its requests hangs', () => {
  expect([isHanging(30, 0), isHanging(30, 5)]).toEqual([true, false]);
});

test('a control without any series hangs only after Prometheus has had time to find it', () => {
  expect([isHanging(75, null), isHanging(90, null)]).toEqual([false, true]);
});

test('a control does not hang if the traffic of the whole service has fallen', () => {
  expect([isHanging(60, 0.2, 0.8), isHanging(60, 0.2, 20)]).toEqual([false, true]);
});

test("a control without requests does not hang with `sticky`, because the canary's clients may have left", () => {
  expect(isHanging(60, 0, 20, { sticky: {} })).toBe(false);
});
