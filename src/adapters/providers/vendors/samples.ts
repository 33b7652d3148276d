// Converts the result of a vendor poll into a sample.

import { getTimeBucketStart } from '../../../base/model/buckets.ts';
import type { BoundQuery, Sample } from '../../../base/model/sample.ts';
import type { Ms } from '../../../base/util/units.ts';
import { createErrorSample, createNoDataSample } from '../samples.ts';
import type { PointsByRole, VendorPoint, VendorPollResult } from './poll.ts';
import type { ProviderProblem } from './request.ts';
import { accumulateBucketCounts, type CumulativeTotals, toCumulativeSeries } from './totals.ts';

/**
 * Builds an error sample without the vendor's `retryAfterMs`. The vendor's sampler backs off by itself, and passing the
 * delay on would also pause the polls of other metrics providers.
 */
export const toErrorSampleWithoutRetry = (
  query: BoundQuery,
  { code, message }: Pick<ProviderProblem, 'code' | 'message'>,
): Sample => createErrorSample(query, { code, message });

/** Returns the value of the latest non-empty time bucket, timestamped at the bucket's end. */
const sampleLatestBucketValue = (query: BoundQuery, values: readonly VendorPoint[], bucketMs: Ms): Sample => {
  const { metric, version } = query;
  const start = getTimeBucketStart(
    { bucketMs },
    values.reduce((latest, { at }) => Math.max(latest, at), 0),
  );
  const [point, ...others] = values.filter(({ at }) => at >= start);
  if (point === undefined) return createNoDataSample(query, 'empty');
  if (others.length > 0) return createNoDataSample(query, 'several');
  return Number.isFinite(point.value)
    ? { metric, version, kind: 'value', value: point.value, at: start + bucketMs }
    : createNoDataSample(query, 'nan');
};

/**
 * Drops the first time bucket whose failure count may still fall because of late responses, and all buckets after it.
 * Counts go into a running total, which cannot be lowered later. Those buckets' requests are dropped too, because
 * requests without their failures would make the canary look healthy.
 */
const dropIncompleteTimeBuckets = (pointsByRole: PointsByRole, bucketMs: Ms): PointsByRole => {
  const starts = pointsByRole.failures
    .filter(({ isProvisional }) => isProvisional)
    .map(({ at }) => getTimeBucketStart({ bucketMs }, at));
  const end = Math.min(...starts);
  const isBefore = ({ at }: VendorPoint): boolean => at < end;
  return {
    ...pointsByRole,
    requests: pointsByRole.requests.filter(isBefore),
    failures: pointsByRole.failures.filter(isBefore),
  };
};

export interface SampleWithTotals {
  readonly sample: Sample;
  readonly totals: CumulativeTotals;
}

/** Converts a poll result to a sample, and adds its counts to the previous running totals. */
export const convertPollResultToSample = (
  { query, points }: VendorPollResult,
  previousTotals: CumulativeTotals,
  bucketMs: Ms,
): SampleWithTotals => {
  if (!points.ok) return { sample: toErrorSampleWithoutRetry(query, points.problem), totals: previousTotals };
  if (query.kind === 'measured')
    return { sample: sampleLatestBucketValue(query, points.value.values, bucketMs), totals: previousTotals };
  const totals = accumulateBucketCounts(previousTotals, dropIncompleteTimeBuckets(points.value, bucketMs), bucketMs);
  if (totals.requests.size === 0) return { sample: createNoDataSample(query, 'empty'), totals };
  const series = { requests: toCumulativeSeries(totals.requests), failures: toCumulativeSeries(totals.failures) };
  return { sample: { metric: query.metric, version: query.version, kind: 'counters', ...series }, totals };
};
