import { describe, expect, test } from 'vitest';
import {
  analyseThresholdMetric,
  checkThresholds,
  type MeasurementCounts,
} from '../../../../src/core/analysis/thresholds/threshold.ts';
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

  test.each([
    [0, 0, 'pending'],
    [1, 0, 'pass'],
    [3, 2, 'pass'],
    [4, 3, 'failed'],
  ] as const)(
    'with `failure-limit: 2`, %i measurements with %i failures give the verdict %s',
    (measurements, failedInStep, kind) => {
      const spec = { ...limits, failureLimit: 2 };

      expect(
        analyseThresholdMetric(spec, {
          measurements,
          failedInStep,
          failedInRollout: failedInStep,
          lastFailureReason: null,
          versionUnderTest: 'canary',
        }).kind,
      ).toBe(kind);
    },
  );
});

const buildMeasurementCounts = (change: Partial<MeasurementCounts>): MeasurementCounts => ({
  measurements: 1,
  failedInStep: 0,
  failedInRollout: 0,
  lastFailureReason: null,
  versionUnderTest: 'canary',
  ...change,
});

const BREACH_TEXT = '800 ms exceeds the threshold of 500 ms';

describe('the explanation of a threshold verdict', () => {
  const specWithFailureLimit = { ...P99_THRESHOLD_METRIC, failureLimit: 2 };

  test.each<[string, typeof P99_THRESHOLD_METRIC, Partial<MeasurementCounts>, string]>([
    ['before the first measurement', P99_THRESHOLD_METRIC, { measurements: 0 }, 'not measured yet'],
    ['when no measurement failed', P99_THRESHOLD_METRIC, {}, 'within its thresholds'],
    [
      'when a measurement failed',
      P99_THRESHOLD_METRIC,
      { failedInStep: 1, lastFailureReason: BREACH_TEXT },
      `canary value ${BREACH_TEXT}`,
    ],
    [
      'for the updated stable',
      P99_THRESHOLD_METRIC,
      { failedInStep: 1, lastFailureReason: BREACH_TEXT, versionUnderTest: 'stable' },
      `stable value ${BREACH_TEXT}`,
    ],
    [
      'while failures are within `failure-limit`',
      specWithFailureLimit,
      { failedInStep: 2, lastFailureReason: BREACH_TEXT },
      '2 of 2 tolerated failures',
    ],
    [
      'when failures exceed `failure-limit`',
      specWithFailureLimit,
      { failedInStep: 3, lastFailureReason: BREACH_TEXT },
      `canary value ${BREACH_TEXT} (3 failed measurements, 2 tolerated)`,
    ],
    [
      'when failures exceeded `failure-limit` earlier, without a rollback',
      specWithFailureLimit,
      { failedInStep: 3 },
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
      'hold the weight while a check fails',
      { failedInStep: 1, failedInRollout: 1, lastFailureReason: BREACH_TEXT },
      'held',
      `canary value ${BREACH_TEXT} (failed check 1 of 3)`,
    ],
    [
      'let the rollout continue when the next check passes',
      { failedInStep: 1, failedInRollout: 1 },
      'pass',
      'within its thresholds again (1 of 3 failed checks)',
    ],
    [
      'count failures across all steps',
      { failedInStep: 0, failedInRollout: 2 },
      'pass',
      'within its thresholds again (2 of 3 failed checks)',
    ],
    [
      'roll back immediately on the third failure',
      { failedInStep: 1, failedInRollout: 3, lastFailureReason: BREACH_TEXT },
      'failed',
      `canary value ${BREACH_TEXT} (failed check 3 of 3)`,
    ],
    ['pass if no check failed', {}, 'pass', 'within its thresholds'],
    ['are pending before the first measurement', { measurements: 0 }, 'pending', 'not measured yet'],
    [
      'wait for a step’s first measurement, despite earlier failures',
      { measurements: 0, failedInRollout: 2 },
      'pending',
      'not measured yet',
    ],
  ])('thresholds with `failed-checks: 3` %s', (_, change, kind, explanation) => {
    expect(analyseThresholdMetric(spec, buildMeasurementCounts(change))).toEqual({
      kind,
      evidenceScore: null,
      explanation,
    });
  });
});
