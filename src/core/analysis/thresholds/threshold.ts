import type { MetricVerdict } from '../../../base/model/metric.ts';
import type { MeasuredSpec } from '../../../base/model/metric-spec.ts';
import { findPlaceholders } from '../../../base/model/placeholders.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { hasStageFlag } from '../../../base/model/stages.ts';
import { listExpressionSelectors, parsePromql } from '../../../base/promql/expression.ts';
import { classifyQueryLookback } from '../../../base/promql/ranges.ts';
import { formatNumber } from '../../../base/util/format.ts';
import type { Ms, VersionRole } from '../../../base/util/units.ts';
import { getMinRateWindowMs } from './query-windows.ts';

/**
 * The result of checking one measurement against its thresholds. `unknown` means that a relative threshold lacks a
 * usable value from the other version.
 */
export type ThresholdResult =
  | { readonly kind: 'fine' }
  | { readonly kind: 'failed'; readonly why: string }
  | { readonly kind: 'unknown' };

/**
 * Checks a measured value against a metric's thresholds. A value equal to a threshold passes. `max-increase` and
 * `max-decrease` can only fail if stable's value is above zero.
 */
export const checkThresholds = (
  spec: MeasuredSpec,
  canary: number,
  stable: number | null,
  subject: VersionRole = 'canary',
): ThresholdResult => {
  const unit = spec.unit ?? '';
  if (spec.max !== null && canary > spec.max) {
    return {
      kind: 'failed',
      why: `${formatNumber(canary, unit)} exceeds the threshold of ${formatNumber(spec.max, unit)}`,
    };
  }
  if (spec.min !== null && canary < spec.min) {
    return {
      kind: 'failed',
      why: `${formatNumber(canary, unit)} is below the minimum of ${formatNumber(spec.min, unit)}`,
    };
  }
  const reference = subject === 'canary' ? 'stable' : 'the canary';
  const relativeResults = [
    checkMaxIncrease(spec, canary, stable, reference),
    checkMaxDecrease(spec, canary, stable, reference),
  ];
  return (
    relativeResults.find(({ kind }) => kind === 'failed') ??
    relativeResults.find(({ kind }) => kind === 'unknown') ??
    WITHIN_THRESHOLDS
  );
};

const WITHIN_THRESHOLDS: ThresholdResult = { kind: 'fine' };

type RelativeCheck = (spec: MeasuredSpec, value: number, baseline: number | null, reference: string) => ThresholdResult;

const checkMaxIncrease: RelativeCheck = ({ maxIncrease, unit }, value, baseline, reference) => {
  if (maxIncrease === null) return WITHIN_THRESHOLDS;
  // A value at or below stable's is not an increase, even if both are zero.
  if (baseline !== null && baseline >= 0 && value <= baseline) return WITHIN_THRESHOLDS;
  if (baseline === null || baseline <= 0) return { kind: 'unknown' };
  const limit = baseline * (1 + maxIncrease);
  if (value <= limit) return WITHIN_THRESHOLDS;
  const formatValue = (number: number): string => formatNumber(number, unit ?? '');
  const allowanceText = `${reference}'s ${formatValue(baseline)} plus ${formatNumber(maxIncrease * 100, '%')}`;
  return { kind: 'failed', why: `${formatValue(value)} exceeds ${formatValue(limit)} (${allowanceText})` };
};

/**
 * Checks a value against `max-decrease`. Zero on both versions counts as no data and not as a pass. For example, if
 * neither version sold anything, there is no proof that the canary can sell.
 */
const checkMaxDecrease: RelativeCheck = ({ maxDecrease, unit }, value, baseline, reference) => {
  if (maxDecrease === undefined) return WITHIN_THRESHOLDS;
  if (baseline !== null && value > 0 && value >= baseline) return WITHIN_THRESHOLDS;
  if (baseline === null || baseline <= 0) return { kind: 'unknown' };
  const limit = baseline * (1 - maxDecrease);
  if (value >= limit) return WITHIN_THRESHOLDS;
  const formatValue = (number: number): string => formatNumber(number, unit ?? '');
  const allowanceText = `${reference}'s ${formatValue(baseline)} minus ${formatNumber(maxDecrease * 100, '%')}`;
  return { kind: 'failed', why: `${formatValue(value)} is below ${formatValue(limit)} (${allowanceText})` };
};

export interface MeasurementCounts {
  readonly measurements: number;
  readonly failedInStep: number;
  readonly failedInRollout: number;
  /** The reason why the last measurement failed. Null if it passed. */
  readonly lastFailureReason: string | null;
  readonly versionUnderTest: VersionRole;
}

const formatVersionValueLabel = (subject: VersionRole): string => `${subject} value`;

