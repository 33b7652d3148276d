// Decides whether a slowdown is large enough to matter, and whether it lasts. The evidence score alone cannot, because
// a change from 21 ms to 24 ms can move every request across a bucket boundary.
//
// A profile holds the subject's requests, latency sums and slow requests, and the reference's figures scaled to as many
// requests. Latencies are in the histogram's unit. A repaired request is one that only stable fails.

import { REQUESTS_KEY, toSlowCountKey } from '../../../../base/model/count-keys.ts';
import type { LatencyProfiles } from '../../../../base/model/metric.ts';
import type { PlannedLatency } from '../../../../base/model/planned-metric.ts';
import { getRouteCount, listCountedBounds, type RouteCounts, sumOverRoutes } from '../../../../base/model/readings.ts';
import type { WarmUp } from '../../../../base/model/warm-up.ts';
import { getMsPerHistogramUnit } from '../../counting/histograms.ts';
import { computeKlDivergence } from '../../statistics/evidence.ts';
import { scorePoissonExcess } from '../../statistics/poisson.ts';
import { MIN_SHARE_OF_BROKEN_ROUTE, RELEVANT_SLOWDOWN } from '../../statistics/tolerances.ts';
import { toReferenceVersionCountKey } from '../../windows/latency-profiles.ts';
import { assumeRouteFactor } from '../../windows/warm-up.ts';
import {
  combineRouteLatencies,
  computeLowerConfidenceBound,
  computeMinIncrease,
  computeWarmUpAllowance,
  isIncreaseConfirmed,
  listRouteMeanLatencies,
  type MeanLatencyComparison,
} from './mean-latency.ts';

/** A slow latency tail only counts as a slowdown if it contains at least this share of the requests. */
const MIN_TAIL_SHARE = 0.005;
export const MIN_SLOWDOWN_REQUESTS = 5;
/** The log-likelihood ratios at which too many requests are significant, in the tail and above the user's `bound`. */
const MIN_LOG_ODDS = { tail: Math.log(1000), bound: Math.log(5) } as const;
/** A repaired request may take a second on the canary, or this multiple of stable's mean if that is longer. */
const MAX_REPAIRED_LATENCY = { ms: 1_000, factor: 10 } as const;
/** Beside a repair and at the user's `bound`, slow requests may number `factor` times the expected ones + `plus`. */
const REPAIR_MARGIN = { factor: 1.2, plus: 1 } as const;
const BOUND_MARGIN = { factor: 1.1, plus: 0.5 } as const;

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

/** Returns the slowdown if it was found in the mean latency, or null if there is none or it is in the tail. */
export const getMeanSlowdown = (state: SlowdownState | null): Extract<Slowdown, { kind: 'mean' }> | null => {
  if (state === null || state.kind === 'none') return null;
  return state.slowdown.kind === 'mean' ? state.slowdown : null;
};

/** Returns the route if the slowdown is in the mean latency of one route, or null. */
export const getSlowedRoute = (state: SlowdownState | null): string | null => getMeanSlowdown(state)?.route || null;

/** For each route that the canary repairs, the share of its requests that only stable fails. */
type RepairedShares = ReadonlyMap<string, number>;
const NO_REPAIRS: RepairedShares = new Map();

interface SlowdownThreshold {
  /**
   * How sure a slowdown must be. `estimated` takes the figures as they are. `suspected` must differ significantly from
   * no slowdown, and `confirmed` also from one that is too small to matter.
   */
  readonly certainty: 'estimated' | 'suspected' | 'confirmed';
  /** The minimum latency increase, in the histogram's unit. */
  readonly minIncrease: number;
  readonly repairedShares: RepairedShares;
  readonly routeFactors: WarmUp['routeFactors'];
  /** The time that any repaired request may take, in the histogram's unit. */
  readonly maxRepairedLatency: number;
  /** The log-likelihood ratio above which repairs no longer explain the slow requests. */
  readonly minUnrepairedScore: number;
}

