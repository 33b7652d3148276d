import { describe, expect, test } from 'vitest';
import type { Sample, Series } from '../../../../src/model/sample.ts';
import { recordMetricSamples } from '../../../../src/rollout/machine/metrics.ts';
import type { VersionRole } from '../../../../src/util/units.ts';
import { baking, inStep, metricOf, START } from '../folding.ts';
import { ERRORS } from '../plan.ts';

const store = { name: 'datadog', bucketMs: 60_000, delayMs: 20_000, requests: 1 };
/** Of the bucket before the one in which the rollout begins. */
const FIRST = START - 100_000;

const totals = (counts: readonly number[]): readonly Series[] => {
  const upTo = (index: number): number => counts.slice(0, index).reduce((sum, count) => sum + count, 0);
  const points = [0, ...counts].map((_, index) => [FIRST + index * store.bucketMs, upTo(index)] as const);
  return [{ id: '[]', pod: null, points }];
};

const sampleOf = (arm: VersionRole, failures: readonly number[]): Sample => ({
  metric: 'errors',
  arm,
  kind: 'counters',
  requests: totals([300, 300, 300]),
  failures: totals(failures),
});

describe('the bucket in which a rollout begins', () => {
  test.each([
    ['is left out after a canary that failed in the one before', [150, 100, 0], 'pass'],
    ['does not hide the next', [150, 100, 150], 'failed'],
    ['counts where no canary failed before', [0, 100, 0], 'failed'],
  ])('%s', (_is, failures, verdict) => {
    const rollout = inStep(baking({ metrics: [{ ...ERRORS, store }] }), 0);
    const samples = [sampleOf('canary', failures), sampleOf('stable', [0, 0, 0])];

    expect(metricOf(recordMetricSamples(rollout, ['errors'], samples, START + 100_000)).verdict.kind).toBe(verdict);
  });
});
