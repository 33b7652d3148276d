// Compares the mean latency of both versions, route by route and over all routes. A profile holds sums over the
// requests of the version under test, and the other version's sums scaled to as many requests on each route.

import { LATENCY_SUM_KEY, REQUESTS_KEY, WARM_UP_KEY } from '../../../../base/model/count-keys.ts';
import { getRouteCount, listCountedRoutes, type RouteCounts } from '../../../../base/model/readings.ts';
import { sumBy } from '../../../../base/util/sums.ts';
import { RELEVANT_SLOWDOWN } from '../../statistics/tolerances.ts';
import {
  REFERENCE_VARIANCE_WEIGHT_KEY,
  toReferenceVersionCountKey,
  VARIANCE_KEYS,
} from '../../windows/latency-profiles.ts';

/** The least standard deviation of latency, as a share of the mean. A histogram hides the spread within a bucket. */
const MIN_RELATIVE_SPREAD = 0.25;
/** Without buckets the spread is unknown. It is assumed to equal the mean, as in an exponential distribution. */
const SPREAD_WITHOUT_BUCKETS = 1;
/** The lower confidence bound of an increase is this many standard errors below it. */
const STANDARD_ERRORS = 3;

/** The route name of figures that belong to no single route, such as the mean over all routes. */
export const ALL_ROUTES = '';

/** Returns the smallest increase of a mean that matters: 30% of it, and at least `floor`, in the mean's unit. */
export const computeMinIncrease = (mean: number, floor: number): number =>
  Math.max(floor, (RELEVANT_SLOWDOWN.factor - 1) * mean);

export const computeLowerConfidenceBound = (increase: number, variance: number): number =>
  increase - STANDARD_ERRORS * Math.sqrt(variance);

/** True if at least half of the smallest increase that matters is beyond doubt. */
export const isIncreaseConfirmed = (increase: number, variance: number, minIncrease: number): boolean =>
  computeLowerConfidenceBound(increase, variance) >= minIncrease / 2;

export interface MeanLatencyComparison {
  readonly route: string;
  readonly requests: number;
  readonly testedMean: number;
  readonly referenceMean: number;
  /** The variance of the difference between the two mean latencies. */
  readonly variance: number;
  /** The part of a higher mean that repaired requests can explain. */
  readonly explainedIncrease?: number;
}

/**
 * Returns the mean and variance of one version's latency on a route. `toKey` selects that version's sums. The variance
 * is E[x²] - E[x]², with each request at the middle of its bucket, and at least that of an assumed spread.
 */
const measureRouteLatency = (profile: RouteCounts, route: string, toKey: (countName: string) => string) => {
  const requests = getRouteCount(profile, REQUESTS_KEY, route);
  const getPerRequest = (countName: string): number => getRouteCount(profile, toKey(countName), route) / requests;
  const mean = getPerRequest(LATENCY_SUM_KEY);
  const bucketVariance = getPerRequest(VARIANCE_KEYS.squares) - getPerRequest(VARIANCE_KEYS.sum) ** 2;
  // The sums of the version under test decide for both versions whether the histogram has buckets.
  const hasBuckets = getRouteCount(profile, VARIANCE_KEYS.sum, route) > 0;
  const minSpread = hasBuckets ? MIN_RELATIVE_SPREAD : SPREAD_WITHOUT_BUCKETS;
  return { mean, variance: Math.max(bucketVariance, (minSpread * mean) ** 2) };
};

/**
 * Returns both means on a route, and the variance of their difference. As in Welch's test, that is the sum of each
 * mean's variance. The reference's scrapes are scaled from m requests to n, so its mean has σ² · Σ(n² / m) / (Σn)².
 */
const compareRouteMeanLatency = (profile: RouteCounts, route: string): MeanLatencyComparison => {
  const requests = getRouteCount(profile, REQUESTS_KEY, route);
  const tested = measureRouteLatency(profile, route, (countName) => countName);
  const reference = measureRouteLatency(profile, route, toReferenceVersionCountKey);
  // The version under test may have too few requests to show its spread, so it gets at least the other's.
  const varianceOfTestedMean = Math.max(tested.variance, reference.variance) / requests;
  const varianceOfReferenceMean =
    (reference.variance * getRouteCount(profile, REFERENCE_VARIANCE_WEIGHT_KEY, route)) / requests ** 2;
  const variance = varianceOfTestedMean + varianceOfReferenceMean;
  return { route, requests, testedMean: tested.mean, referenceMean: reference.mean, variance };
};

export const listRouteMeanLatencies = (profile: RouteCounts): readonly MeanLatencyComparison[] =>
  listCountedRoutes(profile)
    .map((route) => compareRouteMeanLatency(profile, route))
    .filter(({ requests }) => requests > 0);

/** Returns the routes' stratified mean. Each counts by its share of the requests, and its variance by the square. */
export const combineRouteLatencies = (routes: readonly MeanLatencyComparison[]): MeanLatencyComparison => {
  const requests = sumBy(routes, (route) => route.requests);
  const getShare = (route: MeanLatencyComparison): number => route.requests / requests;
  return {
    route: ALL_ROUTES,
    requests,
    testedMean: sumBy(routes, (route) => getShare(route) * route.testedMean),
    referenceMean: sumBy(routes, (route) => getShare(route) * route.referenceMean),
    explainedIncrease: sumBy(routes, (route) => getShare(route) * (route.explainedIncrease ?? 0)),
    variance: sumBy(routes, (route) => getShare(route) ** 2 * route.variance),
  };
};

/** Returns the mean latency of both versions for the same mix of routes, or null if the profile has no requests. */
export const compareMeanLatency = (profile: RouteCounts): MeanLatencyComparison | null => {
  const routes = listRouteMeanLatencies(profile);
  return routes.length === 0 ? null : combineRouteLatencies(routes);
};

/** Returns the total extra latency, in the histogram's unit, that a warm-up may add to many requests or to a few. */
export const computeWarmUpAllowance = (profile: RouteCounts): number => {
  const multiplesOfMean = getRouteCount(profile, WARM_UP_KEY, ALL_ROUTES);
  return multiplesOfMean === 0 ? 0 : multiplesOfMean * (compareMeanLatency(profile)?.referenceMean ?? 0);
};
