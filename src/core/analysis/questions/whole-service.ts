// Is the whole service as healthy as stable was before the release? Comparing the versions cannot tell, because a
// release can harm stable too: it may overload a shared database, or change data that the old version needs.

import type { RequestCounts } from '../../../base/model/evidence.ts';
import type { Degradation } from '../../../base/model/metric.ts';
import { addRequestCounts, computeFailureRatio, computeKlDivergence } from '../statistics/evidence.ts';

/** The log-likelihood ratio at which a version counts as worse than its limit. */
const MIN_LOG_ODDS_DEGRADED = Math.log(20);
/** The log-likelihood ratio at which the canary counts as free of stable's failures. */
const MIN_LOG_ODDS_HEALTHY = Math.log(100);
/** Beside a stable that fails every request, a single success would otherwise prove the canary healthy. */
const MAX_COMPARED_RATIO = 0.5;
/** A degradation needs this many failures. The canary shares it with `canary` of them, and has its own with `alone`. */
const MIN_FAILURES = { service: 5, canary: 2, alone: 3 } as const;
/** A version has recovered once it has served enough requests for this many failures at the degraded level. */
const MIN_AVOIDED_FAILURES = 2;
/** Two versions are about equally bad if the better one has at least this part of their pooled failure ratio. */
const MIN_PART_OF_POOLED_RATIO = 1 / 4;

/** The failed or slow requests of both versions, and what stable's history allows. */
export interface ServiceWindows {
  /** Stable's share of such requests before the release. */
  readonly usualRatio: number;
  /** A version is degraded above this share. */
  readonly limit: number;
  /** The number of failures in one burst. */
  readonly dispersion: number;
  /** The newest scrapes of each version, over the same period. */
  readonly stable: RequestCounts;
  readonly canary: RequestCounts;
  /** Stable's scrapes, cut by time and by pod. A burst or a sick pod is missing from at least one cut. */
  readonly stableCuts: readonly RequestCounts[];
  /** The canary's scrapes that began after the degradation did. Earlier ones would look healthy in any incident. */
  readonly canarySinceOnset: RequestCounts;
}

/** The canary's health while stable is degraded, and the highest share of failed or slow requests so far. */
export type ServiceAnswer = Pick<Degradation, 'canary' | 'ratio'>;

/**
 * Returns the binomial log-likelihood ratio of the observed failure ratio to `ratio`, with a burst counted as one
 * failure. It is 0 if the two are equal, and grows in both directions: 5 failures in 100 against 1% give about 4.
 */
const scoreDistance = (counts: RequestCounts, ratio: number, dispersion: number): number =>
  (counts.requests * computeKlDivergence(computeFailureRatio(counts), ratio)) / dispersion;

/** True if the failure ratio is above `limit`, and chance does not explain that. */
export const isClearlyAbove = (counts: RequestCounts, limit: number, dispersion: number): boolean =>
  computeFailureRatio(counts) > limit && scoreDistance(counts, limit, dispersion) >= MIN_LOG_ODDS_DEGRADED;

/** True if a version is within `limit`, in so many requests that it would have failed some at `degradedRatio`. */
const hasRecovered = (counts: RequestCounts, limit: number, degradedRatio: number): boolean =>
  computeFailureRatio(counts) <= limit && counts.requests * degradedRatio >= MIN_AVOIDED_FAILURES;

/** True if the versions are about equally bad, and together exceed the limit. Pooled requests show that sooner. */
const areBothDegraded = ({ usualRatio, limit, dispersion, stable, canary }: ServiceWindows): boolean => {
  const service = addRequestCounts(canary, stable);
  if (service.failures < MIN_FAILURES.service || canary.failures < MIN_FAILURES.canary) return false;
  const halfwayToLimit = (usualRatio + limit) / 2;
  const lowerRatio = Math.min(computeFailureRatio(canary), computeFailureRatio(stable));
  if (lowerRatio < Math.max(halfwayToLimit, computeFailureRatio(service) * MIN_PART_OF_POOLED_RATIO)) return false;
  // At a high weight stable has few requests. One stray failure there must not turn a bad canary into an incident.
  return isClearlyAbove(service, limit, dispersion) && isClearlyAbove(stable, halfwayToLimit, dispersion);
};