/** Returns the threshold of a `confirmed` slowdown. If the histogram's unit is unknown, only relative limits apply. */
const buildSlowdownThreshold = (
  spec: PlannedLatency,
  repairedShares: RepairedShares,
  routeFactors?: WarmUp['routeFactors'],
): SlowdownThreshold => {
  const msPerUnit = getMsPerHistogramUnit(spec);
  return {
    certainty: 'confirmed',
    minIncrease: msPerUnit === null ? 0 : RELEVANT_SLOWDOWN.ms / msPerUnit,
    repairedShares,
    routeFactors,
    maxRepairedLatency: msPerUnit === null ? 0 : MAX_REPAIRED_LATENCY.ms / msPerUnit,
    minUnrepairedScore: MIN_LOG_ODDS.tail,
  };
};

/** Lists the bucket bounds of the reference. A key such as `reference:>0.25` gives 0.25. */
const listReferenceLatencyBounds = (profile: RouteCounts): readonly number[] => {
  const prefix = toReferenceVersionCountKey('>');
  return Object.keys(profile)
    .filter((key) => key.startsWith(prefix))
    .map((key) => Number.parseFloat(key.slice(prefix.length)));
};

const countSlowRequests = (profile: RouteCounts, bound: number): number =>
  getRouteCount(profile, toSlowCountKey(bound), '');

/**
 * Counts the requests that the other version did not serve successfully within a bound. Besides its slow requests,
 * these are the ones that it fails and the version under test does not.
 */
const countReferenceMisses = (profile: RouteCounts, bound: number, repairedShares: RepairedShares): number => {
  let misses = getRouteCount(profile, toReferenceVersionCountKey(toSlowCountKey(bound)), '');
  for (const [route, share] of repairedShares) misses += share * getRouteCount(profile, REQUESTS_KEY, route);
  return misses;
};

/** True if, by a Poisson test, more requests exceed some bound than stable's slow and the repaired ones explain. */
const hasSlowedUnrepairedRequests = (
  profile: RouteCounts,
  { repairedShares, minUnrepairedScore }: SlowdownThreshold,
): boolean =>
  listReferenceLatencyBounds(profile).some((bound) => {
    const allowed = REPAIR_MARGIN.factor * countReferenceMisses(profile, bound, repairedShares) + REPAIR_MARGIN.plus;
    return scorePoissonExcess(countSlowRequests(profile, bound), allowed) > minUnrepairedScore;
  });

/**
 * Lists each route's means, except where stable fails so often that its mean says nothing. A mean may rise because the
 * canary does the work for repaired requests, unless others have slowed down too. If 2% are repaired and each may take
 * a second, the `explainedIncrease` is 20 ms.
 */
const listComparableRoutes = (profile: RouteCounts, threshold: SlowdownThreshold): readonly MeanLatencyComparison[] => {
  const { repairedShares, maxRepairedLatency } = threshold;
  const canRepairsExplain = repairedShares.size > 0 && !hasSlowedUnrepairedRequests(profile, threshold);
  const routes: MeanLatencyComparison[] = [];
  for (const comparison of listRouteMeanLatencies(profile)) {
    const repairedShare = repairedShares.get(comparison.route) ?? 0;
    if (repairedShare >= MIN_SHARE_OF_BROKEN_ROUTE) continue;
    const repairedLatency = Math.max(maxRepairedLatency, MAX_REPAIRED_LATENCY.factor * comparison.referenceMean);
    routes.push({ ...comparison, explainedIncrease: canRepairsExplain ? repairedShare * repairedLatency : 0 });
  }
  return routes;
};

/**
 * True if the subject's mean exceeds the reference's by more than the tolerances, with the threshold's certainty.
 * Repairs are allowed for, and so is `warmUpLatency`, the extra latency per request that a warm-up may explain.
 */
const isMeanSlower = (
  { requests, testedMean, referenceMean, variance, explainedIncrease = 0 }: MeanLatencyComparison,
  warmUpLatency: number,
  threshold: SlowdownThreshold,
): boolean => {
  const allowedMean = referenceMean + warmUpLatency;
  const minIncrease = computeMinIncrease(allowedMean, threshold.minIncrease);
  const increase = testedMean - allowedMean - explainedIncrease;
  const isRelevant = increase >= minIncrease;
  if (threshold.certainty === 'estimated') return isRelevant;
  if (!isRelevant || requests < MIN_SLOWDOWN_REQUESTS) return false;
  if (threshold.certainty === 'suspected') return computeLowerConfidenceBound(increase, variance) >= 0;
  return isIncreaseConfirmed(increase, variance, minIncrease);
};

