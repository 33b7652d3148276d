// A latency profile holds the latency of the version under test, and the latency that the other version had for the
// same routes at the same time.

import {
  LATENCY_SUM_KEY,
  parseCountKey,
  REQUESTS_KEY,
  toCountKey,
  toSlowCountKey,
} from '../../../base/model/count-keys.ts';
import type { LatencyProfiles } from '../../../base/model/metric.ts';
import {
  addRouteCounts,
  getRouteCount,
  listCountedBounds,
  listCountedRoutes,
  type RouteCounts,
  scaleRouteCounts,
  sumOverRoutes,
} from '../../../base/model/readings.ts';
import type { Ms } from '../../../base/util/units.ts';
import type { ReadingPair } from '../counting/alignment.ts';

/**
 * The keys under which a latency profile stores the sums for each route's variance.
 *
 * A profile also holds each route's request count and latency sum, and the number of requests above each bound
 * (`>BOUND`). The other version's values are scaled to the request count of the version under test, and stored under
 * the keys from `toReferenceVersionCountKey`.
 */
export const VARIANCE_KEYS = { sum: 'middles', squares: 'squares' } as const;
/**
 * The key under which a latency profile stores the sum of n² / m, which measures how uncertain the other version's mean
 * latency is. Here n counts the requests of the version under test, and m those of the other version.
 */
export const REFERENCE_VARIANCE_WEIGHT_KEY = 'inexact';
export const toReferenceVersionCountKey = (countName: string): string => `reference:${countName}`;

/** After this time, the requests in the `decayedCounts` latency profile have half their weight. */
const HALF_LIFE_MS: Ms = 15_000;
/**
 * The version that serves as the reference needs this many requests on a route in the compared time range. With fewer,
 * its counts for that route from the whole rollout are used instead.
 */
const MIN_ROUTE_REQUESTS = 5;

/** The `afterLongWarmUp` profile forgets slowly, so that a long healthy step cannot hide a slowdown at a later weight. */
const WARM_HALF_LIFE_MS: Ms = 120_000;
/**
 * The `afterLongWarmUp` profile keeps at least this many requests, because rare slow requests only show in a large
 * sample.
 */
const MIN_WARM_REQUESTS_KEPT = 2_000;

const decayWarmProfile = (warm: RouteCounts, elapsedMs: Ms): RouteCounts => {
  const minFactor = MIN_WARM_REQUESTS_KEPT / sumOverRoutes(warm, REQUESTS_KEY);
  return minFactor >= 1 ? warm : scaleRouteCounts(warm, Math.max(minFactor, 0.5 ** (elapsedMs / WARM_HALF_LIFE_MS)));
};

const NO_PROFILES: LatencyProfiles = { decayedCounts: {}, updatedAt: 0, afterShortWarmUp: {}, afterLongWarmUp: {} };

interface LatencyMoments {
  readonly sum: number;
  readonly sumOfMidpoints: number;
  readonly sumOfSquares: number;
}

/**
 * Estimates the latency spread by placing each request in the middle of its histogram bucket. Without `_sum`, the mean
 * is estimated in the same way.
 */
const estimateLatencyMoments = (counts: RouteCounts, route: string): LatencyMoments => {
  const bounds = listCountedBounds(counts).filter((bound) => toCountKey(toSlowCountKey(bound), route) in counts);
  if (bounds.length === 0)
    return { sum: getRouteCount(counts, LATENCY_SUM_KEY, route), sumOfMidpoints: 0, sumOfSquares: 0 };
  const requestsAbove = [
    getRouteCount(counts, REQUESTS_KEY, route),
    ...bounds.map((bound) => getRouteCount(counts, toSlowCountKey(bound), route)),
  ];
  let [sumOfMidpoints, squares] = [0, 0];
  for (const [index, bound] of bounds.entries()) {
    const [requests, middle] = [
      Math.max(0, (requestsAbove[index] ?? 0) - (requestsAbove[index + 1] ?? 0)),
      ((bounds[index - 1] ?? 0) + bound) / 2,
    ];
    [sumOfMidpoints, squares] = [sumOfMidpoints + requests * middle, squares + requests * middle ** 2];
  }
  const [overflowRequests, sum] = [requestsAbove.at(-1) ?? 0, counts[toCountKey(LATENCY_SUM_KEY, route)]];
  // The last bucket has no upper bound, so its requests are assigned the remainder of the latency sum.
  const overflowLatency = Math.max(
    2 * (bounds.at(-1) ?? 0),
    overflowRequests > 0 ? ((sum ?? 0) - sumOfMidpoints) / overflowRequests : 0,
  );
  sumOfMidpoints += overflowRequests * overflowLatency;
  return {
    sum: sum ?? sumOfMidpoints,
    sumOfMidpoints,
    sumOfSquares: squares + overflowRequests * overflowLatency ** 2,
  };
};

