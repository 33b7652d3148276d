// Shortens fixed query ranges. A range such as `[5m]` can include data that must not be analysed: an earlier canary, a
// control, stable before its update, or an incident from before the canary existed.

import { hasRelativeThreshold, isPromqlMetric } from '../../../base/model/metric-spec.ts';
import type { PlannedMetric, PlannedQuery } from '../../../base/model/planned-metric.ts';
import { findLastControlEnd } from '../../../base/model/recheck.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import type { Sample, ShortenedQuery } from '../../../base/model/sample.ts';
import { type Expression, parsePromql } from '../../../base/promql/expression.ts';
import {
  comparesDifferentRanges,
  isAverageOverRange,
  isCounterRange,
  isProportionalToEventCount,
  listCanaryOrStableRangeSelectors,
  type RangeSelector,
} from '../../../base/promql/ranges.ts';
import { ALL_TRAFFIC, type Ms, type VersionRole } from '../../../base/util/units.ts';
import { getVersionUnderTest } from '../counting/metric-state.ts';
import { SCRAPES_PER_FULL_WINDOW } from './query-windows.ts';
import { classifyTotal } from './totals.ts';

export const parseMetricPromql = (spec: PlannedQuery): Expression | null =>
  isPromqlMetric(spec) ? parsePromql(spec.query) : null;

/** True for a total that is only compared with stable's. It is scaled to one weight, so it must cover no other. */
export const isRelativeTotal = (spec: PlannedQuery): boolean =>
  spec.min === null && spec.max === null && classifyTotal(parseMetricPromql(spec)) !== null;

/** True if a metric's limit depends on the number of the canary's pods, which must then stay the same during a step. */
export const isScaledByPods = (spec: PlannedMetric): boolean =>
  spec.kind === 'measured' && hasRelativeThreshold(spec) && classifyTotal(parseMetricPromql(spec)) !== null;

/** Lists the ranges such as `[5m]` on a version's own series. `[{{window}}]` has a duration of 0, and is left out. */
const listFixedRanges = (spec: PlannedQuery): readonly RangeSelector[] =>
  listCanaryOrStableRangeSelectors(parseMetricPromql(spec)).filter(({ durationMs }) => durationMs > 0);

/** Returns the time before which a query must not read a version's series, or null to keep its ranges as written. */
const findEarliestQueryRangeStart = (rollout: Rollout, spec: PlannedQuery, version: VersionRole): Ms | null => {
  // `rate(x[1m]) - rate(x[30m])` would be constant if both ranges were cut to the same length.
  if (comparesDifferentRanges(parseMetricPromql(spec))) return null;
  if (isCutToCurrentWeight(rollout, spec)) {
    const { verifiedAt } = rollout.stage;
    // No value is analysed until the weight is verified (`getMetricDueTime`), so an uncut range does no harm.
    if (verifiedAt === null) return null;
    return verifiedAt;
  }
  return version === 'canary' ? getCanaryDataStart(rollout) : findStableDataStart(rollout, spec);
};

/**
 * True for a relative total, unless Flagger or Argo Rollouts sets the weights. Queries then do not wait for data of a
 * new weight, so a cut range could be empty. The longer one includes lower weights, and the canary's total reads low.
 */
const isCutToCurrentWeight = ({ plan }: Rollout, spec: PlannedQuery): boolean =>
  isRelativeTotal(spec) && plan.controller === undefined;

/** Returns when the canary's own data begins. Earlier series belong to a control or to another release. */
const getCanaryDataStart = ({ analysis, record }: Rollout): Ms => findLastControlEnd(analysis) ?? record.startedAt;

/** Returns the time at which stable's ranges are cut, or null if cutting them would not help or would mislead. */
const findStableDataStart = (rollout: Rollout, spec: PlannedQuery): Ms | null => {
  const ranges = listFixedRanges(spec);
  // The updated stable is read from the start of this stage, to leave out the old version. That works only for
  // counters, because the old version's terminating pods still export their gauges.
  if (getVersionUnderTest(rollout) === 'stable') return ranges.every(isCounterRange) ? rollout.stage.since : null;
  // As the canary's reference, stable must not include an incident from before the rollout. Only an average is cut,
  // because a peak or a sum would shrink with the range, and make a healthy canary look worse.
  const isComparedAverage = hasRelativeThreshold(spec) && isAverageOverRange(parseMetricPromql(spec), ranges);
  return isComparedAverage ? rollout.record.startedAt : null;
};

/**
 * Shortens a version's query ranges so that they start where the analysed period begins, keeping the placeholders.
 * Returns null if no range reaches a whole second further back. After 40 s, `x[5m]` becomes `x[40s]`. The part that is
 * cut off, `x[260s]`, is returned too, because the shortened query only runs if that part has any data.
 */
