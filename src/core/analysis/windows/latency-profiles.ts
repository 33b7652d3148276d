// A latency profile holds the latency of the version under test, and the latency that the other version had for the
// same routes at the same time.

import {
  LATENCY_SUM_KEY,
  REQUESTS_KEY,
  toCountKey,
  toSlowCountKey,
  WARM_UP_KEY,
} from '../../../base/model/count-keys.ts';
import type { LatencyProfiles } from '../../../base/model/metric.ts';
import {
  addRouteCounts,
  getRouteCount,
  listCountedBounds,
  listCountedRoutes,
  mergeRoutes,
  type RouteCounts,
  scaleRouteCounts,
  sumOverRoutes,
} from '../../../base/model/readings.ts';
import type { PodPeriod } from '../../../base/model/warm-up.ts';
import { sumBy } from '../../../base/util/sums.ts';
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

/** The route of counts that have none, because the series lack a route label or `mergeRoutes` has removed it. */
const MERGED_ROUTE = '';

/** After this time, the requests in the `decayedCounts` latency profile have half their weight. */
const HALF_LIFE_MS: Ms = 15_000;
/**
 * The version that serves as the reference needs this many requests on a route in the compared time range. With fewer,
 * its counts for that route from the whole rollout are used instead.
 */
const MIN_ROUTE_REQUESTS = 5;

/** The `settledCounts` profile forgets slowly, so that a long healthy step cannot hide a slowdown at a later weight. */
const SETTLED_HALF_LIFE_MS: Ms = 120_000;
/** The `settledCounts` profile keeps this many requests, because rare slow requests only show in a large sample. */
const MIN_SETTLED_REQUESTS_KEPT = 2_000;

/** Scales the profile down for the elapsed time, but never below `MIN_SETTLED_REQUESTS_KEPT` requests. */
const decaySettledProfile = (settled: RouteCounts, elapsedMs: Ms): RouteCounts => {
  const minFactor = MIN_SETTLED_REQUESTS_KEPT / sumOverRoutes(settled, REQUESTS_KEY);
  return minFactor >= 1
    ? settled
    : scaleRouteCounts(settled, Math.max(minFactor, 0.5 ** (elapsedMs / SETTLED_HALF_LIFE_MS)));
};

const NO_PROFILES: LatencyProfiles = {
  decayedCounts: {},
  updatedAt: 0,
  allCounts: {},
  settledCounts: {},
  meanLatencyLogEvidence: {},
};

/**
 * Returns sums over one route's requests, in the histogram's unit. The sums of midpoints and of their squares give the
 * variance, with each request placed in the middle of its bucket. `sum` is the total latency: the histogram's `_sum`,
 * or else the sum of midpoints. A sum is 0 if the histogram lacks the series for it.
 */
const estimateLatencyMoments = (counts: RouteCounts, route: string) => {
  const reportedSum = counts[toCountKey(LATENCY_SUM_KEY, route)];
  const bounds = listCountedBounds(counts).filter((bound) => toCountKey(toSlowCountKey(bound), route) in counts);
  if (bounds.length === 0) return { sum: reportedSum ?? 0, sumOfMidpoints: 0, sumOfSquares: 0 };

  let sumOfMidpoints = 0;
  let sumOfSquares = 0;
  let lowerBound = 0;
  let slowerRequests = getRouteCount(counts, REQUESTS_KEY, route);
  for (const bound of bounds) {
    const requestsAboveBound = getRouteCount(counts, toSlowCountKey(bound), route);
    const requestsInBucket = Math.max(0, slowerRequests - requestsAboveBound);
    const midpoint = (lowerBound + bound) / 2;
    sumOfMidpoints += requestsInBucket * midpoint;
    sumOfSquares += requestsInBucket * midpoint ** 2;
    lowerBound = bound;
    slowerRequests = requestsAboveBound;
  }
  // The last bucket has no middle, so its requests share the rest of `_sum`. They are assumed to take at least twice
  // the last bound, which overstates those just above it. Without `_sum` there is no rest, and that minimum applies.
  const remainderPerRequest = slowerRequests > 0 ? ((reportedSum ?? 0) - sumOfMidpoints) / slowerRequests : 0;
  const lastBucketLatency = Math.max(2 * lowerBound, remainderPerRequest);
  sumOfMidpoints += slowerRequests * lastBucketLatency;
  sumOfSquares += slowerRequests * lastBucketLatency ** 2;
  return { sum: reportedSum ?? sumOfMidpoints, sumOfMidpoints, sumOfSquares };
};