const buildRouteLatencyProfile = (counts: RouteCounts, route: string): RouteCounts => {
  const { sum, sumOfMidpoints, sumOfSquares } = estimateLatencyMoments(counts, route);
  const slowCounts = listCountedBounds(counts).map((bound) => [
    toCountKey(toSlowCountKey(bound), ''),
    getRouteCount(counts, toSlowCountKey(bound), route),
  ]);
  return {
    [toCountKey(LATENCY_SUM_KEY, route)]: sum,
    [toCountKey(VARIANCE_KEYS.sum, route)]: sumOfMidpoints,
    [toCountKey(VARIANCE_KEYS.squares, route)]: sumOfSquares,
    ...Object.fromEntries(slowCounts),
  };
};

const mergeCountsOfAllRoutes = (counts: RouteCounts): RouteCounts =>
  addRouteCounts(Object.entries(counts).map(([key, count]) => ({ [toCountKey(parseCountKey(key)[0], '')]: count })));

/**
 * Builds both versions' latency sums, route by route. A route that only one version has is ignored. If that affects
 * most requests, the routes are assumed to be renamed, and are merged and compared as one.
 */
const buildPairedLatencyProfile = (subject: RouteCounts, reference: RouteCounts, history: RouteCounts): RouteCounts => {
  const findReferenceCounts = (route: string): RouteCounts | undefined =>
    [reference, history].find((counts) => getRouteCount(counts, REQUESTS_KEY, route) >= MIN_ROUTE_REQUESTS);
  const routes = listCountedRoutes(subject).filter((route) => findReferenceCounts(route) !== undefined);
  const comparableRequests = routes.reduce((sum, route) => sum + getRouteCount(subject, REQUESTS_KEY, route), 0);
  const areRenamed =
    2 * comparableRequests < sumOverRoutes(subject, REQUESTS_KEY) &&
    sumOverRoutes(subject, REQUESTS_KEY) >= MIN_ROUTE_REQUESTS;
  if (areRenamed && listCountedRoutes(subject).some((route) => route !== ''))
    return buildPairedLatencyProfile(
      mergeCountsOfAllRoutes(subject),
      mergeCountsOfAllRoutes(reference),
      mergeCountsOfAllRoutes(history),
    );
  return addRouteCounts(
    routes.flatMap((route) => {
      const source = findReferenceCounts(route) ?? {};
      const [subjectRequests, referenceRequests] = [
        getRouteCount(subject, REQUESTS_KEY, route),
        getRouteCount(source, REQUESTS_KEY, route),
      ];
      const scaledEntries = Object.entries(
        scaleRouteCounts(buildRouteLatencyProfile(source, route), subjectRequests / referenceRequests),
      );
      return [
        {
          [toCountKey(REQUESTS_KEY, route)]: subjectRequests,
          [toCountKey(REFERENCE_VARIANCE_WEIGHT_KEY, route)]: subjectRequests ** 2 / referenceRequests,
        },
        buildRouteLatencyProfile(subject, route),
        Object.fromEntries(scaledEntries.map(([key, count]) => [toReferenceVersionCountKey(key), count])),
      ];
    }),
  );
};

/**
 * Adds time-aligned counts of canary and stable to the latency profiles. `history` holds all counts of this rollout for
 * the version that serves as the reference.
 */