/** True if stable is clearly above its limit, and neither one burst nor one sick pod explains that. */
const isStableBroken = ({ limit, dispersion, stable, stableCuts }: ServiceWindows): boolean =>
  stable.failures >= MIN_FAILURES.service &&
  isClearlyAbove(stable, limit, dispersion) &&
  stableCuts.every((cut) => computeFailureRatio(cut) > limit);

/** True if the canary's newest scrapes exceed the limit, and they or all since the onset rule out chance. */
const isCanaryClearlyDegraded = ({ limit, dispersion, canary, canarySinceOnset }: ServiceWindows): boolean => {
  const rulesOutChance = (counts: RequestCounts): boolean =>
    counts.failures >= MIN_FAILURES.alone && isClearlyAbove(counts, limit, dispersion);
  return computeFailureRatio(canary) > limit && [canary, canarySinceOnset].some(rulesOutChance);
};

/** True if the canary is within the limit, in enough requests to rule out that it fails as often as stable. */
const isCanaryClearlyHealthy = (windows: ServiceWindows): boolean => {
  const { limit, dispersion, stable, canarySinceOnset } = windows;
  // Differing from stable only counts while stable is clearly broken, and not while it has too few requests to tell.
  if (!isStableBroken(windows) || computeFailureRatio(canarySinceOnset) > limit) return false;
  const stableRatio = Math.min(MAX_COMPARED_RATIO, computeFailureRatio(stable));
  return scoreDistance(canarySinceOnset, stableRatio, dispersion) >= MIN_LOG_ODDS_HEALTHY;
};

/**
 * Returns the canary's health by the limit that stable's history sets, because a broken stable excuses nothing. A
 * `degraded` canary stays so until it is back at the usual ratio, and a `healthy` one until it clearly fails.
 */
const judgeCanary = (windows: ServiceWindows, previous: ServiceAnswer | null): ServiceAnswer['canary'] => {
  const { usualRatio, canary } = windows;
  const isStillDegraded = previous?.canary === 'degraded' && !hasRecovered(canary, usualRatio, previous.ratio);
  if (isStillDegraded || isCanaryClearlyDegraded(windows)) return 'degraded';
  return previous?.canary === 'healthy' || isCanaryClearlyHealthy(windows) ? 'healthy' : 'unknown';
};

/**
 * Returns how the service is degraded, or null if stable is as healthy as before the release. `previous` is the last
 * answer. It stands until requests show otherwise, because stable has none while the canary has all traffic. `ratio`
 * is the peak so far: of the pooled requests while both versions are degraded, and otherwise of stable's.
 */
export const findDegradation = (windows: ServiceWindows, previous: ServiceAnswer | null): ServiceAnswer | null => {
  const { limit, stable, canary } = windows;
  const service = addRequestCounts(canary, stable);
  const peakRatio = previous?.ratio ?? 0;
  if (areBothDegraded(windows)) return { canary: 'degraded', ratio: Math.max(peakRatio, computeFailureRatio(service)) };
  if (isStableBroken(windows))
    return { canary: judgeCanary(windows, previous), ratio: Math.max(peakRatio, computeFailureRatio(stable)) };

  if (previous === null || hasRecovered(stable, limit, peakRatio)) return null;
  // The pooled requests can end only a shared degradation. A healthy canary with most traffic hides a broken stable.
  if (previous.canary === 'degraded' && hasRecovered(service, limit, peakRatio)) return null;
  return { canary: judgeCanary(windows, previous), ratio: peakRatio };
};