/** Returns one version's sums for the mean and the variance of a route's latency, and its slow requests by bound. */
const buildRouteLatencyProfile = (counts: RouteCounts, route: string): RouteCounts => {
  const { sum, sumOfMidpoints, sumOfSquares } = estimateLatencyMoments(counts, route);
  const profile = {
    [toCountKey(LATENCY_SUM_KEY, route)]: sum,
    [toCountKey(VARIANCE_KEYS.sum, route)]: sumOfMidpoints,
    [toCountKey(VARIANCE_KEYS.squares, route)]: sumOfSquares,
  };
  // These keys have no route, so that adding the profiles of all routes gives one count for each bound.
  for (const bound of listCountedBounds(counts))
    profile[toCountKey(toSlowCountKey(bound), MERGED_ROUTE)] = getRouteCount(counts, toSlowCountKey(bound), route);
  return profile;
};

/** Returns the first of `sources` that has enough requests on a route to serve as the reference. */
const findCountsWithRoute = (sources: readonly RouteCounts[], route: string): RouteCounts | undefined =>
  sources.find((counts) => getRouteCount(counts, REQUESTS_KEY, route) >= MIN_ROUTE_REQUESTS);

/** Builds both versions' latency sums for one route. The reference's are scaled to the same number of requests. */
const buildPairedRouteProfile = (subject: RouteCounts, reference: RouteCounts, route: string): RouteCounts => {
  const requests = getRouteCount(subject, REQUESTS_KEY, route);
  const scale = requests / getRouteCount(reference, REQUESTS_KEY, route);
  const profile = {
    [toCountKey(REQUESTS_KEY, route)]: requests,
    [toCountKey(REFERENCE_VARIANCE_WEIGHT_KEY, route)]: requests * scale,
    ...buildRouteLatencyProfile(subject, route),
  };
  for (const [key, count] of Object.entries(buildRouteLatencyProfile(reference, route)))
    profile[toReferenceVersionCountKey(key)] = count * scale;
  return profile;
};

/**
 * Builds both versions' latency sums, route by route. The other version's come from the same time (`reference`), or
 * else from its whole `history`. A route with too few requests in both is ignored. If that affects most requests, the
 * routes are assumed to be renamed, and are merged and compared as one.
 */
const buildPairedLatencyProfile = (subject: RouteCounts, reference: RouteCounts, history: RouteCounts): RouteCounts => {
  const routes = listCountedRoutes(subject);
  const profiles: RouteCounts[] = [];
  let pairedRequests = 0;
  for (const route of routes) {
    const referenceCounts = findCountsWithRoute([reference, history], route);
    if (referenceCounts === undefined) continue;
    profiles.push(buildPairedRouteProfile(subject, referenceCounts, route));
    pairedRequests += getRouteCount(subject, REQUESTS_KEY, route);
  }
  const requests = sumOverRoutes(subject, REQUESTS_KEY);
  // A scrape with only a few requests cannot show a renaming.
  const areMostUnpaired = requests >= MIN_ROUTE_REQUESTS && pairedRequests < requests / 2;
  const hasNamedRoutes = routes.some((route) => route !== MERGED_ROUTE);
  if (areMostUnpaired && hasNamedRoutes)
    return buildPairedLatencyProfile(mergeRoutes([subject]), mergeRoutes([reference]), mergeRoutes([history]));
  return addRouteCounts(profiles);
};

