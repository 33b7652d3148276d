// The subject's latency beside what the reference would have taken for the same requests: the same routes, at the same time.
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
 * A profile has these by route, beside REQUESTS and SUM, and `>BOUND` of all routes together. Those of the reference are scaled
 * to the subject's requests, and named by `ofReference`.
 */
export const VARIANCE = { sum: 'middles', squares: 'squares' } as const;
/** The sum of (subject's requests)² / (reference's requests): how exact the reference's mean is. */
export const INEXACT = 'inexact';
export const ofReference = (what: string): string => `reference:${what}`;

/** After this the requests in `recent` count half. */
const HALF_LIFE_MS: Ms = 15_000;
/** With fewer in a pair, a route is compared with all that the reference has counted of it. */
const FEWEST = 5;

const NO_PROFILES: LatencyProfiles = { recent: {}, at: 0, started: {}, warm: {} };

interface Moments {
  readonly sum: number;
  readonly middles: number;
  readonly squares: number;
}

/** The buckets give the spread, with each request in the middle of its bucket. Without `_sum` they give the mean too. */
const momentsOf = (counts: Counts, route: string): Moments => {
  const bounds = boundsIn(counts).filter((bound) => keyOf(slowerThan(bound), route) in counts);
  const above = [countIn(counts, REQUESTS, route), ...bounds.map((bound) => countIn(counts, slowerThan(bound), route))];
  let [middles, squares] = [0, 0];
  for (const [index, bound] of bounds.entries()) {
    const [requests, middle] = [
      Math.max(0, (above[index] ?? 0) - (above[index + 1] ?? 0)),
      ((bounds[index - 1] ?? 0) + bound) / 2,
    ];
    [middles, squares] = [middles + requests * middle, squares + requests * middle ** 2];
  }
  const [slowest, sum] = [above.at(-1) ?? 0, counts[keyOf(SUM, route)]];
  // The last bucket has no end: its requests took what is left of the sum.
  const longest = Math.max(2 * (bounds.at(-1) ?? 0), slowest > 0 ? ((sum ?? 0) - middles) / slowest : 0);
  middles += slowest * longest;
  return { sum: sum ?? middles, middles, squares: squares + slowest * longest ** 2 };
};

const profileOfRoute = (counts: Counts, route: string): Counts => {
  const { sum, middles, squares } = momentsOf(counts, route);
  const slow = boundsIn(counts).map((bound) => [
    keyOf(slowerThan(bound), ''),
    countIn(counts, slowerThan(bound), route),
  ]);
  return {
    [keyOf(SUM, route)]: sum,
    [keyOf(VARIANCE.sum, route)]: middles,
    [keyOf(VARIANCE.squares, route)]: squares,
    ...Object.fromEntries(slow),
  };
};

const withoutRoutes = (counts: Counts): Counts =>
  addCounts(Object.entries(counts).map(([key, count]) => ({ [keyOf(partsOfKey(key)[0], '')]: count })));

/** A route that only one version has adds nothing. Where most routes were renamed, all are compared as one. */
const profileOf = (subject: Counts, reference: Counts, history: Counts): Counts => {
  const sourceOf = (route: string): Counts | undefined =>
    [reference, history].find((counts) => countIn(counts, REQUESTS, route) >= FEWEST);
  const routes = routesIn(subject).filter((route) => sourceOf(route) !== undefined);
  const known = routes.reduce((sum, route) => sum + countIn(subject, REQUESTS, route), 0);
  const areRenamed = 2 * known < totalOf(subject, REQUESTS) && totalOf(subject, REQUESTS) >= FEWEST;
  if (areRenamed && routesIn(subject).some((route) => route !== ''))
    return profileOf(withoutRoutes(subject), withoutRoutes(reference), withoutRoutes(history));
  return addCounts(
    routes.flatMap((route) => {
      const source = sourceOf(route) ?? {};
      const [mine, theirs] = [countIn(subject, REQUESTS, route), countIn(source, REQUESTS, route)];
      const scaled = Object.entries(scaleCounts(profileOfRoute(source, route), mine / theirs));
      return [
        { [keyOf(REQUESTS, route)]: mine, [keyOf(INEXACT, route)]: mine ** 2 / theirs },
        profileOfRoute(subject, route),
        Object.fromEntries(scaled.map(([key, count]) => [ofReference(key), count])),
      ];
    }),
  );
};

/** `history`: all that the reference has counted in this rollout. */
export const withProfiles = (
  before: LatencyProfiles | undefined,
  pairs: readonly Pair[],
  history: Counts,
): LatencyProfiles =>
  pairs.reduce(({ recent, at, started, warm }, { subject, reference, to, warmth }) => {
    const profile = profileOf(subject.counts, reference?.counts ?? {}, history);
    const faded = scaleCounts(recent, 0.5 ** (Math.max(0, to - at) / HALF_LIFE_MS));
    return {
      recent: addCounts([faded, profile]),
      at: Math.max(at, to),
      started: warmth === 'cold' ? started : addCounts([started, profile]),
      warm: warmth === 'warm' ? addCounts([warm, profile]) : warm,
    };
  }, before ?? NO_PROFILES);
