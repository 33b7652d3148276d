// Decides whether a slowdown is large enough to matter, and whether it lasts. The evidence score alone cannot, because
// a change from 21 ms to 24 ms can move every request across a bucket boundary.
//
// A profile holds the subject's requests, latency sums and slow requests, and the reference's figures scaled to as many
// requests. Latencies are in the histogram's unit. A repaired request is one that only stable fails.

import { REQUESTS_KEY, toSlowCountKey } from '../../../../base/model/count-keys.ts';
import type { LatencyProfiles } from '../../../../base/model/metric.ts';
import type { PlannedLatency } from '../../../../base/model/planned-metric.ts';
import { getRouteCount, listCountedBounds, type RouteCounts, sumOverRoutes } from '../../../../base/model/readings.ts';
import { isPresetCheckEnabled } from '../../../../base/model/signals.ts';
import type { WarmUp } from '../../../../base/model/warm-up.ts';
import { getMsPerHistogramUnit } from '../../counting/histograms.ts';
import { computeKlDivergence } from '../../statistics/evidence.ts';
import { scorePoissonExcess } from '../../statistics/poisson.ts';
import { MIN_SHARE_OF_BROKEN_ROUTE, RELEVANT_SLOWDOWN } from '../../statistics/tolerances.ts';
import { toReferenceVersionCountKey } from '../../windows/latency-profiles.ts';
import { assumeRouteFactor } from '../../windows/warm-up.ts';
import {
  ALL_ROUTES,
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
/** The log-likelihood ratios at which slow requests are too many: in the tail, beside repairs, and above `bound`. */
const MIN_LOG_ODDS = { tail: Math.log(1000), unrepaired: Math.log(1000), bound: Math.log(5) } as const;
/** A repaired request may take a second on the canary, or this multiple of stable's mean if that is longer. */
const MAX_REPAIRED_LATENCY = { ms: 1_000, factor: 10 } as const;
/** Beside a repair and at the user's `bound`, slow requests may number `factor` times the expected ones + `plus`. */
const REPAIR_MARGIN = { factor: 1.2, plus: 1 } as const;
const BOUND_MARGIN = { factor: 1.1, plus: 0.5 } as const;

export type Slowdown =
  /** The mean latency of both versions, in the histogram's unit. The `route` can be `ALL_ROUTES`. */
  | { readonly kind: 'mean'; readonly route: string; readonly testedMean: number; readonly referenceMean: number }
  /** Too many requests exceed the user's `bound`, or a bucket bound that the other version's requests stay below. */
  | { readonly kind: 'tail' };

/** A `warming` slowdown may come from cold pods, so it only delays the next step. A `lasting` one can roll back. */
export type SlowdownState =
  { readonly kind: 'none' } | { readonly kind: 'warming' | 'lasting'; readonly slowdown: Slowdown };

/** Returns the slowdown if it was found in the mean latency, or null if there is none or it is in the tail. */
export const getMeanSlowdown = (state: SlowdownState | null): Extract<Slowdown, { kind: 'mean' }> | null => {
  if (state === null || state.kind === 'none') return null;
  return state.slowdown.kind === 'mean' ? state.slowdown : null;
};

/** Returns the route if the slowdown is in the mean latency of one route, or null. */
export const getSlowedRoute = (state: SlowdownState | null): string | null => {
  const slowdown = getMeanSlowdown(state);
  return slowdown === null || slowdown.route === ALL_ROUTES ? null : slowdown.route;
};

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
    minUnrepairedScore: MIN_LOG_ODDS.unrepaired,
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
  getRouteCount(profile, toSlowCountKey(bound), ALL_ROUTES);

/**
 * Counts the requests that the other version did not serve successfully within a bound. Besides its slow requests,
 * these are the ones that it fails and the version under test does not.
 */
const countReferenceMisses = (profile: RouteCounts, bound: number, repairedShares: RepairedShares): number => {
  let misses = getRouteCount(profile, toReferenceVersionCountKey(toSlowCountKey(bound)), ALL_ROUTES);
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

interface ProfileMeans {
  readonly routes: readonly MeanLatencyComparison[];
  readonly overall: MeanLatencyComparison;
  /** The extra latency per request that a warm-up may explain, as a mean over all routes. */
  readonly warmUpLatency: number;
}

/** Returns both versions' means on each comparable route and over all of them, or null without such a route. */
const compareMeans = (profile: RouteCounts, threshold: SlowdownThreshold): ProfileMeans | null => {
  const routes = listComparableRoutes(profile, threshold);
  if (routes.length === 0) return null;
  const overall = combineRouteLatencies(routes);
  return { routes, overall, warmUpLatency: computeWarmUpAllowance(profile) / overall.requests };
};

/** Returns a route's multiple of the overall warm-up. Unless it was measured, a route with twice the mean gets 2. */
const getWarmUpFactor = (
  { route, referenceMean }: MeanLatencyComparison,
  overall: MeanLatencyComparison,
  { routeFactors = {} }: SlowdownThreshold,
): number => {
  if (route === ALL_ROUTES) return 1;
  const measuredFactor = Object.hasOwn(routeFactors, route) ? routeFactors[route] : undefined;
  return measuredFactor ?? assumeRouteFactor(referenceMean, overall.referenceMean);
};

const findSlowdownOfAllRoutes = ({ overall, warmUpLatency }: ProfileMeans, threshold: SlowdownThreshold) =>
  isMeanSlower(overall, warmUpLatency, threshold) ? toMeanSlowdown(overall) : null;

/**
 * Returns the slowdown of the overall mean, or else of the first slow route, or null. If just one route is slow and has
 * under half of the requests, it comes first, because it says more than the overall mean that it raises.
 */
const findSlowdownOfAnyRoute = (means: ProfileMeans, threshold: SlowdownThreshold): Slowdown | null => {
  const { routes, overall, warmUpLatency } = means;
  const overallSlowdown = findSlowdownOfAllRoutes(means, threshold);
  const [slowRoute, ...otherSlowRoutes] = routes.filter((route) =>
    isMeanSlower(route, warmUpLatency * getWarmUpFactor(route, overall, threshold), threshold),
  );
  if (slowRoute === undefined) return overallSlowdown;
  const isOneMinorRoute = otherSlowRoutes.length === 0 && slowRoute.requests < overall.requests / 2;
  return isOneMinorRoute || overallSlowdown === null ? toMeanSlowdown(slowRoute) : overallSlowdown;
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
  // The margin is one request plus 50% of `expected`. That part is at most 2% of all requests, because long polls can
  // make `expected` very large. Of 1,000 requests, 20 expected ones allow 31, and 200 allow 221.
  const margin = Math.min(expected / 2, requests / 50) + 1;
  // A warm-up must add at least the gap between the bounds to each request that it moves across both.
  const slowedByWarmUp = computeWarmUpAllowance(profile) / (bound - lowerBound);
  const allowed = expected + margin + slowedByWarmUp;
  if (slowRequests <= allowed) return false;
  const slowShare = Math.min(1, slowRequests / requests);
  const logOdds = requests * computeKlDivergence(slowShare, allowed / requests);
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
  // A warm-up is assumed to add at least a quarter of the bound to each request that it makes slow. With a bound of
  // 200 ms, an allowance of one second thus excuses 20 requests. A smaller part would excuse more.
  const slowedByWarmUp = computeWarmUpAllowance(profile) / (bound / 4);
  const expected = countReferenceMisses(profile, bound, repairedShares) + slowedByWarmUp;
  const allowed = BOUND_MARGIN.factor * expected + BOUND_MARGIN.plus;
  // The score is above 0 for any excess, which is enough for an estimate.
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
  const checksEachRoute = isPresetCheckEnabled(signals, 'per-route');
  const findMeanSlowdown = checksEachRoute ? findSlowdownOfAnyRoute : findSlowdownOfAllRoutes;
  const means = compareMeans(profile, threshold);
  const meanSlowdown = means === null ? null : findMeanSlowdown(means, threshold);
  return meanSlowdown ?? findTailLatencySlowdown(profile, threshold);
};

/** Returns a confirmed increase of the mean over all routes, whatever the evidence score and the age of the pods. */
export const findOverallSlowdown = (
  spec: PlannedLatency,
  profile: RouteCounts,
  repairedShares: RepairedShares,
): Slowdown | null => {
  const threshold = buildSlowdownThreshold(spec, repairedShares);
  const means = compareMeans(profile, threshold);
  return means === null ? null : findSlowdownOfAllRoutes(means, threshold);
};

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

type SlowdownFinder = (profile: RouteCounts, threshold: SlowdownThreshold) => Slowdown | null;

/** Returns a slowdown of the recent requests, or of all requests if the recent ones look slow but are too few. */
const findCurrentSlowdown = (find: SlowdownFinder, profiles: LatencyProfiles, threshold: SlowdownThreshold) => {
  const recent = find(profiles.decayedCounts, threshold);
  if (recent !== null) return { slowdown: recent, usesAllRequests: false };
  const doRecentRequestsLookSlow = find(profiles.decayedCounts, { ...threshold, certainty: 'estimated' }) !== null;
  const overall = doRecentRequestsLookSlow ? find(profiles.allCounts, threshold) : null;
  return overall === null ? null : { slowdown: overall, usesAllRequests: true };
};

/**
 * Returns whether the subject has a slowdown that matters, and whether it lasts. It can only last once the pods are
 * warm: at once if it is confirmed since they last got faster (`settledCounts`), and otherwise after the maximum hold.
 */
export const classifySlowdown = (
  spec: PlannedLatency,
  profiles: LatencyProfiles,
  context: SlowdownContext,
): SlowdownState => {
  const { latencyBounds, mayStillWarmUp, hasPodWarmedUp, hasReachedMaxHold } = context;
  const find: SlowdownFinder = (profile, threshold) => findRelevantSlowdown(spec, latencyBounds, profile, threshold);
  const confirmed = buildSlowdownThreshold(spec, context.repairedShares ?? NO_REPAIRS, context.routeFactors);
  const settledSlowdown = mayStillWarmUp ? null : find(profiles.settledCounts, confirmed);
  if (settledSlowdown !== null) return { kind: 'lasting', slowdown: settledSlowdown };

  // A suspicion is enough to hold the weight, and repairs lose their excuse at the first excess of slow requests. After
  // the hold, a slowdown can fail the rollout, so it must be confirmed.
  const suspected: SlowdownThreshold = { ...confirmed, certainty: 'suspected', minUnrepairedScore: 0 };
  const current = findCurrentSlowdown(find, profiles, hasReachedMaxHold ? confirmed : suspected);
  if (current === null) return { kind: 'none' };
  const includesSlowStart = current.usesAllRequests && hasPodWarmedUp;
  const isLasting = hasReachedMaxHold && !mayStillWarmUp && !includesSlowStart;
  return { kind: isLasting ? 'lasting' : 'warming', slowdown: current.slowdown };
};
