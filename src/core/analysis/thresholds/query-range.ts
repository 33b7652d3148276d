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

/** Returns the time from which a version's series are relevant, or null if the query's full range applies. */
const findEarliestQueryRangeStart = (rollout: Rollout, spec: PlannedQuery, version: VersionRole): Ms | null => {
  const { plan, stage, record, analysis } = rollout;
  const expression = parseMetricPromql(spec);
  const rangeSelectors = listFixedRanges(spec);
  // `rate(x[1m]) - rate(x[30m])` would be constant if both ranges were cut to the same length.
  if (comparesDifferentRanges(expression)) return null;
  const isWeightSetByAction = plan.controller === undefined;
  const currentWeightSince = stage.verifiedAt;
  if (isRelativeTotal(spec) && isWeightSetByAction) return currentWeightSince;
  // Earlier series of the canary belong to a control or to another release.
  if (version === 'canary') return findLastControlEnd(analysis) ?? record.startedAt;
  const isStableUpdated = getVersionUnderTest(rollout) === 'stable';
  // The old version's terminating pods still export their gauges, so a later start excludes them only from counters.
  if (isStableUpdated) return rangeSelectors.every(isCounterRange) ? stage.since : null;
  // An average that the canary is compared with must not include an incident from before the canary existed.
  return hasRelativeThreshold(spec) && isAverageOverRange(expression, rangeSelectors) ? record.startedAt : null;
};

/**
 * Shortens a version's query ranges so that they start where the analysed period begins, keeping the placeholders.
 * Returns null if no range reaches further back. After 40 s, `x[5m]` becomes `x[40s]`, and `x[260s]` is cut off.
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
 * True if a query that grows with the traffic is below `min`, but reaches the part of it that can be expected so far.
 * For the canary's `rate`, that is the share of the range in which it has data. For the updated stable, it is the share
 * of the range since the stage began, times its share of the traffic: with half of each, 25 meets `min: 100`.
 * `isShortened` is true if the query's range was cut to the analysed period.
 */
export const meetsProratedMinimum = (
  rollout: Rollout,
  spec: PlannedQuery,
  value: number,
  isShortened: boolean,
  now: Ms,
): boolean => {
  if (spec.min === null || value <= 0 || value >= spec.min) return false;
  const expression = parseMetricPromql(spec);
  const rangeSelectors = listCanaryOrStableRangeSelectors(expression);
  if (rangeSelectors.length === 0 || !isProportionalToEventCount(expression)) return false;
  const shortestRangeMs = Math.min(...rangeSelectors.map(({ durationMs }) => durationMs));
  const functionNames = rangeSelectors.map(({ functionName }) => functionName);
  if (getVersionUnderTest(rollout) === 'canary') {
    if (functionNames.some((name) => name !== 'rate')) return false;
    return value >= spec.min * computeQueryRangeShareWithCanaryData(rollout, shortestRangeMs, isShortened, now);
  }
  // `irate` reads the last two points, and a shortened `rate` only this stage, so no part of their range is missing.
  const isCurrentRate = functionNames.every((name) => name === 'irate' || (name === 'rate' && isShortened));
  const rangeShare = isCurrentRate ? 1 : computeElapsedShareOfQueryRange(now - rollout.stage.since, shortestRangeMs);
  const trafficShare = 1 - rollout.traffic.desired.canary / ALL_TRAFFIC;
  return value >= spec.min * rangeShare * trafficShare;
};

/** Returns a share of at most 1. A `range` of 0 stands for `{{window}}`, which the action fits to the elapsed time. */
const computeElapsedShareOfQueryRange = (elapsed: Ms, range: Ms): number =>
  range === 0 ? 1 : Math.min(1, elapsed / range);

/**
 * Returns the share of a query's range for which the canary has data. PromQL's `rate` reads too low by this factor. It
 * divides by the whole range, but has no data before a new pod's first scrape or after its latest.
 */
const computeQueryRangeShareWithCanaryData = (
  { analysis, traffic, plan, record }: Rollout,
  writtenRangeMs: Ms,
  isShortened: boolean,
  now: Ms,
): number => {
  const startedAt = findLastControlEnd(analysis) ?? record.startedAt;
  const rangeMs = isShortened ? Math.min(writtenRangeMs, now - startedAt) : writtenRangeMs;
  const trafficMs = now - Math.max(traffic.firstTrafficAt ?? 0, startedAt);
  // Up to a scrape interval is missing at each end. At least half of the time counts, so that `min` never drops to 0.
  const scrapeMs = plan.timings.minWindowMs / SCRAPES_PER_FULL_WINDOW;
  return computeElapsedShareOfQueryRange(Math.max(trafficMs / 2, trafficMs - 2 * scrapeMs), rangeMs);
};

/** Returns the result of the query with shortened ranges if there is one, and otherwise the original sample. */
export const preferShortenedRangeSample = (sample: Sample | undefined): Sample | undefined =>
  sample?.kind === 'value' ? (sample.shortenedRangeSample ?? sample) : sample;