const toMeanSlowdown = ({ route, testedMean, referenceMean }: MeanLatencyComparison): Slowdown => ({
  kind: 'mean',
  route,
  testedMean,
  referenceMean,
});

/** Returns a slowdown of the mean over all routes or, with `byRoute`, of the first slow route. Otherwise null. */
const findMeanLatencySlowdown = (
  profile: RouteCounts,
  threshold: SlowdownThreshold,
  byRoute: boolean,
): Slowdown | null => {
  const routes = listComparableRoutes(profile, threshold);
  if (routes.length === 0) return null;
  const allRoutes = combineRouteLatencies(routes);
  const warmUpLatency = computeWarmUpAllowance(profile) / allRoutes.requests;
  // A route gets its own multiple of the warm-up. The empty route stands for all requests, so its multiple is 1.
  const routeFactors = new Map([...Object.entries(threshold.routeFactors ?? {}), ['', 1]]);
  const isRouteSlower = (comparison: MeanLatencyComparison): boolean => {
    const assumedFactor = assumeRouteFactor(comparison.referenceMean, allRoutes.referenceMean);
    return isMeanSlower(comparison, warmUpLatency * (routeFactors.get(comparison.route) ?? assumedFactor), threshold);
  };

  const [slowRoute, ...otherSlowRoutes] = byRoute ? routes.filter(isRouteSlower) : [];
  // If a single minor route is slow, that route is reported, even though it also raises the overall mean.
  const isOneMinorRoute =
    slowRoute !== undefined && otherSlowRoutes.length === 0 && slowRoute.requests < allRoutes.requests / 2;
  if (!isOneMinorRoute && isMeanSlower(allRoutes, warmUpLatency, threshold)) return toMeanSlowdown(allRoutes);
  return slowRoute === undefined ? null : toMeanSlowdown(slowRoute);
};

/**
 * True if the version under test has more requests above `bound` than the other version has above `lowerBound`. A small
 * shift across one bucket boundary cannot cause that. The excess is tested by a binomial log-likelihood ratio.
 */
const isTailSlower = (
  profile: RouteCounts,
  bound: number,
  lowerBound: number,
  { certainty, repairedShares }: SlowdownThreshold,
): boolean => {
  const requests = sumOverRoutes(profile, REQUESTS_KEY);
  const slowRequests = countSlowRequests(profile, bound);
  if (slowRequests < Math.max(MIN_SLOWDOWN_REQUESTS, MIN_TAIL_SHARE * requests)) return false;

  const expected = countReferenceMisses(profile, lowerBound, repairedShares);
  // The margin is 50% of `expected`, but at most 2% of all requests, because long polls can make `expected` very large.
  const margin = Math.min(expected / 2, requests / 50) + 1;
  // A warm-up must add at least the gap between the bounds to each request that it moves across both.
  const slowedByWarmUp = computeWarmUpAllowance(profile) / (bound - lowerBound);
  const allowed = expected + margin + slowedByWarmUp;
  if (slowRequests <= allowed) return false;
  const logOdds = requests * computeKlDivergence(Math.min(1, slowRequests / requests), allowed / requests);
  return certainty === 'estimated' || logOdds >= MIN_LOG_ODDS.tail;
};

/** Returns a slowdown if the tail is slower for any two bucket bounds that are further apart than the tolerances. */
const findTailLatencySlowdown = (profile: RouteCounts, threshold: SlowdownThreshold): Slowdown | null => {
  const referenceBounds = listReferenceLatencyBounds(profile);
  for (const bound of listCountedBounds(profile))
    for (const lowerBound of referenceBounds) {
      const areFarApart = bound >= RELEVANT_SLOWDOWN.factor * lowerBound && bound - lowerBound >= threshold.minIncrease;
      if (areFarApart && isTailSlower(profile, bound, lowerBound, threshold)) return { kind: 'tail' };
    }
  return null;
};

