// Lists both versions' mean latency on each route.

import { LATENCY_SUM_KEY, REQUESTS_KEY } from '../../../base/model/count-keys.ts';
import { getRouteCount, listCountedRoutes, type RouteCounts } from '../../../base/model/readings.ts';
import type { VersionRole } from '../../../base/util/units.ts';

/** The means are in the histogram's unit. */
export interface RouteLatency {
  readonly route: string;
  readonly canaryRequests: number;
  readonly canaryMean: number;
  readonly stableMean: number;
}

/** Lists the routes on which each version has had at least `minRequests` requests, and stable has a `_sum`. */
export const listRouteLatencies = (
  { canary, stable }: Readonly<Record<VersionRole, RouteCounts>>,
  minRequests: number,
): RouteLatency[] => {
  const computeMean = (counts: RouteCounts, route: string): number =>
    getRouteCount(counts, LATENCY_SUM_KEY, route) / getRouteCount(counts, REQUESTS_KEY, route);
  return listCountedRoutes(canary)
    .filter((route) => [canary, stable].every((counts) => getRouteCount(counts, REQUESTS_KEY, route) >= minRequests))
    .map((route) => ({
      route,
      canaryRequests: getRouteCount(canary, REQUESTS_KEY, route),
      canaryMean: computeMean(canary, route),
      stableMean: computeMean(stable, route),
    }))
    .filter(({ stableMean }) => stableMean > 0);
};

/** Returns the total time that the canary added to a route's requests: 10 requests that are 0.2 s slower give 2 s. */
export const computeAddedLatency = ({ canaryRequests, canaryMean, stableMean }: RouteLatency): number =>
  canaryRequests * Math.max(0, canaryMean - stableMean);
