// Records a measurement of a `query` that the metrics provider evaluates.

import type { MetricState } from '../../../base/model/metric.ts';
import { hasRelativeThreshold } from '../../../base/model/metric-spec.ts';
import type { PlannedQuery } from '../../../base/model/planned-metric.ts';
import { getQueryScope } from '../../../base/model/query-value.ts';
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
import { isRelativeTotal, meetsProratedMinimum, parseMetricPromql, preferShortenedRangeSample } from './query-range.ts';
import {
  analyseThresholdMetric,
  checkThresholds,
  explainBreachCausedByOldVersion,
  hasNonZeroWeight,
} from './threshold.ts';
import { computeReferenceScale } from './totals.ts';

/**
 * Selects which result of a `query` metric to analyse: the one for its full time range, or the one for a range that
 * excludes older data. The shortened range is preferred for the canary.
 *
 * The updated stable has had traffic for only seconds, in which a good version may miss a threshold meant for minutes.
 * Its shortened range is therefore used only if the full range, which includes the old version, fails.
 */
const selectSampleToAnalyse = (
  spec: PlannedQuery,
  sample: Sample | undefined,
  reference: number | null,
): Sample | undefined => {
  const isStableValue = sample?.version === 'stable' && sample.kind === 'value';
  if (isStableValue && checkThresholds(spec, sample.value, reference).kind !== 'failed') return sample;
  return preferShortenedRangeSample(sample);
};

/**
 * With `on-no-data: ignore`, a query may return nothing while all is well, as an alert does. Its earlier failure is
 * then over.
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
  const verdict = { kind: 'pending', evidenceScore: null, explanation: reason } as const;
  return { ...withoutData, lastValues: { canary: null, stable: null }, verdict };
};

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
  const hasReference = hasNonZeroWeight(rollout, other);
  const referenceValue = reference?.kind === 'value' && hasReference ? reference.value : null;
  const sample = isRelativeTotal(spec)
    ? preferShortenedRangeSample(getSample(subject))
    : selectSampleToAnalyse(spec, getSample(subject), referenceValue);
  const problem = describeUnusableSample(sample, subject) ?? `no value for ${subject}`;
  if (sample?.kind !== 'value') return recordMissingValue(rollout, metric, spec, problem, now);
  const { value } = sample;
  const isRangeShortened = sample !== getSample(subject);
  const limits = meetsProratedMinimum(rollout, spec, value, isRangeShortened, now) ? { ...spec, min: null } : spec;
  const compared = hasRelativeThreshold(spec) && !spec.isSameForBothVersions ? parseMetricPromql(spec) : null;
  const scale = computeReferenceScale(rollout, spec.name, compared, value, referenceValue ?? 0);
  const result = checkThresholds(limits, value, referenceValue, subject, scale);
  const scope = getQueryScope(spec, metric);
  let lastValues = { ...metric.lastValues, [subject]: value, [other]: referenceValue };
  if (scope !== 'per-version') lastValues = { canary: scope === 'without-canary' ? null : value, stable: value };
  // Only the absolute thresholds apply to a version with all traffic, and to the updated stable without a reference.
  if (result.kind === 'unknown' && subject === 'canary' && hasReference) {
    const key = spec.maxDecrease === undefined ? 'max-increase' : 'max-decrease';
    const advice = key === 'max-increase' && referenceValue !== null ? '; add `max`' : '';
    const reason = `\`${key}\` needs a value above zero for stable${advice}`;
    return markMetricWithoutData(rollout, { ...metric, lastValues }, reason, now);
  }
  const isFailed = result.kind === 'failed';
  const inheritedFailure =
    isFailed && subject === 'stable' && !isRangeShortened ? explainBreachCausedByOldVersion(rollout, spec, now) : null;
  if (inheritedFailure !== null)
    return markMetricWithoutData(rollout, { ...metric, lastValues }, inheritedFailure, now);

  const counts = {
    measurementsInStep: metric.measurementsInStep + 1,
    failedInStep: metric.failedInStep + Number(isFailed),
    failedInRollout: metric.failedInRollout + Number(isFailed),
  };
  const failure = isFailed ? `${scope === 'per-version' ? subject : 'the'} value ${result.why}` : null;
  const verdict = analyseThresholdMetric(spec, counts, failure);
  const timeline = addMeasurementToTimeline(spec, metric, lastValues, now);
  return { ...metric, ...counts, lastValues, verdict, timeline, noDataSince: null, noDataReason: null, sampledAt: now };
};
