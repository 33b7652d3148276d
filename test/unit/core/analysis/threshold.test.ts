import { describe, expect, test } from 'vitest';
import { parsePromql } from '../../../../src/base/promql/expression.ts';
import { analyseThresholdMetric, checkThresholds } from '../../../../src/core/analysis/thresholds/threshold.ts';
import { computeReferenceScale } from '../../../../src/core/analysis/thresholds/totals.ts';
import { buildLatencyStepMetric, buildStepRecord, buildTestRollout } from '../../../fakes/rollout.ts';
import { P99_THRESHOLD_METRIC } from '../rollout/plan.ts';

describe('a measurement checked against thresholds', () => {
  const limits = { ...P99_THRESHOLD_METRIC, max: null, min: null, maxIncrease: null };

  test.each([
    ['at `max` passes', { max: 0.5 }, 0.5, null, 'fine'],
    ['above `max` fails', { max: 0.5 }, 0.5001, null, 'failed'],
    ['at `min` passes', { min: 3 }, 3, null, 'fine'],
    ['below `min` fails', { min: 3 }, 2.99, null, 'failed'],
    ['at `max-increase` passes', { maxIncrease: 0.5 }, 1.5, 1, 'fine'],
    ['beyond `max-increase` fails', { maxIncrease: 0.5 }, 1.51, 1, 'failed'],
    ['is inconclusive for `max-increase` if stable’s is zero', { maxIncrease: 0.5 }, 1, 0, 'unknown'],
    ['is inconclusive for `max-increase` if stable’s is negative', { maxIncrease: 0.5 }, 1, -1, 'unknown'],
    ['is inconclusive for `max-increase` if stable has no value', { maxIncrease: 0.5 }, 1, null, 'unknown'],
    ['is left to `max` if stable’s is zero', { max: 2, maxIncrease: 0.5 }, 1, 0, 'fine'],
    ['at `max-decrease` passes', { maxDecrease: 0.5 }, 0.5, 1, 'fine'],
    ['beyond `max-decrease` fails', { maxDecrease: 0.5 }, 0.49, 1, 'failed'],
    ['of zero fails `max-decrease` if stable’s is positive', { maxDecrease: 0.5 }, 0, 1, 'failed'],
    ['above zero passes `max-decrease` if stable’s is zero', { maxDecrease: 0.5 }, 1, 0, 'fine'],
    ['of zero is inconclusive for `max-decrease` if stable’s is zero too', { maxDecrease: 0.5 }, 0, 0, 'unknown'],
    ['is inconclusive for `max-decrease` if stable has no value', { maxDecrease: 0.5 }, 1, null, 'unknown'],
    ['within `max-increase` can still fail `max-decrease`', { maxIncrease: 0.5, maxDecrease: 0.1 }, 0.8, 1, 'failed'],
    ['above `max` fails even if stable has no value', { max: 0.5, maxIncrease: 0.5 }, 1, null, 'failed'],
  ])('a canary value %s', (_, change, canary, stable, kind) => {
    expect(checkThresholds({ ...limits, ...change }, canary, stable).kind).toBe(kind);
  });
});

describe('the verdict after a measurement', () => {
  test.each([
    [{}, 0, 0, 'passes', 'pass'],
    [{}, 1, 1, 'fails', 'failed'],
    [{ failureLimit: 2 }, 1, 1, 'fails', 'held'],
    [{ failureLimit: 2 }, 2, 9, 'fails', 'held'],
    [{ failureLimit: 2 }, 2, 2, 'passes', 'pass'],
    [{ failureLimit: 2 }, 3, 3, 'fails', 'failed'],
    [{ failureLimit: 2 }, 3, 3, 'passes', 'failed'],
    [{ failedChecks: 3 }, 0, 0, 'passes', 'pass'],
    [{ failedChecks: 3 }, 1, 2, 'fails', 'held'],
    [{ failedChecks: 3 }, 1, 2, 'passes', 'pass'],
    [{ failedChecks: 3 }, 1, 3, 'fails', 'failed'],
  ])(
    'with %o, %i failures in the step and %i in all, a measurement that %s gives %s',
    (change, failedInStep, failedInRollout, latest, kind) => {
      const gate = { ...P99_THRESHOLD_METRIC, ...change };

      expect(
        analyseThresholdMetric(gate, { failedInStep, failedInRollout }, latest === 'fails' ? 'too slow' : null).kind,
      ).toBe(kind);
    },
  );
});

// Stable's value was 95 at a weight of 5%. At 80%, the canary has four times stable's requests and as many pods.
test.each([
  ['sum(rate(cpu_total[1m]))', 20, 4],
  ['sum(rate(cpu_total[1m]))', 95, 1],
  ['avg(rate(cpu_total[1m]))', 20, 4],
  ['avg(memory_bytes)', 20, 1],
])('if `%s` is %i on stable at a weight of 80%%, an equal canary has up to %i times that', (query, stable, scale) => {
  const first = buildStepRecord(500, '10:02:10', { metrics: [buildLatencyStepMetric(5, 95)] });
  const rollout = buildTestRollout({ record: { steps: [first, buildStepRecord(8_000, '10:03:12')] } });

  expect(computeReferenceScale(rollout, 'p99', parsePromql(query), stable, stable)).toEqual([1, expect.closeTo(scale)]);
});