/**
 * Adds time-aligned counts of canary and stable to three profiles, and to the evidence for a higher mean. The profiles
 * differ in how they forget: `decayedCounts` quickly, `settledCounts` slowly, and `allCounts` never. `history` holds
 * all counts of this rollout for the version that serves as the reference.
 */
export const updateLatencyProfiles = (
  before: LatencyProfiles | undefined,
  pairs: readonly ReadingPair[],
  history: RouteCounts,
): LatencyProfiles => {
  let { decayedCounts, updatedAt, allCounts, settledCounts, meanLatencyLogEvidence } = before ?? NO_PROFILES;
  for (const { subject, reference, to } of pairs) {
    const profile = {
      ...buildPairedLatencyProfile(subject.counts, reference?.counts ?? {}, history),
      // The latency that is excused as warm-up is kept in the profile, so that it decays with the requests it excuses.
      [toCountKey(WARM_UP_KEY, MERGED_ROUTE)]: getRouteCount(subject.counts, WARM_UP_KEY, MERGED_ROUTE),
    };
    // Pods are scraped at different times, so a pair can end before the last one did.
    const elapsedMs = Math.max(0, to - updatedAt);
    decayedCounts = addRouteCounts([scaleRouteCounts(decayedCounts, 0.5 ** (elapsedMs / HALF_LIFE_MS)), profile]);
    settledCounts = addRouteCounts([decaySettledProfile(settledCounts, elapsedMs), profile]);
    allCounts = addRouteCounts([allCounts, profile]);
    meanLatencyLogEvidence = addRouteCounts([meanLatencyLogEvidence, scoreMeanLatencyByRoute(profile, history)]);
    updatedAt = Math.max(updatedAt, to);
  }
  return { decayedCounts, updatedAt, allCounts, settledCounts, meanLatencyLogEvidence };
};

/** Returns the total latency of a route's requests. Without `_sum`, it is estimated from the buckets. */
const sumLatency = (counts: RouteCounts, route: string): number =>
  counts[toCountKey(LATENCY_SUM_KEY, route)] ?? estimateLatencyMoments(counts, route).sum;

/** Returns a route's mean in the first of `sources` with enough requests, or null if there is none or it is 0. */
const findMeanLatency = (sources: readonly RouteCounts[], route: string): number | null => {
  const counts = findCountsWithRoute(sources, route);
  if (counts === undefined) return null;
  const mean = sumLatency(counts, route) / getRouteCount(counts, REQUESTS_KEY, route);
  return mean > 0 ? mean : null;
};

/**
 * Returns a function that measures a scrape's latency against the other version's means, or null if that version has
 * had too few requests. A route's mean comes from `recent`, else from `history`, and else is the overall mean.
 *
 * Both results are sums over the scrape's requests, and not means:
 * - `extraLatency` sums (latency - route's mean) / overall mean. It measures the time that was added.
 * - `relativeLatency` sums latency / route's mean. It weighs fast and slow routes alike.
 *
 * With an overall mean of 100 ms, 10 requests of 150 ms on a route whose mean is 50 ms give 10 and 30.
 */
export const createLatencyRater = (recent: RouteCounts, history: RouteCounts) => {
  const overallMean = findMeanLatency([mergeRoutes([recent]), mergeRoutes([history])], MERGED_ROUTE);
  if (overallMean === null) return null;
  const getUsualMean = (route: string): number => findMeanLatency([recent, history], route) ?? overallMean;
  return (counts: RouteCounts): Pick<PodPeriod, 'extraLatency' | 'relativeLatency'> => {
    const routes = listCountedRoutes(counts);
    const latency = sumBy(routes, (route) => sumLatency(counts, route));
    const usualLatency = sumBy(routes, (route) => getUsualMean(route) * getRouteCount(counts, REQUESTS_KEY, route));
    const relativeLatency = sumBy(routes, (route) => sumLatency(counts, route) / getUsualMean(route));
    return { extraLatency: (latency - usualLatency) / overallMean, relativeLatency };
  };
};

