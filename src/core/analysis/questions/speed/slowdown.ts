// Decides whether a slowdown is large enough to matter, and whether it lasts. The evidence score alone cannot, because
// a change from 21 ms to 24 ms can move every request across a bucket boundary.

import { LATENCY_SUM_KEY, REQUESTS_KEY, toSlowCountKey, WARM_UP_KEY } from '../../../../base/model/count-keys.ts';
import type { LatencyProfiles } from '../../../../base/model/metric.ts';
import type { PlannedLatency } from '../../../../base/model/planned-metric.ts';
import {
  getRouteCount,
  listCountedBounds,
  listCountedRoutes,
  type RouteCounts,
  sumOverRoutes,
} from '../../../../base/model/readings.ts';
import type { WarmUp } from '../../../../base/model/warm-up.ts';
import { sumBy } from '../../../../base/util/sums.ts';
import { getMsPerHistogramUnit } from '../../counting/histograms.ts';
import { computeKlDivergence } from '../../statistics/evidence.ts';
import { scorePoissonExcess } from '../../statistics/poisson.ts';
import { MIN_SHARE_OF_BROKEN_ROUTE, RELEVANT_SLOWDOWN } from '../../statistics/tolerances.ts';
import {
  REFERENCE_VARIANCE_WEIGHT_KEY,
  toReferenceVersionCountKey,
  VARIANCE_KEYS,
} from '../../windows/latency-profiles.ts';
import { assumeRouteFactor } from '../../windows/warm-up.ts';

/** A slow latency tail only counts as a slowdown if it contains at least this share of the requests. */
const MIN_TAIL_SHARE = 0.005;
export const MIN_SLOWDOWN_REQUESTS = 5;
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
/** Without buckets the spread is unknown. It is assumed to equal the mean, as in an exponential distribution. */
const SPREAD_WITHOUT_BUCKETS = 1;

export type Slowdown =
  /** The mean latency of both versions, in the histogram's unit. An empty `route` means all routes. */
  | { readonly kind: 'mean'; readonly route: string; readonly testedMean: number; readonly referenceMean: number }
  /** Too many requests exceed a latency bound that the other version's requests stay below. */
  | { readonly kind: 'tail' };

/**
 * The state of a latency slowdown. A `warming` slowdown may come from cold pods, so it delays the next step but cannot
 * cause a rollback. A `lasting` one can.
 */
export type SlowdownState =
  { readonly kind: 'none' } | { readonly kind: 'warming' | 'lasting'; readonly slowdown: Slowdown };

interface SlowdownThreshold {
  /** The minimum latency increase, in the histogram's unit. */
  readonly minIncrease: number;
  /** True if the slowdown must be statistically significant. Otherwise the point estimate decides. */
  readonly needsSignificance: boolean;
  /** The share of the minimum increase that the lower confidence bound of a significant slowdown must reach. */
  readonly minConfirmedShare: number;
  readonly repairedShares: RepairedShares;
  readonly routeFactors: WarmUp['routeFactors'];
  /** The time that any repaired request may take, in the histogram's unit. */
  readonly maxRepairedLatency: number;
  /** The log-likelihood ratio above which repairs no longer explain the slow requests. */
  readonly minUnrepairedScore: number;
}

/** For each route that the canary repairs, the share of its requests that only stable fails. */
type RepairedShares = ReadonlyMap<string, number>;
const NO_REPAIRS: RepairedShares = new Map();

interface MeanLatencyComparison {
  readonly route: string;
  readonly requests: number;
  readonly testedMean: number;
  readonly referenceMean: number;
  /** The variance of the difference between the two mean latencies. */
  readonly variance: number;
  /** The part of a higher mean that repaired requests can explain. */
  readonly explainedIncrease?: number;
}

const compareRouteMeanLatency = (profile: RouteCounts, route: string): MeanLatencyComparison => {
  const requests = getRouteCount(profile, REQUESTS_KEY, route);
  const hasBuckets = getRouteCount(profile, VARIANCE_KEYS.sum, route) > 0;
  const minSpread = hasBuckets ? MIN_RELATIVE_SPREAD : SPREAD_WITHOUT_BUCKETS;
  const measure = (toKey: (countName: string) => string) => {
    const getMean = (countName: string): number => getRouteCount(profile, toKey(countName), route) / requests;
    const mean = getMean(LATENCY_SUM_KEY);
    const bucketVariance = getMean(VARIANCE_KEYS.squares) - getMean(VARIANCE_KEYS.sum) ** 2;
    return { mean, variance: Math.max(bucketVariance, (minSpread * mean) ** 2) };
  };
  const [tested, reference] = [measure((countName) => countName), measure(toReferenceVersionCountKey)];
  const variance =
    Math.max(tested.variance, reference.variance) / requests +
    (reference.variance * getRouteCount(profile, REFERENCE_VARIANCE_WEIGHT_KEY, route)) / requests ** 2;
  return { route, requests, testedMean: tested.mean, referenceMean: reference.mean, variance };
};

