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

/** Checks a value against its thresholds, allowing for a version with less traffic, time or pods than they assume. */
const checkScaledThresholds = (
  rollout: Rollout,
  spec: PlannedQuery,
  { value, referenceValue }: { readonly value: number; readonly referenceValue: number | null },
  isRangeShortened: boolean,
  now: Ms,
): ThresholdResult => {
  const isMinExcused = meetsProratedMinimum(rollout, spec, value, isRangeShortened, now);
  const gate = isMinExcused ? { ...spec, min: null } : spec;
  const subject = getVersionUnderTest(rollout);
  const comparesVersions = hasRelativeThreshold(spec) && !spec.isSameForBothVersions;
  if (!comparesVersions || referenceValue === null) return checkThresholds(gate, value, referenceValue, subject);
  const scale = computeReferenceScale(rollout, spec.name, parseMetricPromql(spec), value, referenceValue);
  return checkThresholds(gate, value, referenceValue, subject, scale);
};

/** A query that is the same for both versions is shown for both, unless none of its series is the canary's. */
const assignSharedValue = (scope: QueryScope, value: number): MetricState['lastValues'] => ({
  canary: scope === 'without-canary' ? null : value,
  stable: value,
});

/**
 * Checks one poll's value against the thresholds, and returns the metric with its new verdict. A failure reads like
 * "canary value 0.9 exceeds the threshold of 0.5". The poll counts as missing data instead if it has no value, if the
 * canary lacks the reference that it needs, or if the old version's data may have caused the updated stable's breach.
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
  const hasOtherTraffic = hasNonZeroWeight(rollout, other);
  const reference = preferShortenedRangeSample(getSample(other));
  const referenceValue = reference?.kind === 'value' && hasOtherTraffic ? reference.value : null;
  const fullRangeSample = getSample(subject);
  const failsOverFullRange = (value: number): boolean =>
    checkScaledThresholds(rollout, spec, { value, referenceValue }, false, now).kind === 'failed';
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
  const recordNoData = (reason: string) => markMetricWithoutData(rollout, { ...metric, lastValues }, reason, now);

  const isRangeShortened = sample !== fullRangeSample;
  const result = checkScaledThresholds(rollout, spec, { value, referenceValue }, isRangeShortened, now);
  // `unknown` means that the absolute thresholds are met, but there is no usable reference. That is a pass for the
  // updated stable, and for a canary with all traffic.
  if (result.kind === 'unknown' && subject === 'canary' && hasOtherTraffic)
    return recordNoData(describeMissingReference(spec, referenceValue));
  if (result.kind !== 'failed') return countMeasurement(metric, spec, lastValues, null, now);

  const mayIncludeOldVersion = subject === 'stable' && !isRangeShortened;
  const excuse = mayIncludeOldVersion ? explainBreachCausedByOldVersion(rollout, spec, now) : null;
  if (excuse !== null) return recordNoData(excuse);
  const failure = `${scope === 'per-version' ? subject : 'the'} value ${result.why}`;
  return countMeasurement(metric, spec, lastValues, failure, now);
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
