// Records a measurement of a `query` that the metrics provider evaluates.

import type { MetricState } from '../../../base/model/metric.ts';
import { hasRelativeThreshold } from '../../../base/model/metric-spec.ts';
import type { PlannedQuery } from '../../../base/model/planned-metric.ts';
import { getQueryScope, type QueryScope } from '../../../base/model/query-value.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import type { Sample } from '../../../base/model/sample.ts';
import { getOtherVersion, type Ms } from '../../../base/util/units.ts';
import {
  describeUnusableSample,
  getVersionUnderTest,
  markMetricWithoutData,
  type SampleLookup,
} from '../counting/metric-state.ts';
import { addMeasurementToTimeline } from '../counting/timeline.ts';
import { buildVerdict } from '../questions/answer.ts';
import { isRelativeTotal, meetsProratedMinimum, parseMetricPromql, preferShortenedRangeSample } from './query-range.ts';
import {
  analyseThresholdMetric,
  checkThresholds,
  explainBreachCausedByOldVersion,
  hasNonZeroWeight,
  type ThresholdResult,
} from './threshold.ts';
import { computeReferenceScale } from './totals.ts';

/**
 * Selects which result of a `query` metric to analyse: the one for its full time range, or the one for a range that
 * excludes older data. The shortened range is preferred for the canary, and for a total that is scaled to the weight.
 *
 * The updated stable has had traffic for only seconds, in which a good version may miss a threshold meant for minutes.
 * Its shortened range is therefore used only if the full range, which includes the old version, fails.
 */
const selectSampleToAnalyse = (
  spec: PlannedQuery,
  sample: Sample | undefined,
  isFailing: (value: number) => boolean,
): Sample | undefined => {
  if (isRelativeTotal(spec)) return preferShortenedRangeSample(sample);
  const isStableValue = sample?.version === 'stable' && sample.kind === 'value';
  if (isStableValue && !isFailing(sample.value)) return sample;
  return preferShortenedRangeSample(sample);
};

/**
 * Marks the metric as having no data. With `on-no-data: ignore`, a query may return nothing while all is well, as an
 * alert does. A hold for its earlier failure is then lifted.
 */
const recordMissingValue = (
  rollout: Rollout,
  metric: MetricState,
  spec: PlannedQuery,
  reason: string,
  now: Ms,
): MetricState => {
  const withoutData = markMetricWithoutData(rollout, metric, reason, now);
  if (spec.onNoData !== 'ignore' || metric.verdict.kind !== 'held') return withoutData;
  return { ...withoutData, lastValues: { canary: null, stable: null }, verdict: buildVerdict('pending', reason) };
};

interface Measurement {
  readonly value: number;
  /** The other version's value, or null if it has none or no traffic. */
  readonly referenceValue: number | null;
  readonly isRangeShortened: boolean;
}

/** Checks a value against its thresholds. A relative one allows for a version with less traffic or fewer pods. */
const checkScaledThresholds = (
  rollout: Rollout,
  spec: PlannedQuery,
  value: number,
  referenceValue: number | null,
): ThresholdResult => {
  const subject = getVersionUnderTest(rollout);
  const comparesVersions = hasRelativeThreshold(spec) && !spec.isSameForBothVersions;
  if (!comparesVersions || referenceValue === null) return checkThresholds(spec, value, referenceValue, subject);
  const scale = computeReferenceScale(rollout, spec.name, parseMetricPromql(spec), value, referenceValue);
  return checkThresholds(spec, value, referenceValue, subject, scale);
};

/** A query that is the same for both versions is shown for both, unless none of its series is the canary's. */
const assignSharedValue = (scope: QueryScope, value: number): MetricState['lastValues'] => ({
  canary: scope === 'without-canary' ? null : value,
  stable: value,
});

/**
 * Checks one poll's value against the thresholds, and returns the metric with its new verdict. A failure reads like
 * "canary value 0.9 exceeds the threshold of 0.5". A poll without a value or a conclusive result is missing data.
 */