const combineRouteLatencies = (routes: readonly MeanLatencyComparison[]): MeanLatencyComparison => {
  const requests = sumBy(routes, (route) => route.requests);
  const computeWeightedMean = (getValue: (route: MeanLatencyComparison) => number): number =>
    sumBy(routes, (route) => (route.requests / requests) * getValue(route));
  const variance = computeWeightedMean((route) => (route.requests / requests) * route.variance);
  return {
    route: '',
    requests,
    testedMean: computeWeightedMean((route) => route.testedMean),
    referenceMean: computeWeightedMean((route) => route.referenceMean),
    explainedIncrease: computeWeightedMean((route) => route.explainedIncrease ?? 0),
    variance,
  };
};

const listRouteMeanLatencies = (profile: RouteCounts): readonly MeanLatencyComparison[] =>
  listCountedRoutes(profile)
    .map((route) => compareRouteMeanLatency(profile, route))
    .filter(({ requests }) => requests > 0);

/** Returns the mean latency of both versions for the same mix of routes, or null if the profile has no requests. */
export const compareMeanLatency = (profile: RouteCounts): MeanLatencyComparison | null => {
  const routes = listRouteMeanLatencies(profile);
  return routes.length === 0 ? null : combineRouteLatencies(routes);
};

/**
 * Returns the total extra latency that the pods' warm-up may explain, in the histogram's unit. It may all be in a few
 * very slow requests.
 */
const computeWarmUpAllowance = (profile: RouteCounts): number => {
  const allowance = getRouteCount(profile, WARM_UP_KEY, '');
  return allowance === 0 ? 0 : allowance * (compareMeanLatency(profile)?.referenceMean ?? 0);
};

/**
 * A request that stable failed may take a second on the canary, or this multiple of stable's mean if that is longer.
 */
const MAX_REPAIRED_LATENCY = { ms: 1_000, factor: 10 } as const;

/** Returns how much a route's mean may rise because the canary does the work for requests that stable fails. */
const computeRepairAllowance = (
  { route, referenceMean }: MeanLatencyComparison,
  { repairedShares, maxRepairedLatency }: SlowdownThreshold,
): number =>
  (repairedShares.get(route) ?? 0) * Math.max(maxRepairedLatency, MAX_REPAIRED_LATENCY.factor * referenceMean);

/** True if more requests exceed some bound than stable's slow ones and the repaired ones together. */
const hasSlowedUnrepairedRequests = (
  profile: RouteCounts,
  { repairedShares, minUnrepairedScore }: SlowdownThreshold,
): boolean =>
  listReferenceLatencyBounds(profile).some((bound) => {
    const slowRequests = getRouteCount(profile, toSlowCountKey(bound), '');
    const allowed = 1.2 * countReferenceMisses(profile, bound, repairedShares) + 1;
    return scorePoissonExcess(slowRequests, allowed) > minUnrepairedScore;
  });