export const shortenQueryRanges = (
  rollout: Rollout,
  spec: PlannedQuery,
  version: VersionRole,
  now: Ms,
): ShortenedQuery | null => {
  const periodStart = findEarliestQueryRangeStart(rollout, spec, version);
  if (periodStart === null) return null;
  const seconds = Math.max(1, Math.floor((now - periodStart) / 1_000));
  const tooLongRanges = listFixedRanges(spec).filter(({ durationMs }) => durationMs >= (seconds + 1) * 1_000);
  if (tooLongRanges.length === 0) return null;
  // The last range is replaced first, so that the offsets of the others stay valid.
  let { query } = spec;
  for (const { durationOffsets } of tooLongRanges.toReversed()) {
    const [from, to] = durationOffsets;
    query = `${query.slice(0, from)}${seconds}s${query.slice(to)}`;
  }
  const earlierSelectors = tooLongRanges.map(
    ({ selector, durationMs }) => `${selector}[${Math.floor(durationMs / 1_000) - seconds}s]`,
  );
  return { query, periodStart, cutOffSelectors: [...new Set(earlierSelectors)] };
};

/**
 * True if a query that grows with the traffic is below `min`, but reaches the part of it that the version under test
 * can have reached so far. `isShortened` is true if the query's range was cut to the analysed period.
 */
export const meetsProratedMinimum = (
  rollout: Rollout,
  spec: PlannedQuery,
  value: number,
  isShortened: boolean,
  now: Ms,
): boolean => {
  // A version without a single event is never excused, however little is expected of it.
  if (spec.min === null || value <= 0 || value >= spec.min) return false;
  const expression = parseMetricPromql(spec);
  const ranges = listCanaryOrStableRangeSelectors(expression);
  if (ranges.length === 0 || !isProportionalToEventCount(expression)) return false;
  const prorate = getVersionUnderTest(rollout) === 'stable' ? prorateMinimumForUpdatedStable : prorateMinimumForCanary;
  return value >= prorate(rollout, spec.min, ranges, isShortened, now);
};

/** Of several ranges, the shortest fills first, so it lowers `min` the least. */
const getShortestRangeMs = (ranges: readonly RangeSelector[]): Ms =>
  Math.min(...ranges.map(({ durationMs }) => durationMs));

/**
 * Multiplies `min` by the share of the range since the stage began, and by stable's share of the traffic. With half of
 * each, `min: 100` becomes 25.
 */
const prorateMinimumForUpdatedStable = (
  { stage, traffic }: Rollout,
  min: number,
  ranges: readonly RangeSelector[],
  isShortened: boolean,
  now: Ms,
): number => {
  // `irate` reads the last two points, and a shortened `rate` only this stage, so no part of their range is missing.
  const isCurrentRate = ranges.every(({ functionName: name }) => name === 'irate' || (name === 'rate' && isShortened));
  const rangeShare = isCurrentRate ? 1 : computeElapsedShareOfQueryRange(now - stage.since, getShortestRangeMs(ranges));
  const trafficShare = 1 - traffic.desired.canary / ALL_TRAFFIC;
  return min * rangeShare * trafficShare;
};

/** Returns a share of at most 1. A `range` of 0 stands for `{{window}}`, which the action fits to the elapsed time. */
const computeElapsedShareOfQueryRange = (elapsed: Ms, range: Ms): number =>
  range === 0 ? 1 : Math.min(1, elapsed / range);

/**
 * Multiplies `min` by the share of the range for which the canary has data. PromQL's `rate` reads too low by this
 * factor. It divides by the whole range, but has no data before a new pod's first scrape or after its latest. Any other
 * function must reach the whole `min`, which applies at the canary's own weight.
 */
const prorateMinimumForCanary = (
  rollout: Rollout,
  min: number,
  ranges: readonly RangeSelector[],
  isShortened: boolean,
  now: Ms,
): number => {
  if (ranges.some(({ functionName }) => functionName !== 'rate')) return min;
  const startedAt = getCanaryDataStart(rollout);
  const writtenRangeMs = getShortestRangeMs(ranges);
  const rangeMs = isShortened ? Math.min(writtenRangeMs, now - startedAt) : writtenRangeMs;
  const trafficMs = now - Math.max(rollout.traffic.firstTrafficAt ?? startedAt, startedAt);
  // Up to a scrape interval is missing at each end. At least half of the time counts, so that `min` never drops to 0.
  const scrapeMs = rollout.plan.timings.minWindowMs / SCRAPES_PER_FULL_WINDOW;
  return min * computeElapsedShareOfQueryRange(Math.max(trafficMs / 2, trafficMs - 2 * scrapeMs), rangeMs);
};

/** Returns the result of the query with shortened ranges if there is one, and otherwise the original sample. */
export const preferShortenedRangeSample = (sample: Sample | undefined): Sample | undefined =>
  sample?.kind === 'value' ? (sample.shortenedRangeSample ?? sample) : sample;
