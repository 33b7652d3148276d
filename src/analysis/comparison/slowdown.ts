// Decides whether a slowdown is large enough to matter, and whether it lasts. The evidence score alone cannot, because
// a change from 21 ms to 24 ms can move every request across a bucket boundary.
import type { LatencyProfiles } from '../../model/metric.ts';
import {
  getRouteCount,
  LATENCY_SUM_KEY,
  listHistogramBoundsInCounts,
  listHttpRoutesInRequestCounts,
  REQUESTS_KEY,
  type RouteCounts,
  sumCountsOverHttpRoutes,
  toSlowRequestCountKey,
} from '../../model/readings.ts';
import type { LatencySpec } from '../../model/spec.ts';
import { REFERENCE_VARIANCE_WEIGHT_KEY, toReferenceVersionCountKey, VARIANCE_KEYS } from './latency-profiles.ts';
import { scorePoissonExcess } from './poisson.ts';

/**
 * A slowdown matters if latency is multiplied by at least `factor` and also rises by at least `ms` milliseconds. A
 * slowdown by a factor of `gross` or more can fail the analysis before the pods have fully warmed up.
 */
export const RELEVANT_SLOWDOWN = { factor: 1.3, ms: 25, gross: 4 } as const;
/** A slow latency tail only counts as a slowdown if it contains at least this share of the requests. */
const MIN_TAIL_SHARE = 0.005;
const MIN_SLOWDOWN_REQUESTS = 5;
/**
 * The thresholds at which a slowdown is statistically significant. `errors` is the number of standard errors for the
 * mean latency. `tail` and `bound` are log-likelihood ratios, for the latency tail and for the user's `bound`.
 */
const SIGNIFICANCE_LIMITS = { errors: 3, tail: Math.log(1000), bound: Math.log(5) } as const;
/**
 * The minimum standard deviation of latency, as a share of the mean. A histogram hides the spread of requests that all
 * fall into one bucket.
 */
const MIN_RELATIVE_SPREAD = 0.25;

export type Slowdown =
  /** The mean latency of both versions, in the histogram's unit. An empty `route` means all routes. */
  | { readonly kind: 'mean'; readonly route: string; readonly subject: number; readonly reference: number }
  /** Too many requests exceed a latency bound that the other version's requests stay below. */
  | { readonly kind: 'tail' };

/**
 * The state of a latency slowdown. A `warming` slowdown may come from cold pods, so it delays the next step but cannot
 * cause a rollback. A `lasting` one can.
 */
export type SlowdownState =
  | { readonly kind: 'none' }
  | { readonly kind: 'warming' | 'lasting'; readonly slowdown: Slowdown };

/**
 * Returns the milliseconds per histogram unit, or null if neither `unit` nor the metric name reveals the unit.
 * https://prometheus.io/docs/practices/naming/
 */
export const getMsPerHistogramUnit = ({ unit, histogram }: LatencySpec): number | null => {
  if (unit === 's' || unit === 'ms') return unit === 's' ? 1000 : 1;
  if (/_(?:milliseconds|millis|ms)_bucket\b/.test(histogram)) return 1;
  return /_(?:seconds|secs?|s)_bucket\b/.test(histogram) ? 1000 : null;
};

interface SlowdownThreshold {
  readonly factor: number;
  /** The minimum latency increase, in the histogram's unit. */
  readonly minIncrease: number;
  /** True if the slowdown must be statistically significant. Otherwise the point estimate decides. */
  readonly needsSignificance: boolean;
}

interface MeanLatencyComparison {
  readonly route: string;
  readonly requests: number;
  readonly subject: number;
  readonly reference: number;
  /** The variance of the difference between the two mean latencies. */
  readonly variance: number;
}