const findMeanLatencySlowdown = (
  profile: RouteCounts,
  threshold: SlowdownThreshold,
  byRoute: boolean,
): Slowdown | null => {
  const { minIncrease, needsSignificance, minConfirmedShare, repairedShares } = threshold;
  const hasAllowance = repairedShares.size > 0 && !hasSlowedUnrepairedRequests(profile, threshold);
  const routes = listRouteMeanLatencies(profile)
    .filter(({ route }) => (repairedShares.get(route) ?? 0) < MIN_SHARE_OF_BROKEN_ROUTE)
    .map((route) => ({ ...route, explainedIncrease: hasAllowance ? computeRepairAllowance(route, threshold) : 0 }));
  const allRoutes = combineRouteLatencies(routes);
  const warmUpPerRequest = computeWarmUpAllowance(profile) / allRoutes.requests;
  const routeFactors = new Map([...Object.entries(threshold.routeFactors ?? {}), ['', 1]]);
  const isSlower = (comparison: MeanLatencyComparison): boolean => {
    const { route, requests, testedMean, referenceMean, variance, explainedIncrease = 0 } = comparison;
    const allowedMean =
      referenceMean +
      warmUpPerRequest * (routeFactors.get(route) ?? assumeRouteFactor(referenceMean, allRoutes.referenceMean));
    const minDifference = Math.max(minIncrease, (RELEVANT_SLOWDOWN.factor - 1) * allowedMean);
    const increase = testedMean - allowedMean - explainedIncrease;
    const lowerConfidenceBound = increase - SIGNIFICANCE_LIMITS.errors * Math.sqrt(variance);
    return (
      increase >= minDifference &&
      (!needsSignificance ||
        (requests >= MIN_SLOWDOWN_REQUESTS && lowerConfidenceBound >= minConfirmedShare * minDifference))
    );
  };
  const slowRoutes = (byRoute ? routes : []).filter(isSlower);
  // If a single minor route is slow, that route is reported, even though it also raises the overall mean.
  const isOneRoute = slowRoutes.length === 1 && 2 * (slowRoutes[0]?.requests ?? 0) < allRoutes.requests;
  const comparison = !isOneRoute && routes.length > 0 && isSlower(allRoutes) ? allRoutes : slowRoutes[0];
  if (comparison === undefined) return null;
  const { route, testedMean, referenceMean } = comparison;
  return { kind: 'mean', route, testedMean, referenceMean };
};

const listReferenceLatencyBounds = (profile: RouteCounts): readonly number[] => {
  const prefix = toReferenceVersionCountKey('>');
  return Object.keys(profile).flatMap((key) =>
    key.startsWith(prefix) ? Number.parseFloat(key.slice(prefix.length)) : [],
  );
};

/**
 * Detects a slower latency tail. The version under test must have more requests above some bound than the other version
 * has above a much lower bound. A small shift across one bucket boundary cannot cause that.
 */
const findTailLatencySlowdown = (profile: RouteCounts, threshold: SlowdownThreshold): Slowdown | null => {
  const { minIncrease, needsSignificance, repairedShares } = threshold;
  const requests = sumOverRoutes(profile, REQUESTS_KEY);
  const minSlowRequests = Math.max(MIN_SLOWDOWN_REQUESTS, MIN_TAIL_SHARE * requests);
  const warmUpAllowance = computeWarmUpAllowance(profile);
  const isSlower = (bound: number): boolean => {
    const slowRequests = getRouteCount(profile, toSlowCountKey(bound), '');
    return listReferenceLatencyBounds(profile).some((lower) => {
      if (bound < RELEVANT_SLOWDOWN.factor * lower || bound - lower < minIncrease) return false;
      const expected = countReferenceMisses(profile, lower, repairedShares);
      // The allowance is at most 2% of all requests, because long polls can make `expected` very large.
      const allowed = expected + Math.min(expected / 2, requests / 50) + 1 + warmUpAllowance / (bound - lower);
      if (slowRequests < minSlowRequests || slowRequests <= allowed) return false;
      const logOdds = requests * computeKlDivergence(Math.min(1, slowRequests / requests), allowed / requests);
      return !needsSignificance || logOdds >= SIGNIFICANCE_LIMITS.tail;
    });
  };
  return listCountedBounds(profile).some(isSlower) ? { kind: 'tail' } : null;
};

/**
 * Counts the requests that the other version did not serve successfully within a bound. Besides its slow requests,
 * these are the ones that it fails and the version under test does not.
 */
const countReferenceMisses = (profile: RouteCounts, bound: number, repairedShares: RepairedShares): number => {
  let misses = getRouteCount(profile, toReferenceVersionCountKey(toSlowCountKey(bound)), '');
  for (const [route, share] of repairedShares) misses += share * getRouteCount(profile, REQUESTS_KEY, route);
  return misses;
};

const findSlowdownAboveBound = (
  profile: RouteCounts,
  bound: number,
  { needsSignificance, repairedShares }: SlowdownThreshold,
): Slowdown | null => {
  const slowRequests = getRouteCount(profile, toSlowCountKey(bound), '');
  // A warm-up is assumed to add at least a quarter of the bound to each request that it makes slow.
  const expected = countReferenceMisses(profile, bound, repairedShares) + computeWarmUpAllowance(profile) / (bound / 4);
  const minScore = needsSignificance ? SIGNIFICANCE_LIMITS.bound : 0;
  return scorePoissonExcess(slowRequests, 1.1 * expected + 0.5) > minScore ? { kind: 'tail' } : null;
};

