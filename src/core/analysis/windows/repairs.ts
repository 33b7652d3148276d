// Finds the routes on which the canary succeeds where stable fails.

import { REQUESTS_KEY } from '../../../base/model/count-keys.ts';
import type { StepResponses } from '../../../base/model/metric.ts';
import { addRouteCounts, getRouteCount, listCountedRoutes, type RouteCounts } from '../../../base/model/readings.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { countUnsuccessfulResponses } from '../counting/service-counts.ts';
import { scoreHigherRate } from '../statistics/poisson.ts';
import { MIN_SHARE_OF_BROKEN_ROUTE } from '../statistics/tolerances.ts';

/** A route is repaired if stable fails it `factor` times as often, with a log-likelihood ratio of `logOdds`. */
const REPAIR = { factor: 1.5, logOdds: Math.log(20) } as const;

/** Returns the repaired routes in one metric's responses, with their shares. */
const findRepairs = (responses: readonly StepResponses[]): ReadonlyMap<string, number> => {
  const canary = addRouteCounts(responses.map((step) => step.canary));
  const stable = addRouteCounts(responses.map((step) => step.stable));
  const shares = new Map<string, number>();
  for (const route of listCountedRoutes(canary)) {
    const toRate = (counts: RouteCounts) => ({
      events: countUnsuccessfulResponses(counts, route),
      exposure: getRouteCount(counts, REQUESTS_KEY, route),
    });
    const [canaryRate, stableRate] = [toRate(canary), toRate(stable)];
    const share = stableRate.events / stableRate.exposure - canaryRate.events / canaryRate.exposure;
    // A large difference needs no test. Otherwise a few requests could show the slowdown before they show the repair.
    const wasBroken = share >= MIN_SHARE_OF_BROKEN_ROUTE;
    const failsLessOften = scoreHigherRate(stableRate, canaryRate, REPAIR.factor) >= REPAIR.logOdds;
    if (wasBroken || failsLessOften) shares.set(route, share);
  }
  return shares;
};

/**
 * Returns, for each route that the canary repairs, the share of its requests that only stable fails. If stable fails
 * 60% and the canary 10%, that is 0.5. A failure is often faster than the real work, so the latency comparison must
 * allow for those requests.
 *
 * A latency metric has no failures, so they come from the error metrics. Each source names its routes in its own way,
 * and a router has only the unnamed one. The routes of all sources are listed, and a latency metric looks up its own.
 */
export const measureRepairedShares = ({ analysis }: Pick<Rollout, 'analysis'>): ReadonlyMap<string, number> =>
  new Map(analysis.metrics.flatMap(({ responsesByStep = [] }) => [...findRepairs(responsesByStep)]));