/** Returns a slowdown if, by a Poisson test, more requests exceed the user's `bound` than are allowed, or null. */
const findSlowdownAboveBound = (
  profile: RouteCounts,
  bound: number,
  { certainty, repairedShares }: SlowdownThreshold,
): Slowdown | null => {
  // A warm-up is assumed to add at least a quarter of the bound to each request that it makes slow.
  const slowedByWarmUp = computeWarmUpAllowance(profile) / (bound / 4);
  const expected = countReferenceMisses(profile, bound, repairedShares) + slowedByWarmUp;
  const allowed = BOUND_MARGIN.factor * expected + BOUND_MARGIN.plus;
  const minLogOdds = certainty === 'estimated' ? 0 : MIN_LOG_ODDS.bound;
  return scorePoissonExcess(countSlowRequests(profile, bound), allowed) > minLogOdds ? { kind: 'tail' } : null;
};

/**
 * Returns the first slowdown in a profile: above the user's `bound`, in the mean, or in the tail. Returns null if there
 * is none. If `bound` is the only one of the analysed `latencyBounds`, it alone decides.
 */
const findRelevantSlowdown = (
  { bound, signals }: PlannedLatency,
  latencyBounds: readonly (number | null)[],
  profile: RouteCounts,
  threshold: SlowdownThreshold,
): Slowdown | null => {
  if (bound !== null) {
    const slowdown = findSlowdownAboveBound(profile, bound, threshold);
    const isOnlyBound = latencyBounds.every((analysedBound) => analysedBound === bound);
    if (slowdown !== null || isOnlyBound) return slowdown;
  }
  const byRoute = signals !== undefined && !signals.disabledChecks.includes('per-route');
  return findMeanLatencySlowdown(profile, threshold, byRoute) ?? findTailLatencySlowdown(profile, threshold);
};

/** Returns a confirmed increase of the mean over all routes, whatever the evidence score and the age of the pods. */
export const findOverallSlowdown = (
  spec: PlannedLatency,
  profile: RouteCounts,
  repairedShares: RepairedShares,
): Slowdown | null => findMeanLatencySlowdown(profile, buildSlowdownThreshold(spec, repairedShares), false);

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

/**
 * Returns whether the subject has a slowdown that matters, and whether it lasts. It lasts if the requests since the
 * pods last got faster (`settledCounts`) confirm it, or if the recent ones (`decayedCounts`) still show it after the
 * maximum hold time. While a warm-up may explain it, it is only `warming`.
 */
export const classifySlowdown = (
  spec: PlannedLatency,
  { decayedCounts, allCounts, settledCounts }: LatencyProfiles,
  context: SlowdownContext,
): SlowdownState => {
  const { latencyBounds, mayStillWarmUp, hasPodWarmedUp, hasReachedMaxHold } = context;
  const find = (profile: RouteCounts, threshold: SlowdownThreshold): Slowdown | null =>
    findRelevantSlowdown(spec, latencyBounds, profile, threshold);
  const confirmed = buildSlowdownThreshold(spec, context.repairedShares ?? NO_REPAIRS, context.routeFactors);
  const settledSlowdown = find(settledCounts, confirmed);
  if (settledSlowdown !== null && !mayStillWarmUp) return { kind: 'lasting', slowdown: settledSlowdown };

  // The weight is also held while it is unclear how large a slowdown is, or whether repaired requests explain it.
  const suspected: SlowdownThreshold = { ...confirmed, certainty: 'suspected', minUnrepairedScore: 0 };
  const threshold = hasReachedMaxHold ? confirmed : suspected;
  const recentSlowdown = find(decayedCounts, threshold);
  // The recent requests may be too few to be significant. If they look slow, all requests may confirm that.
  const looksSlow = find(decayedCounts, { ...threshold, certainty: 'estimated' }) !== null;
  const slowdown = recentSlowdown ?? (looksSlow ? find(allCounts, threshold) : null);
  if (slowdown === null) return { kind: 'none' };

  // The requests from a finished warm-up cannot show that a slowdown lasts.
  const restsOnOldRequests = recentSlowdown === null;
  const mayBeWarmUp = mayStillWarmUp || (restsOnOldRequests && hasPodWarmedUp);
  return { kind: hasReachedMaxHold && !mayBeWarmUp ? 'lasting' : 'warming', slowdown };
};