/**
 * Applies `failed-checks` as Flagger does. Failures are counted over the whole rollout, and the weight is held while a
 * check fails. Unlike in Flagger, reaching the limit rolls back at once instead of an interval later, and missing data
 * is not a failed check.
 */
const evaluateFailedChecks = (
  limit: number,
  { measurements, failedInRollout, lastFailureReason, versionUnderTest }: MeasurementCounts,
): MetricVerdict => {
  const count = `failed check ${failedInRollout} of ${limit}`;
  if (lastFailureReason !== null)
    return {
      kind: failedInRollout >= limit ? 'failed' : 'held',
      evidenceScore: null,
      explanation: `${formatVersionValueLabel(versionUnderTest)} ${lastFailureReason} (${count})`,
    };
  if (measurements === 0) return { kind: 'pending', evidenceScore: null, explanation: 'not measured yet' };
  const note =
    failedInRollout === 0
      ? 'within its thresholds'
      : `within its thresholds again (${failedInRollout} of ${limit} failed checks)`;
  return { kind: 'pass', evidenceScore: null, explanation: note };
};

/** Returns a threshold metric's verdict for the current step, from its measurements so far. */
export const analyseThresholdMetric = (spec: MeasuredSpec, counts: MeasurementCounts): MetricVerdict => {
  if (spec.failedChecks !== null) return evaluateFailedChecks(spec.failedChecks, counts);
  if (counts.failedInStep > spec.failureLimit) {
    const toleranceNote =
      spec.failureLimit === 0 ? '' : ` (${counts.failedInStep} failed measurements, ${spec.failureLimit} tolerated)`;
    const why = counts.lastFailureReason ?? 'was outside its thresholds earlier';
    return {
      kind: 'failed',
      evidenceScore: null,
      explanation: `${formatVersionValueLabel(counts.versionUnderTest)} ${why}${toleranceNote}`,
    };
  }
  if (counts.measurements === 0) return { kind: 'pending', evidenceScore: null, explanation: 'not measured yet' };
  const note =
    counts.failedInStep === 0
      ? 'within its thresholds'
      : `${counts.failedInStep} of ${spec.failureLimit} tolerated failures`;
  return { kind: 'pass', evidenceScore: null, explanation: note };
};

/**
 * Matches the name of a recording rule over a range, such as `level:metric:rate5m`:
 * https://prometheus.io/docs/practices/rules/#naming
 */
const RECORDING_RULE_RANGE_PATTERN = /\w:\w*\d[smhd]\b/;

/** The default `terminationGracePeriodSeconds`. A terminating pod may still be scraped for this long. */
const TERMINATION_GRACE_MS: Ms = 30_000;

/**
 * Explains why a query for the updated stable may still include the old version's data, or returns null. This can
 * happen because stable keeps its name across the update.
 */
const explainOldVersionInQuery = (
  { plan, stage }: Rollout,
  { query, provider, metricEndpoint }: MeasuredSpec,
  now: Ms,
): string | null => {
  if (
    provider !== undefined ||
    metricEndpoint !== undefined ||
    findPlaceholders(query).some(({ name }) => name === 'pods')
  )
    return null;
  const lookback = classifyQueryLookback(query);
  const isRecorded = listExpressionSelectors(parsePromql(query)).some(({ metric }) =>
    RECORDING_RULE_RANGE_PATTERN.test(metric ?? ''),
  );
  if (lookback === 'range' || isRecorded)
    return 'the query range still includes the old version, which was outside the thresholds. Use `[{{window}}]` as the range to avoid this wait';
  const areOldPodsTerminating =
    hasStageFlag(stage, 'isFirstTrafficReturn') && now - stage.since < TERMINATION_GRACE_MS + getMinRateWindowMs(plan);
  return lookback === 'nothing' && areOldPodsTerminating
    ? 'the metrics provider may still report pods of the old version, which was outside the thresholds'
    : null;
};

/**
 * Explains why a threshold breach by the updated stable is not its fault, or returns null. The breach is excused if the
 * old version was also outside the thresholds, and the query still includes its data. This happens when the release is
 * a fix.
 */
export const explainBreachCausedByOldVersion = (rollout: Rollout, spec: MeasuredSpec, now: Ms): string | null => {
  const lastResult = rollout.record.steps
    .flatMap(({ metrics }) => metrics)
    .findLast(({ name, stable }) => name === spec.name && stable !== null);
  const wasOutsideThresholds =
    lastResult?.stable != null && checkThresholds(spec, lastResult.stable, lastResult.canary).kind === 'failed';
  return wasOutsideThresholds ? explainOldVersionInQuery(rollout, spec, now) : null;
};