export const recordQueryMeasurement = (
  rollout: Rollout,
  metric: MetricState,
  spec: PlannedQuery,
  getSample: SampleLookup,
  now: Ms,
): MetricState => {
  const subject = getVersionUnderTest(rollout);
  const other = getOtherVersion(subject);
  const reference = preferShortenedRangeSample(getSample(other));
  const referenceValue = reference?.kind === 'value' && hasNonZeroWeight(rollout, other) ? reference.value : null;
  const fullRangeSample = getSample(subject);
  const failsOverFullRange = (value: number): boolean =>
    checkScaledThresholds(rollout, spec, value, referenceValue).kind === 'failed';
  const sample = selectSampleToAnalyse(spec, fullRangeSample, failsOverFullRange);
  if (sample?.kind !== 'value') {
    const reason = describeUnusableSample(sample, subject) ?? `no value for ${subject}`;
    return recordMissingValue(rollout, metric, spec, reason, now);
  }

  const { value } = sample;
  const scope = getQueryScope(spec, metric);
  const lastValues =
    scope === 'per-version'
      ? { ...metric.lastValues, [subject]: value, [other]: referenceValue }
      : assignSharedValue(scope, value);
  const measurement = { value, referenceValue, isRangeShortened: sample !== fullRangeSample };
  const isMinExcused = meetsProratedMinimum(rollout, spec, value, measurement.isRangeShortened, now);
  const result = checkScaledThresholds(rollout, isMinExcused ? { ...spec, min: null } : spec, value, referenceValue);
  const noDataReason = explainInconclusiveResult(rollout, spec, measurement, result, now);
  if (noDataReason !== null) return markMetricWithoutData(rollout, { ...metric, lastValues }, noDataReason, now);
  const failure = result.kind === 'failed' ? `${scope === 'per-version' ? subject : 'the'} value ${result.why}` : null;
  return countMeasurement(metric, spec, lastValues, failure, now);
};

/**
 * Explains why a result is neither a pass nor a failure, or returns null. The canary needs a usable reference while
 * stable has traffic, and in any other case an `unknown` result passes on its absolute thresholds. The updated stable's
 * breach may come from the old version's data, unless that was cut off its range.
 */
const explainInconclusiveResult = (
  rollout: Rollout,
  spec: PlannedQuery,
  { referenceValue, isRangeShortened }: Measurement,
  { kind }: ThresholdResult,
  now: Ms,
): string | null => {
  if (getVersionUnderTest(rollout) === 'stable')
    return kind === 'failed' && !isRangeShortened ? explainBreachCausedByOldVersion(rollout, spec, now) : null;
  const lacksReference = kind === 'unknown' && hasNonZeroWeight(rollout, 'stable');
  return lacksReference ? describeMissingReference(spec, referenceValue) : null;
};

const describeMissingReference = ({ maxDecrease }: PlannedQuery, referenceValue: number | null): string => {
  if (maxDecrease !== undefined) return '`max-decrease` needs a value above zero for stable';
  return `\`max-increase\` needs a value above zero for stable${referenceValue === null ? '' : '; add `max`'}`;
};

/** Adds a measurement to the metric's counts and timeline. `failure` says why it failed, and is null if it passed. */
const countMeasurement = (
  metric: MetricState,
  spec: PlannedQuery,
  lastValues: MetricState['lastValues'],
  failure: string | null,
  now: Ms,
): MetricState => {
  const newFailures = failure === null ? 0 : 1;
  const counts = {
    measurementsInStep: metric.measurementsInStep + 1,
    failedInStep: metric.failedInStep + newFailures,
    failedInRollout: metric.failedInRollout + newFailures,
  };
  const verdict = analyseThresholdMetric(spec, counts, failure);
  const timeline = addMeasurementToTimeline(spec, metric, lastValues, now);
  return { ...metric, ...counts, lastValues, verdict, timeline, noDataSince: null, noDataReason: null, sampledAt: now };
};