const compareRouteMeanLatency = (profile: RouteCounts, route: string): MeanLatencyComparison => {
  const requests = getRouteCount(profile, REQUESTS_KEY, route);
  const [subjectStats, referenceStats] = [(countName: string): string => countName, toReferenceVersionCountKey].map(
    (toKey) => {
      const getMean = (countName: string): number => getRouteCount(profile, toKey(countName), route) / requests;
      return {
        mean: getMean(LATENCY_SUM_KEY),
        variance: Math.max(
          getMean(VARIANCE_KEYS.squares) - getMean(VARIANCE_KEYS.sum) ** 2,
          (MIN_RELATIVE_SPREAD * getMean(LATENCY_SUM_KEY)) ** 2,
        ),
      };
    },
  );
  const [subjectVariance, referenceVariance] = [subjectStats?.variance ?? 0, referenceStats?.variance ?? 0];
  const variance =
    Math.max(subjectVariance, referenceVariance) / requests +
    (referenceVariance * getRouteCount(profile, REFERENCE_VARIANCE_WEIGHT_KEY, route)) / requests ** 2;
  return { route, requests, subject: subjectStats?.mean ?? 0, reference: referenceStats?.mean ?? 0, variance };
};

const combineRouteLatencies = (routes: readonly MeanLatencyComparison[]): MeanLatencyComparison => {
  const requests = routes.reduce((sum, route) => sum + route.requests, 0);
  const computeWeightedMean = (getValue: (route: MeanLatencyComparison) => number): number =>
    routes.reduce((sum, route) => sum + (route.requests / requests) * getValue(route), 0);
  const variance = computeWeightedMean((route) => (route.requests / requests) * route.variance);
  return {
    route: '',
    requests,
    subject: computeWeightedMean((route) => route.subject),
    reference: computeWeightedMean((route) => route.reference),
    variance,
  };
};

const findMeanLatencySlowdown = (
  profile: RouteCounts,
  { factor, minIncrease, needsSignificance }: SlowdownThreshold,
  byRoute: boolean,
): Slowdown | null => {
  const routes = listHttpRoutesInRequestCounts(profile)
    .map((route) => compareRouteMeanLatency(profile, route))
    .filter(({ requests }) => requests > 0);
  const isSlower = ({ requests, subject, reference, variance }: MeanLatencyComparison): boolean => {
    const minDifference = Math.max(minIncrease, (factor - 1) * reference);
    const lowerConfidenceBound = subject - reference - SIGNIFICANCE_LIMITS.errors * Math.sqrt(variance);
    return (
      subject - reference >= minDifference &&
      (!needsSignificance || (requests >= MIN_SLOWDOWN_REQUESTS && lowerConfidenceBound >= minDifference / 2))
    );
  };
  const slowRoutes = (byRoute ? routes : []).filter(isSlower);
  const allRoutes = combineRouteLatencies(routes);
  // If a single minor route is slow, that route is reported, even though it also raises the overall mean.
  const isOneRoute = slowRoutes.length === 1 && 2 * (slowRoutes[0]?.requests ?? 0) < allRoutes.requests;
  const comparison = !isOneRoute && routes.length > 0 && isSlower(allRoutes) ? allRoutes : slowRoutes[0];
  return comparison === undefined
    ? null
    : { kind: 'mean', route: comparison.route, subject: comparison.subject, reference: comparison.reference };
};

const listReferenceLatencyBounds = (profile: RouteCounts): readonly number[] =>
  Object.keys(profile).flatMap((key) =>
    key.startsWith(toReferenceVersionCountKey('>'))
      ? [Number.parseFloat(key.slice(toReferenceVersionCountKey('>').length))]
      : [],
  );

/**
 * Detects a slower latency tail. The version under test must have more requests above some bound than the other version
 * has above a much lower bound. A small shift across one bucket boundary cannot cause that.
 */
const findTailLatencySlowdown = (profile: RouteCounts, { factor, minIncrease }: SlowdownThreshold): Slowdown | null => {
  const minSlowRequests = Math.max(
    MIN_SLOWDOWN_REQUESTS,
    MIN_TAIL_SHARE * sumCountsOverHttpRoutes(profile, REQUESTS_KEY),
  );
  const isSlower = (bound: number): boolean => {
    const slowRequests = getRouteCount(profile, toSlowRequestCountKey(bound), '');
    return listReferenceLatencyBounds(profile).some((lower) => {
      const expected = getRouteCount(profile, toReferenceVersionCountKey(toSlowRequestCountKey(lower)), '');
      const isApart = bound >= factor * lower && bound - lower >= minIncrease;
      return (
        isApart &&
        slowRequests >= minSlowRequests &&
        scorePoissonExcess(slowRequests, 1.5 * expected + 1) >= SIGNIFICANCE_LIMITS.tail
      );
    });
  };
  return listHistogramBoundsInCounts(profile).some(isSlower) ? { kind: 'tail' } : null;
};