/**
 * The test of mean latency stakes this share of its score on each scrape. `tolerance` is the canary's allowed multiple
 * of stable's mean. `maxRatio` limits what one scrape with an outlier can contribute.
 */
const MEAN_TEST = { stake: 0.8, tolerance: 1.1, maxRatio: 10 } as const;
const MEAN_LOG_ODDS_KEY = 'log-odds';

/**
 * Returns each route's log evidence from one scrape that the mean latency is higher: log(1 - stake + stake × ratio),
 * where the ratio is the observed mean over the allowed one. Twice the allowed mean gives log(1.8).
 *
 * This is a betting e-value. For a good version the ratio's expectation is at most 1, whatever the distribution, and so
 * is the factor's. Each scrape has new requests, so that holds whatever earlier scrapes showed, and the factors can be
 * multiplied (Ville's inequality). The part that is not staked keeps one fast scrape from erasing the score. Stable's
 * estimated mean is taken as known, so the guarantee is approximate.
 */
const scoreMeanLatencyByRoute = (profile: RouteCounts, history: RouteCounts): RouteCounts => {
  const logOdds: Record<string, number> = {};
  for (const route of listCountedRoutes(profile)) {
    const requests = getRouteCount(profile, REQUESTS_KEY, route);
    // Counts can be fractional. Every scrape gets the same stake, so one with less than a request is skipped.
    if (requests < 1) continue;
    const allowedMean = MEAN_TEST.tolerance * estimateReferenceMean(profile, history, route);
    const isReferenceLatencyKnown = allowedMean > 0;
    if (!isReferenceLatencyKnown) continue;
    const ratio = getRouteCount(profile, LATENCY_SUM_KEY, route) / requests / allowedMean;
    const factor = 1 - MEAN_TEST.stake + MEAN_TEST.stake * Math.min(MEAN_TEST.maxRatio, ratio);
    logOdds[toCountKey(MEAN_LOG_ODDS_KEY, route)] = Math.log(factor);
  }
  return logOdds;
};

/**
 * Returns the other version's mean latency on a route, or 0 if it is unknown. It is the higher of the concurrent mean
 * and that of its `history`, so that a few fast requests do not set the standard.
 */
const estimateReferenceMean = (profile: RouteCounts, history: RouteCounts, route: string): number => {
  const concurrentSum = getRouteCount(profile, toReferenceVersionCountKey(LATENCY_SUM_KEY), route);
  // If the release renamed its routes, the profile has merged them into the one without a name.
  const earlier = route === MERGED_ROUTE ? mergeRoutes([history]) : history;
  const historyMean = sumLatency(earlier, route) / Math.max(1, getRouteCount(earlier, REQUESTS_KEY, route));
  return Math.max(concurrentSum / getRouteCount(profile, REQUESTS_KEY, route), historyMean);
};

/** Keeps the evidence score finite. */
const MAX_LOG_ODDS = 27;

/**
 * Returns the evidence score for a higher mean latency, where 1 is neutral. Half of it is the product of the routes'
 * scores, which may be multiplied because they count different requests. It detects a slowdown of all routes. The other
 * half is their mean, which detects one slow route among healthy ones.
 */
export const computeMeanLatencyScore = ({ meanLatencyLogEvidence }: LatencyProfiles): number => {
  const logs = Object.values(meanLatencyLogEvidence);
  if (logs.length === 0) return 1;
  const toScore = (log: number): number => Math.exp(Math.min(MAX_LOG_ODDS, log));
  const allRoutesScore = toScore(sumBy(logs, (log) => log));
  const singleRoutesScore = sumBy(logs, toScore) / logs.length;
  return (allRoutesScore + singleRoutesScore) / 2;
};