const buildSlowdownThreshold = (
  spec: PlannedLatency,
  repairedShares: RepairedShares,
  routeFactors?: WarmUp['routeFactors'],
): SlowdownThreshold => {
  const ms = getMsPerHistogramUnit(spec);
  const minIncrease = ms === null ? 0 : RELEVANT_SLOWDOWN.ms / ms;
  const maxRepairedLatency = ms === null ? 0 : MAX_REPAIRED_LATENCY.ms / ms;
  return {
    minIncrease,
    needsSignificance: true,
    minConfirmedShare: 0.5,
    repairedShares,
    routeFactors,
    maxRepairedLatency,
    minUnrepairedScore: SIGNIFICANCE_LIMITS.tail,
  };
};

const findMeanOrTailSlowdown = (
  spec: PlannedLatency,
  profile: RouteCounts,
  threshold: SlowdownThreshold,
): Slowdown | null => {
  const byRoute = spec.signals?.disabledChecks.includes('per-route') === false;
  return findMeanLatencySlowdown(profile, threshold, byRoute) ?? findTailLatencySlowdown(profile, threshold);
};

/**
 * Finds an increase of the mean latency that exceeds the `RELEVANT_SLOWDOWN` thresholds, whatever the evidence score
 * and the age of the pods.
 */
export const findReportableSlowdown = (
  spec: PlannedLatency,
  { settledCounts }: LatencyProfiles,
  repairedShares: RepairedShares,
): Slowdown | null => findMeanLatencySlowdown(settledCounts, buildSlowdownThreshold(spec, repairedShares), false);

export interface SlowdownContext {
  readonly latencyBounds: readonly (number | null)[];
  /** True while the pods are new, and have not been seen to stay slow. */
  readonly mayStillWarmUp: boolean;
  /** True if a pod was slow at first, and has since become about as fast as the other version. */
  readonly hasPodWarmedUp: boolean;
  /** True if a suspect metric has already delayed the next step for the maximum time. */
  readonly hasReachedMaxHold: boolean;
  readonly repairedShares?: RepairedShares | undefined;
  readonly routeFactors?: WarmUp['routeFactors'];
}

export const classifySlowdown = (
  spec: PlannedLatency,
  { decayedCounts, allCounts, settledCounts }: LatencyProfiles,
  context: SlowdownContext,
): SlowdownState => {
  const { latencyBounds, mayStillWarmUp, hasPodWarmedUp, hasReachedMaxHold } = context;
  const { bound } = spec;
  const relevant = buildSlowdownThreshold(spec, context.repairedShares ?? NO_REPAIRS, context.routeFactors);
  const findRelevantSlowdown = (profile: RouteCounts, threshold: SlowdownThreshold): Slowdown | null => {
    const slowdownAboveBound = bound === null ? null : findSlowdownAboveBound(profile, bound, threshold);
    const isOnlyUserBound = bound !== null && latencyBounds.every((streamBound) => streamBound === bound);
    return slowdownAboveBound ?? (isOnlyUserBound ? null : findMeanOrTailSlowdown(spec, profile, threshold));
  };
  const settledSlowdown = findRelevantSlowdown(settledCounts, relevant);
  if (settledSlowdown !== null && !mayStillWarmUp) return { kind: 'lasting', slowdown: settledSlowdown };
  // The weight is also held while it is unclear how large a slowdown is, or whether repaired requests explain it.
  const suspected = hasReachedMaxHold ? relevant : { ...relevant, minConfirmedShare: 0, minUnrepairedScore: 0 };
  const looksSlow = findRelevantSlowdown(decayedCounts, { ...suspected, needsSignificance: false }) !== null;
  const recentSlowdown = findRelevantSlowdown(decayedCounts, suspected);
  const slowdown = recentSlowdown ?? (looksSlow ? findRelevantSlowdown(allCounts, suspected) : null);
  if (slowdown === null) return { kind: 'none' };
  // The requests from a finished warm-up cannot show that a slowdown lasts.
  const mayBeWarmUp = mayStillWarmUp || (recentSlowdown === null && hasPodWarmedUp);
  return { kind: hasReachedMaxHold && !mayBeWarmUp ? 'lasting' : 'warming', slowdown };
};