const findSlowdownAboveBound = (profile: RouteCounts, bound: number, needsSignificance: boolean): Slowdown | null => {
  const slowRequests = getRouteCount(profile, toSlowRequestCountKey(bound), '');
  const expected = getRouteCount(profile, toReferenceVersionCountKey(toSlowRequestCountKey(bound)), '');
  const minScore = needsSignificance ? SIGNIFICANCE_LIMITS.bound : 0;
  return scorePoissonExcess(slowRequests, 1.1 * expected + 0.5) > minScore ? { kind: 'tail' } : null;
};

const buildSlowdownThreshold = (spec: LatencySpec, factor: number, needsSignificance: boolean): SlowdownThreshold => {
  const ms = getMsPerHistogramUnit(spec);
  return { factor, needsSignificance, minIncrease: ms === null ? 0 : RELEVANT_SLOWDOWN.ms / ms };
};

const findMeanOrTailSlowdown = (
  spec: LatencySpec,
  profile: RouteCounts,
  factor: number,
  needsSignificance = true,
): Slowdown | null => {
  const threshold = buildSlowdownThreshold(spec, factor, needsSignificance);
  const byRoute = spec.signals?.off.includes('per-route') === false;
  return findMeanLatencySlowdown(profile, threshold, byRoute) ?? findTailLatencySlowdown(profile, threshold);
};

/**
 * Finds an increase of the mean latency that exceeds the `RELEVANT_SLOWDOWN` thresholds. The report shows it regardless
 * of the evidence score.
 */
export const findReportableSlowdown = (spec: LatencySpec, { started }: LatencyProfiles): Slowdown | null =>
  findMeanLatencySlowdown(started, buildSlowdownThreshold(spec, RELEVANT_SLOWDOWN.factor, true), false);

export interface SlowdownContext {
  /** The latency bounds that are analysed. */
  readonly bounds: readonly (number | null)[];
  /**
   * True when the updated stable is tested. It runs the same image as the canary, so even a severe slowdown is put down
   * to cold pods until the full warm-up time has passed.
   */
  readonly isSameImage: boolean;
  /** True if a suspect metric has already delayed the next step for the maximum time. */
  readonly isHeldLongEnough: boolean;
}

export const classifySlowdown = (
  spec: LatencySpec,
  { recent, started, warm }: LatencyProfiles,
  { bounds, isSameImage, isHeldLongEnough }: SlowdownContext,
): SlowdownState => {
  const { bound } = spec;
  const findRelevantSlowdown = (profile: RouteCounts, needsSignificance = true): Slowdown | null =>
    (bound === null ? null : findSlowdownAboveBound(profile, bound, needsSignificance)) ??
    (bounds.some((streamBound) => streamBound !== bound)
      ? findMeanOrTailSlowdown(spec, profile, RELEVANT_SLOWDOWN.factor, needsSignificance)
      : null);
  const severeSlowdown =
    isSameImage || findRelevantSlowdown(started) === null
      ? null
      : findMeanOrTailSlowdown(spec, started, RELEVANT_SLOWDOWN.gross);
  const lastingSlowdown = findRelevantSlowdown(warm) ?? severeSlowdown;
  if (lastingSlowdown !== null) return { kind: 'lasting', slowdown: lastingSlowdown };
  const slowdown =
    findRelevantSlowdown(recent) ??
    (findRelevantSlowdown(recent, false) === null ? null : findRelevantSlowdown(started));
  if (slowdown === null) return { kind: 'none' };
  const wasFastWhenWarm =
    sumCountsOverHttpRoutes(warm, REQUESTS_KEY) >= 100 && findRelevantSlowdown(warm, false) === null;
  return { kind: isHeldLongEnough && !isSameImage && !wasFastWhenWarm ? 'lasting' : 'warming', slowdown };
};
