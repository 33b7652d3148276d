import type { MetricState, MetricVerdict } from '../../../base/model/metric.ts';
import { hasRelativeThreshold, isPromqlMetric } from '../../../base/model/metric-spec.ts';
import { findPlaceholders } from '../../../base/model/placeholders.ts';
import type { PlannedQuery } from '../../../base/model/planned-metric.ts';
import type { QueryGate } from '../../../base/model/query-gate.ts';
import { formatQueryValue } from '../../../base/model/query-value.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { hasStageFlag } from '../../../base/model/stages.ts';
import { listExpressionSelectors } from '../../../base/promql/expression.ts';
import { classifyQueryLookback } from '../../../base/promql/ranges.ts';
import { formatNumber, formatVersionName } from '../../../base/util/format.ts';
import { ALL_TRAFFIC, getOtherVersion, type Ms, type VersionRole } from '../../../base/util/units.ts';
import { buildVerdict } from '../questions/answer.ts';
import { isScaledByPods, parseMetricPromql } from './query-range.ts';
import { getMinRateWindowMs } from './query-windows.ts';
import type { ReferenceScale } from './totals.ts';

/**
 * The result of checking one measurement against its thresholds. `unknown` means that a relative threshold lacks a
 * usable value from the other version.
 */
export type ThresholdResult =
  { readonly kind: 'fine' } | { readonly kind: 'failed'; readonly why: string } | { readonly kind: 'unknown' };

/**
 * Checks a measured value against a metric's thresholds. A value equal to a threshold passes. `max-increase` and
 * `max-decrease` can only fail if the other version's value is above zero. The scales say which multiples of that value
 * an equal version may have. A failure reads like "9 exceeds 6 (stable's 16, scaled to the weight, plus 50%)".
 */
export const checkThresholds = (
  gate: QueryGate,
  value: number,
  referenceValue: number | null,
  subject: VersionRole = 'canary',
  [lowestScale, highestScale]: ReferenceScale = [1, 1],
): ThresholdResult => {
  const { min, max, maxIncrease, maxDecrease } = gate;
  const format = (number: number): string => formatQueryValue(gate, number);
  const fail = (text: string): ThresholdResult => ({ kind: 'failed', why: `${format(value)} ${text}` });
  if (max !== null && value > max) return fail(`exceeds the threshold of ${format(max)}`);
  if (min !== null && value < min) return fail(`is below the minimum of ${format(min)}`);
  if (!hasRelativeThreshold(gate)) return { kind: 'fine' };
  if (referenceValue === null) return { kind: 'unknown' };
  if (referenceValue <= 0) return { kind: canPassWithoutRatio(gate, value, referenceValue) ? 'fine' : 'unknown' };

  const referenceText = `${formatVersionName(getOtherVersion(subject))}'s ${format(referenceValue)}`;
  const describeReference = (scale: number): string =>
    scale === 1 ? referenceText : `${referenceText}, scaled to the weight,`;
  const formatShare = (share: number): string => formatNumber(share * 100, '%');
  if (maxIncrease !== null) {
    const limit = referenceValue * highestScale * (1 + maxIncrease);
    if (value > limit)
      return fail(`exceeds ${format(limit)} (${describeReference(highestScale)} plus ${formatShare(maxIncrease)})`);
  }
  if (maxDecrease !== undefined) {
    const limit = referenceValue * lowestScale * (1 - maxDecrease);
    if (value < limit)
      return fail(`is below ${format(limit)} (${describeReference(lowestScale)} minus ${formatShare(maxDecrease)})`);
  }
  return { kind: 'fine' };
};

/** True if a value passes the relative thresholds although the reference is zero or less, and so gives no ratio. */
const canPassWithoutRatio = (gate: QueryGate, value: number, referenceValue: number): boolean => {
  // `max` takes the place of `max-increase` here, and the value has already passed it.
  const passesIncrease = gate.maxIncrease === null || gate.max !== null || (referenceValue === 0 && value <= 0);
  // If neither version sold anything, there is no proof that the canary can sell.
  const passesDecrease = gate.maxDecrease === undefined || value > 0;
  return passesIncrease && passesDecrease;
};