export const updateLatencyProfiles = (
  before: LatencyProfiles | undefined,
  pairs: readonly ReadingPair[],
  history: RouteCounts,
): LatencyProfiles =>
  pairs.reduce((profiles, { subject, reference, to, warmUpPhase }) => {
    const {
      decayedCounts,
      updatedAt,
      afterShortWarmUp,
      afterLongWarmUp,
      duringShortWarmUp = {},
      afterDoubleWarmUp = {},
      meanLatencyLogEvidence = {},
    } = profiles;
    const profile = buildPairedLatencyProfile(subject.counts, reference?.counts ?? {}, history);
    const elapsedMs = Math.max(0, to - updatedAt);
    const decayed = scaleRouteCounts(decayedCounts, 0.5 ** (elapsedMs / HALF_LIFE_MS));
    const addProfileIf = (counts: RouteCounts, ...warmths: readonly ReadingPair['warmUpPhase'][]): RouteCounts =>
      warmths.includes(warmUpPhase) ? addRouteCounts([counts, profile]) : counts;
    return {
      decayedCounts: addRouteCounts([decayed, profile]),
      updatedAt: Math.max(updatedAt, to),
      duringShortWarmUp: addProfileIf(duringShortWarmUp, 'cold'),
      afterShortWarmUp: addProfileIf(afterShortWarmUp, 'started', 'overdue', 'warm'),
      afterDoubleWarmUp: addProfileIf(afterDoubleWarmUp, 'overdue'),
      afterLongWarmUp: addProfileIf(decayWarmProfile(afterLongWarmUp, elapsedMs), 'warm'),
      meanLatencyLogEvidence: addRouteCounts([meanLatencyLogEvidence, scoreMeanLatencyByRoute(profile, history)]),
    };
  }, before ?? NO_PROFILES);

/**
 * The test of mean latency stakes this share of its score on each scrape. `tolerance` is the canary's allowed multiple
 * of stable's mean. `maxRatio` limits what one scrape with an outlier can contribute.
 */
const MEAN_TEST = { stake: 0.8, tolerance: 1.1, maxRatio: 10 } as const;
const MEAN_LOG_ODDS_KEY = 'log-odds';

/**
 * Returns each route's log evidence from one scrape that the mean latency is higher. Latency is never negative, so the
 * ratio of the observed mean to the allowed mean is an evidence score for any distribution (Markov's inequality).
 * Stable's mean is the higher of two estimates, so that a few fast requests do not set the standard.
 */
const scoreMeanLatencyByRoute = (profile: RouteCounts, history: RouteCounts): RouteCounts => {
  const logOdds: Record<string, number> = {};
  for (const route of listCountedRoutes(profile)) {
    const requests = getRouteCount(profile, REQUESTS_KEY, route);
    const referenceMean = Math.max(
      getRouteCount(profile, toReferenceVersionCountKey(LATENCY_SUM_KEY), route) / requests,
      getRouteCount(history, LATENCY_SUM_KEY, route) / Math.max(1, getRouteCount(history, REQUESTS_KEY, route)),
    );
    if (requests < 1 || !(referenceMean > 0)) continue;
    const ratio = getRouteCount(profile, LATENCY_SUM_KEY, route) / requests / (MEAN_TEST.tolerance * referenceMean);
    const factor = 1 - MEAN_TEST.stake + MEAN_TEST.stake * Math.min(MEAN_TEST.maxRatio, ratio);
    logOdds[toCountKey(MEAN_LOG_ODDS_KEY, route)] = Math.log(factor);
  }
  return logOdds;
};

/** Keeps the evidence score finite. */
const MAX_LOG_ODDS = 27;

/**
 * Returns the evidence score for a higher mean latency. All routes together and single routes each have half the
 * weight.
 */
export const computeMeanLatencyScore = ({ meanLatencyLogEvidence = {} }: LatencyProfiles): number => {
  const logs = Object.values(meanLatencyLogEvidence);
  if (logs.length === 0) return 1;
  const toScore = (log: number): number => Math.exp(Math.min(MAX_LOG_ODDS, log));
  const allRoutesScore = toScore(logs.reduce((sum, log) => sum + log, 0));
  return (allRoutesScore + logs.reduce((sum, log) => sum + toScore(log), 0) / logs.length) / 2;
};
