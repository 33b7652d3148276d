// Handles metrics providers whose data arrives late, in time buckets.

import {
  getFirstFullTimeBucketEnd,
  getLastCompleteBucketEnd,
  getNextBucketCompleteTime,
  getNextTimeBucketBoundary,
  getTimeBucketStart,
  type TimeBuckets,
} from '../../../base/model/buckets.ts';
import type { MetricState } from '../../../base/model/metric.ts';
import { getMetricTitle } from '../../../base/model/metric-label.ts';
import type { PlannedMetric } from '../../../base/model/planned-metric.ts';
import { findDelayedErrorProvider, findDelayedProvider } from '../../../base/model/provider-delay.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import type { Sample, Series } from '../../../base/model/sample.ts';
import { hasStageFlag } from '../../../base/model/stages.ts';
import { isWithdrawingCanary } from '../../../base/model/until-verdict.ts';
import { withWarnings } from '../../../base/model/update-rollout.ts';
import { formatDuration, formatTime } from '../../../base/util/format.ts';
import type { Ms, VersionRole } from '../../../base/util/units.ts';
import {
  getFirstBucketStart,
  getVersionUnderTest,
  type MetricUpdate,
  markMetricWithoutData,
  type SampleLookup,
} from '../../analysis/samples.ts';

// A metrics provider that aggregates data in time buckets reports each bucket only well after it has ended. Data that
// cannot have arrived yet does not count as missing. The weight does not rise until the provider has reported the end
// of the step.

/**
 * Returns how far a provider's newest data may lag beyond its usual delay before the provider counts as having stopped.
 */
const getStaleDataThresholdMs = ({ bucketMs }: TimeBuckets): Ms => Math.max(60_000, 3 * bucketMs);

/** Returns the end of the first time bucket that contains only traffic at the current weight. */
const getFirstTimeBucketEndAtCurrentWeight = ({ stage }: Rollout, provider: TimeBuckets): Ms =>
  getFirstFullTimeBucketEnd(provider, stage.verifiedAt ?? stage.since);

/** Returns the time up to which the metrics provider must have data before the stage may end. */
const getRequiredMetricDataEndTime = (rollout: Rollout, provider: TimeBuckets): Ms =>
  Math.max(
    getFirstTimeBucketEndAtCurrentWeight(rollout, provider),
    hasStageFlag(rollout.stage, 'holdsStep') ? getNextTimeBucketBoundary(provider, rollout.stage.countedUntil) : 0,
  );

const getLastReportedTimeBucketEnd = (rollout: Rollout, { bucketsReadUntil }: MetricState): Ms =>
  bucketsReadUntil?.[getVersionUnderTest(rollout)] ?? 0;

/**
 * Returns when a delayed metrics provider should have the data for the end of the step. Returns 0 if the rollout is not
 * waiting for such a provider.
 */
export const getProviderDataReadyTime = (rollout: Rollout): Ms => {
  const provider = findDelayedProvider(rollout.plan);
  return provider === null ? 0 : getRequiredMetricDataEndTime(rollout, provider) + provider.delayMs;
};

/** True if a metrics provider that reports late, in time buckets, has not yet been queried for the end of the step. */
export const isAwaitingDelayedData = (
  rollout: Rollout,
  { provider }: PlannedMetric,
  { nextQueryAt }: MetricState,
): boolean => provider !== undefined && nextQueryAt <= getProviderDataReadyTime(rollout);

/**
 * Describes the data that the metrics provider still lacks. Returns null if nothing is missing, or if
 * `on-no-data: ignore` lets the step end without the data.
 */
export const describeMissingProviderData = (
  rollout: Rollout,
  spec: PlannedMetric,
  state: MetricState,
): string | null => {
  const { provider, name, onNoData } = spec;
  if (
    provider === undefined ||
    getLastReportedTimeBucketEnd(rollout, state) >= getRequiredMetricDataEndTime(rollout, provider)
  )
    return null;
  if (isAwaitingDelayedData(rollout, spec, state))
    return `${getMetricTitle(rollout.plan.metrics, name)}: the metrics provider lags by ${formatDuration(provider.delayMs)}, so data for this step is complete at ${formatTime(getProviderDataReadyTime(rollout))}`;
  if (onNoData === 'ignore') return null;
  return `${getMetricTitle(rollout.plan.metrics, name)}: the metrics provider has no ${getVersionUnderTest(rollout)} data for the end of this step`;
};

/**
 * True if the metric can have data for the current weight. A provider that aggregates in time buckets must first have
 * reported one full bucket at that weight.
 */
export const hasDataForCurrentWeight = (rollout: Rollout, { provider }: PlannedMetric, state: MetricState): boolean =>
  provider === undefined ||
  getLastReportedTimeBucketEnd(rollout, state) >= getFirstTimeBucketEndAtCurrentWeight(rollout, provider);

const getNewestSampleTime = (sample: Sample | undefined): Ms => {
  if (sample?.kind === 'value') return sample.at;
  return sample?.kind === 'counters' ? Math.max(0, ...sample.requests.map(({ points }) => points.at(-1)?.[0] ?? 0)) : 0;
};

