// A latency profile compares the version under test with the latency that the reference version would have had for the
// same routes at the same time.
import type { LatencyProfiles } from '../rollout/model/metric.ts';
import {
  addCounts,
  boundsIn,
  type Counts,
  countIn,
  keyOf,
  partsOfKey,
  REQUESTS,
  routesIn,
  SUM,
  scaleCounts,
  slowerThan,
  totalOf,
} from '../rollout/model/readings.ts';
import type { Ms } from '../util/units.ts';
import type { Pair } from './alignment.ts';

/**
 * The keys of a latency profile from which each route's variance is computed. A profile also has each route's request
 * count and latency sum, and `>BOUND` counts over all routes. The reference version's values are scaled to the same
 * request count, and their keys come from `toReferenceKey`.
 */
export const VARIANCE = { sum: 'middles', squares: 'squares' } as const;
/**
 * The key for the sum of (subject's requests)² / (reference's requests), which measures the uncertainty of the
 * reference version's mean latency.
 */
export const INEXACT = 'inexact';
export const ofReference = (countName: string): string => `reference:${countName}`;

/** After this time, the requests in the `recent` latency profile have half their weight. */
const HALF_LIFE_MS: Ms = 15_000;
/**
 * If the reference version has fewer requests on a route in the same time range, its counts from the whole rollout are
 * used instead.
 */
const MIN_ROUTE_REQUESTS = 5;

const NO_PROFILES: LatencyProfiles = { recent: {}, at: 0, started: {}, warm: {} };

interface LatencyMoments {
  readonly sum: number;
  readonly middles: number;
  readonly squares: number;
}

/**
 * Estimates the latency spread by placing each request in the middle of its histogram bucket. Without `_sum`, the mean
 * is estimated in the same way.
 */
const estimateLatencyMoments = (counts: Counts, route: string): LatencyMoments => {
  const bounds = boundsIn(counts).filter((bound) => keyOf(slowerThan(bound), route) in counts);
  const requestsAbove = [
    countIn(counts, REQUESTS, route),
    ...bounds.map((bound) => countIn(counts, slowerThan(bound), route)),
  ];
  let [middles, squares] = [0, 0];
  for (const [index, bound] of bounds.entries()) {
    const [requests, middle] = [
      Math.max(0, (requestsAbove[index] ?? 0) - (requestsAbove[index + 1] ?? 0)),
      ((bounds[index - 1] ?? 0) + bound) / 2,
    ];
    [middles, squares] = [middles + requests * middle, squares + requests * middle ** 2];
  }
  const [overflowRequests, sum] = [requestsAbove.at(-1) ?? 0, counts[keyOf(SUM, route)]];
  // The last bucket has no upper bound, so its requests are assigned the remainder of the latency sum.
  const overflowLatency = Math.max(
    2 * (bounds.at(-1) ?? 0),
    overflowRequests > 0 ? ((sum ?? 0) - middles) / overflowRequests : 0,
  );
  middles += overflowRequests * overflowLatency;
  return { sum: sum ?? middles, middles, squares: squares + overflowRequests * overflowLatency ** 2 };
};

const buildRouteLatencyProfile = (counts: Counts, route: string): Counts => {
  const { sum, middles, squares } = estimateLatencyMoments(counts, route);
  const slowCounts = boundsIn(counts).map((bound) => [
    keyOf(slowerThan(bound), ''),
    countIn(counts, slowerThan(bound), route),
  ]);
  return {
    [keyOf(SUM, route)]: sum,
    [keyOf(VARIANCE.sum, route)]: middles,
    [keyOf(VARIANCE.squares, route)]: squares,
    ...Object.fromEntries(slowCounts),
  };
};

const mergeAllRoutes = (counts: Counts): Counts =>
  addCounts(Object.entries(counts).map(([key, count]) => ({ [keyOf(partsOfKey(key)[0], '')]: count })));

/**
 * A route that only one version has is ignored. If most routes were renamed, all routes are merged and compared as one.
 */
const buildPairedLatencyProfile = (subject: Counts, reference: Counts, history: Counts): Counts => {
  const findReferenceCounts = (route: string): Counts | undefined =>
    [reference, history].find((counts) => countIn(counts, REQUESTS, route) >= MIN_ROUTE_REQUESTS);
  const routes = routesIn(subject).filter((route) => findReferenceCounts(route) !== undefined);
  const comparableRequests = routes.reduce((sum, route) => sum + countIn(subject, REQUESTS, route), 0);
  const areRenamed =
    2 * comparableRequests < totalOf(subject, REQUESTS) && totalOf(subject, REQUESTS) >= MIN_ROUTE_REQUESTS;
  if (areRenamed && routesIn(subject).some((route) => route !== ''))
    return buildPairedLatencyProfile(mergeAllRoutes(subject), mergeAllRoutes(reference), mergeAllRoutes(history));
  return addCounts(
    routes.flatMap((route) => {
      const source = findReferenceCounts(route) ?? {};
      const [subjectRequests, referenceRequests] = [
        countIn(subject, REQUESTS, route),
        countIn(source, REQUESTS, route),
      ];
      const scaledEntries = Object.entries(
        scaleCounts(buildRouteLatencyProfile(source, route), subjectRequests / referenceRequests),
      );
      return [
        {
          [keyOf(REQUESTS, route)]: subjectRequests,
          [keyOf(INEXACT, route)]: subjectRequests ** 2 / referenceRequests,
        },
        buildRouteLatencyProfile(subject, route),
        Object.fromEntries(scaledEntries.map(([key, count]) => [ofReference(key), count])),
      ];
    }),
  );
};

/**
 * Adds reading pairs to the latency profiles. `history` holds all of the reference version's counts in this rollout.
 */
export const withProfiles = (
  before: LatencyProfiles | undefined,
  pairs: readonly Pair[],
  history: Counts,
): LatencyProfiles =>
  pairs.reduce(({ recent, at, started, warm }, { subject, reference, to, warmth }) => {
    const profile = buildPairedLatencyProfile(subject.counts, reference?.counts ?? {}, history);
    const decayed = scaleCounts(recent, 0.5 ** (Math.max(0, to - at) / HALF_LIFE_MS));
    return {
      recent: addCounts([decayed, profile]),
      at: Math.max(at, to),
      started: warmth === 'cold' ? started : addCounts([started, profile]),
      warm: warmth === 'warm' ? addCounts([warm, profile]) : warm,
    };
  }, before ?? NO_PROFILES);
