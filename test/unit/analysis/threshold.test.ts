import { describe, expect, test } from 'vitest';
import {
  analyseThresholdMetric,
  checkValueAgainstThresholds,
  type MeasurementCounts,
} from '../../../src/analysis/threshold.ts';
import { P99_THRESHOLD_METRIC } from '../rollout/plan.ts';

describe('a measurement checked against thresholds', () => {
  const limits = { ...P99_THRESHOLD_METRIC, max: null, min: null, maxIncrease: null };

  test.each([
    ['at the maximum is fine', { max: 0.5 }, 0.5, null, 'fine'],
    ['above the maximum fails', { max: 0.5 }, 0.5001, null, 'failed'],
    ['at the minimum is fine', { min: 3 }, 3, null, 'fine'],
    ['below the minimum fails', { min: 3 }, 2.99, null, 'failed'],
    ['at the increase is fine', { maxIncrease: 0.5 }, 1.5, 1, 'fine'],
    ['above the increase fails', { maxIncrease: 0.5 }, 1.51, 1, 'failed'],
    ['with stable at zero cannot be told', { maxIncrease: 0.5 }, 1, 0, 'unknown'],
    ['with stable below zero cannot be told', { maxIncrease: 0.5 }, 1, -1, 'unknown'],
    ['without stable cannot be told', { maxIncrease: 0.5 }, 1, null, 'unknown'],
    ['at the decrease is fine', { maxDecrease: 0.5 }, 0.5, 1, 'fine'],
    ['below the decrease fails', { maxDecrease: 0.5 }, 0.49, 1, 'failed'],
    ['of zero fails where stable has some', { maxDecrease: 0.5 }, 0, 1, 'failed'],
    ['above a stable of zero is no decrease', { maxDecrease: 0.5 }, 1, 0, 'fine'],
    ['of zero in both versions is not a pass', { maxDecrease: 0.5 }, 0, 0, 'unknown'],
    ['without stable shows no decrease', { maxDecrease: 0.5 }, 1, null, 'unknown'],
    ['within the increase fails on the decrease', { maxIncrease: 0.5, maxDecrease: 0.1 }, 0.8, 1, 'failed'],
    ['above the maximum fails whatever stable has', { max: 0.5, maxIncrease: 0.5 }, 1, null, 'failed'],
  ])('a canary value %s', (_, change, canary, stable, kind) => {
    expect(checkValueAgainstThresholds({ ...limits, ...change }, canary, stable).kind).toBe(kind);
  });

  test.each([
    [0, 0, 'pending'],
    [1, 0, 'pass'],
    [3, 2, 'pass'],
    [4, 3, 'failed'],
  ] as const)(
    'with `failure-limit: 2`, %i measurements with %i failures give the verdict %s',
    (measurements, failed, kind) => {
      const spec = { ...limits, failureLimit: 2 };

      expect(
        analyseThresholdMetric(spec, { measurements, failed, failedInAll: failed, why: null, subject: 'canary' }).kind,
      ).toBe(kind);
    },
  );
});

const buildMeasurementCounts = (change: Partial<MeasurementCounts>): MeasurementCounts => ({
  measurements: 1,
  failed: 0,
  failedInAll: 0,
  why: null,
  subject: 'canary',
  ...change,
});

const BREACH_TEXT = '800 ms exceeds the threshold of 500 ms';

describe('the explanation of a threshold verdict', () => {
  const specWithFailureLimit = { ...P99_THRESHOLD_METRIC, failureLimit: 2 };

  test.each<[string, typeof P99_THRESHOLD_METRIC, Partial<MeasurementCounts>, string]>([
    ['before the first measurement', P99_THRESHOLD_METRIC, { measurements: 0 }, 'not measured yet'],
    ['when all is well', P99_THRESHOLD_METRIC, {}, 'within its thresholds'],
    ['when it failed', P99_THRESHOLD_METRIC, { failed: 1, why: BREACH_TEXT }, `canary value ${BREACH_TEXT}`],
    [
      'of the updated stable',
      P99_THRESHOLD_METRIC,
      { failed: 1, why: BREACH_TEXT, subject: 'stable' },
      `stable value ${BREACH_TEXT}`,
    ],
    ['while it is tolerated', specWithFailureLimit, { failed: 2, why: BREACH_TEXT }, '2 of 2 tolerated failures'],
    [
      'when it is too often',
      specWithFailureLimit,
      { failed: 3, why: BREACH_TEXT },
      `canary value ${BREACH_TEXT} (3 failed measurements, 2 tolerated)`,
    ],
    [
      'after it was too often, where nobody acted on it',
      specWithFailureLimit,
      { failed: 3 },
      'canary value was outside its thresholds earlier (3 failed measurements, 2 tolerated)',
    ],
  ])('explains the threshold verdict %s', (_, spec, change, explanation) => {
    expect(analyseThresholdMetric(spec, buildMeasurementCounts(change)).explanation).toBe(explanation);
  });
});

describe('`failed-checks`', () => {
  const spec = { ...P99_THRESHOLD_METRIC, failedChecks: 3 };

  test.each<[string, Partial<MeasurementCounts>, string, string]>([
    [
      'hold the weight while one fails',
      { failed: 1, failedInAll: 1, why: BREACH_TEXT },
      'held',
      `canary value ${BREACH_TEXT} (failed check 1 of 3)`,
    ],
    [
      'let it go on when the next is fine',
      { failed: 1, failedInAll: 1 },
      'pass',
      'within its thresholds again (1 of 3 failed checks)',
    ],
    [
      'count over all steps',
      { failed: 0, failedInAll: 2 },
      'pass',
      'within its thresholds again (2 of 3 failed checks)',
    ],
    [
      'roll back with the last one, at once',
      { failed: 1, failedInAll: 3, why: BREACH_TEXT },
      'failed',
      `canary value ${BREACH_TEXT} (failed check 3 of 3)`,
    ],
    ['are fine when none failed', {}, 'pass', 'within its thresholds'],
    ['say nothing before the first', { measurements: 0 }, 'pending', 'not measured yet'],
    [
      'wait for the first of a step, whatever failed before',
      { measurements: 0, failedInAll: 2 },
      'pending',
      'not measured yet',
    ],
  ])('thresholds with `failed-checks: 3` %s', (_, change, kind, explanation) => {
    expect(analyseThresholdMetric(spec, buildMeasurementCounts(change))).toEqual({ kind, odds: null, explanation });
  });
});