/**
 * True if the metrics provider's time bucket that starts at `boundary` may contain failures of an earlier rollout's
 * canary. That is assumed if the bucket starts before this rollout, and the bucket before it had failures.
 */
const mayHoldEarlierCanaryFailures = (
  { record }: Rollout,
  { bucketMs }: TimeBuckets,
  canary: Sample | undefined,
  boundary: Ms,
): boolean => {
  if (canary?.kind !== 'counters' || boundary >= record.startedAt) return false;
  const readCounterValue = ({ points }: Series, end: Ms): number => points.findLast(([at]) => at <= end)?.[1] ?? 0;
  return canary.failures.some(
    (series) => readCounterValue(series, boundary) > readCounterValue(series, boundary - bucketMs),
  );
};

/**
 * Drops the data points from before the canary got user traffic. A provider may report them late, and failures of
 * mirrored requests or of an earlier canary must not count against this canary.
 */
const dropDataBeforeCanaryStart = (
  rollout: Rollout,
  provider: TimeBuckets,
  getSample: SampleLookup,
  version: VersionRole,
): Sample | undefined => {
  const sample = getSample(version);
  if (sample?.kind !== 'counters' || getVersionUnderTest(rollout) === 'stable') return sample;
  const { plan, record } = rollout;
  const boundary = getTimeBucketStart(
    provider,
    plan.target.mirrorsRequests
      ? getFirstBucketStart(rollout, provider)
      : (record.steps[0]?.startedAt ?? record.startedAt),
  );
  const since = mayHoldEarlierCanaryFailures(rollout, provider, getSample('canary'), boundary)
    ? boundary + provider.bucketMs
    : boundary;
  const trimSeries = (series: Series): Series => ({ ...series, points: series.points.filter(([at]) => at >= since) });
  return { ...sample, requests: sample.requests.map(trimSeries), failures: sample.failures.map(trimSeries) };
};

interface DelayedPoll {
  readonly getSample: SampleLookup;
  readonly queriedAt: Ms;
  readonly now: Ms;
  /** Records the samples in the same way as for any other metrics provider. */
  readonly recordSamples: (getSample: SampleLookup) => MetricUpdate;
}

/** Records one poll of a metric whose provider reports in time buckets. */
export const recordDelayedSamples = (
  rollout: Rollout,
  before: MetricState,
  provider: TimeBuckets,
  { getSample, queriedAt, now, recordSamples }: DelayedPoll,
): MetricUpdate => {
  const subjectSample = getSample(getVersionUnderTest(rollout));
  const firstBucketEnd = getFirstTimeBucketEndAtCurrentWeight(rollout, provider);
  const completeUntil = getLastCompleteBucketEnd(provider, queriedAt);
  // Each time bucket counts as one measurement, even if several polls return it.
  const isOld =
    subjectSample?.kind === 'value' &&
    (subjectSample.at < firstBucketEnd || subjectSample.at <= getLastReportedTimeBucketEnd(rollout, before));
  const { metric, podsWithCounterDrop } = isOld
    ? { metric: before, podsWithCounterDrop: [] }
    : recordSamples((version) => dropDataBeforeCanaryStart(rollout, provider, getSample, version));
  const getDataEnd = (version: VersionRole): Ms =>
    Math.max(before.bucketsReadUntil?.[version] ?? 0, getNewestSampleTime(getSample(version)));
  const bucketsReadUntil = { stable: getDataEnd('stable'), canary: getDataEnd('canary') };
  const isEarly =
    completeUntil < firstBucketEnd && getSample('stable')?.kind !== 'error' && getSample('canary')?.kind !== 'error';
  const newestDataAt =
    subjectSample?.kind === 'value' ? subjectSample.at : Math.max(bucketsReadUntil.stable, bucketsReadUntil.canary);
  const isStale = metric.noDataSince === null && completeUntil - newestDataAt >= getStaleDataThresholdMs(provider);
  let analysedMetric = metric;
  if (isEarly) {
    analysedMetric = { ...metric, noDataSince: null, noDataReason: null, sampledAt: now };
  } else if (isStale) {
    const why = `the metrics provider has no data after ${formatTime(newestDataAt)}`;
    analysedMetric = markMetricWithoutData(rollout, { ...metric, noDataSince: before.noDataSince }, why, now);
  }
  return {
    metric: { ...analysedMetric, bucketsReadUntil, nextQueryAt: getNextBucketCompleteTime(provider, queriedAt) },
    podsWithCounterDrop,
  };
};

/**
 * Warns that the counts of failed requests are too low, because a rollback does not wait for a delayed metrics
 * provider.
 */
export const withProviderLagWarning = (rollout: Rollout): Rollout => {
  const provider = findDelayedErrorProvider(rollout.plan);
  if (provider === null || !isWithdrawingCanary(rollout)) return rollout;
  const text = `The metrics provider lags by ${formatDuration(provider.delayMs)}, so these numbers do not include the canary's last requests and errors`;
  return rollout.record.warnings.includes(text) ? rollout : withWarnings(rollout, text);
};