/** False for a version at weight 0, whose value reflects only its health probes. */
export const hasNonZeroWeight = ({ traffic }: Rollout, version: VersionRole): boolean =>
  version === 'canary' ? traffic.desired.canary > 0 : traffic.desired.canary < ALL_TRAFFIC;

type FailureCounts = Pick<MetricState, 'failedInStep' | 'failedInRollout'>;

/** True if the step has more failures than `failure-limit` tolerates. `failed-checks` replaces that limit if set. */
const isStepOverFailureLimit = (gate: QueryGate, { failedInStep }: FailureCounts): boolean =>
  gate.failedChecks === null && failedInStep > gate.failureLimit;

/**
 * True if the step is over its `failure-limit`, or the whole rollout's failures have reached `failed-checks`. Unlike in
 * Flagger, that rolls back at once, and missing data is not a failed check.
 */
export const hasTooManyFailedMeasurements = (gate: QueryGate, counts: FailureCounts): boolean =>
  isStepOverFailureLimit(gate, counts) || (gate.failedChecks !== null && counts.failedInRollout >= gate.failedChecks);

/** Returns a clause to append, such as " (failed check 2 of 5)" or " (1 failed measurement, 2 tolerated)", or ''. */
export const formatFailedMeasurements = (gate: QueryGate, { failedInStep, failedInRollout }: FailureCounts): string => {
  if (gate.failedChecks !== null)
    return failedInRollout === 0 ? '' : ` (failed check ${failedInRollout} of ${gate.failedChecks})`;
  if (gate.failureLimit === 0 || failedInStep === 0) return '';
  return ` (${failedInStep} failed ${failedInStep === 1 ? 'measurement' : 'measurements'}, ${gate.failureLimit} tolerated)`;
};

/**
 * Returns the verdict after a measurement, which `counts` already include. `failure` says why it failed, and is null if
 * it passed. A reason reads like "canary value 0.9 exceeds the threshold of 0.5 (failed check 2 of 5)".
 */
export const analyseThresholdMetric = (
  gate: QueryGate,
  counts: FailureCounts,
  failure: string | null,
): MetricVerdict => {
  const countText = formatFailedMeasurements(gate, counts);
  if (failure !== null) {
    // A tolerated failure holds the weight, because a step may have time for only one measurement.
    return buildVerdict(hasTooManyFailedMeasurements(gate, counts) ? 'failed' : 'held', `${failure}${countText}`);
  }
  // A failed step stays failed if the value recovers. `failed-checks` counts other steps too, so it cannot show that.
  if (isStepOverFailureLimit(gate, counts))
    return buildVerdict('failed', `the value was outside its thresholds earlier${countText}`);
  return buildVerdict('pass', `within its thresholds${countText}`);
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
const explainOldVersionInQuery = ({ plan, stage }: Rollout, spec: PlannedQuery, now: Ms): string | null => {
  if (!isPromqlMetric(spec)) return null;
  const selectsCurrentPods = findPlaceholders(spec.query).some(({ name }) => name === 'pods');
  if (selectsCurrentPods) return null;
  const lookback = classifyQueryLookback(spec.query);
  const selectors = listExpressionSelectors(parseMetricPromql(spec));
  const hasRecordedRange = selectors.some(({ metric }) => RECORDING_RULE_RANGE_PATTERN.test(metric ?? ''));
  if (lookback === 'range' || hasRecordedRange)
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
export const explainBreachCausedByOldVersion = (rollout: Rollout, spec: PlannedQuery, now: Ms): string | null => {
  const lastResult = rollout.record.steps
    .flatMap(({ metrics }) => metrics)
    .findLast(({ name, stable }) => name === spec.name && stable !== null);
  if (lastResult?.stable == null) return null;
  // The roles are swapped: the old version's last value is checked with the canary as its reference. A total gets no
  // reference, because stable had more of the traffic, and so exceeds the canary even if both are healthy.
  const reference = isScaledByPods(spec) ? null : lastResult.canary;
  const wasOutsideThresholds = checkThresholds(spec, lastResult.stable, reference).kind === 'failed';
  return wasOutsideThresholds ? explainOldVersionInQuery(rollout, spec, now) : null;
};
