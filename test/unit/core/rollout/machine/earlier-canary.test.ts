import { describe, expect, test } from 'vitest';
import type { Sample, Series } from '../../../../../src/base/model/sample.ts';
import type { VersionRole } from '../../../../../src/base/util/units.ts';
import { recordMetricSamples } from '../../../../../src/core/rollout/machine/metrics.ts';
import { buildRolloutAtFirstWeight, getFirstMetricState, ROLLOUT_START, withCurrentStep } from '../metric-polls.ts';
import { COUNTED_ERROR_METRIC } from '../plan.ts';

const DATADOG_PROVIDER = { name: 'datadog', bucketMs: 60_000, delayMs: 20_000, apiRequestsPerPoll: 1 };
/** The start of the time bucket before the one in which the rollout begins. */
const FIRST_BUCKET_START = ROLLOUT_START - 100_000;

const buildCumulativeSeries = (counts: readonly number[]): readonly Series[] => {
  const sumUpTo = (index: number): number => counts.slice(0, index).reduce((sum, count) => sum + count, 0);
  const points = [0, ...counts].map(
    (_, index) => [FIRST_BUCKET_START + index * DATADOG_PROVIDER.bucketMs, sumUpTo(index)] as const,
  );
  return [{ id: '[]', pod: null, points }];
};

const buildBucketedSample = (version: VersionRole, failures: readonly number[]): Sample => ({
  metric: 'errors',
  version,
  kind: 'counters',
  requests: buildCumulativeSeries([300, 300, 300]),
  failures: buildCumulativeSeries(failures),
});

describe('the metrics provider’s time bucket in which a rollout begins', () => {
  test.each([
    ['is skipped if an earlier canary failed in the bucket before it', [150, 100, 0], 'pass'],
    ['does not hide failures in the next bucket', [150, 100, 150], 'failed'],
    ['counts if no earlier canary failed', [0, 100, 0], 'failed'],
  ])('the rollout’s first time bucket %s', (_is, failures, verdict) => {
    const rollout = withCurrentStep(
      buildRolloutAtFirstWeight({ metrics: [{ ...COUNTED_ERROR_METRIC, provider: DATADOG_PROVIDER }] }),
      0,
    );
    const samples = [buildBucketedSample('canary', failures), buildBucketedSample('stable', [0, 0, 0])];

    expect(
      getFirstMetricState(recordMetricSamples(rollout, ['errors'], samples, ROLLOUT_START + 100_000)).verdict.kind,
    ).toBe(verdict);
  });
});
