// A control's warm-up is compared over all routes, which hides one that is slow in the new version only.

import type { MetricState } from '../../../base/model/metric.ts';
import type { Control, SymptomLevel } from '../../../base/model/recheck.ts';
import { MIN_SLOWDOWN_REQUESTS } from '../questions/speed/slowdown.ts';
import { listRouteLatencies } from '../windows/route-latencies.ts';

/** The canary's route must be this much slower than its other routes, and than the same route in the control. */
const MIN_ROUTE_FACTOR = 2.5;

/** Returns the latency of the newest pods on each route, as a multiple of stable's. */
export const measureRouteLevels = ({ podHistory, counts }: MetricState): ReadonlyMap<string, SymptomLevel> => {
  const versions = { canary: podHistory?.counts ?? {}, stable: counts?.stable ?? {} };
  const levels = new Map<string, SymptomLevel>();
  for (const { route, canaryMean, stableMean, canaryRequests } of listRouteLatencies(versions, MIN_SLOWDOWN_REQUESTS))
    levels.set(route, { level: canaryMean / stableMean, requests: canaryRequests });
  return levels;
};

/** Returns the route on which the canary is far slower than on the others, or undefined. */
export const findSlowestRoute = (metric: MetricState): Control['slowRoute'] => {
  const [slowest, next] = [...measureRouteLevels(metric)].sort(([, a], [, b]) => b.level - a.level);
  if (slowest === undefined || next === undefined) return undefined;
  const [route, canary] = slowest;
  const [, runnerUp] = next;
  // The route must be far slower than on stable too, whose level is 1.
  return canary.level >= MIN_ROUTE_FACTOR * Math.max(1, runnerUp.level) ? { route, canary } : undefined;
};

/** True if the canary's slowest route was far faster in the control. */
export const isRouteSlowOnlyInCanary = ({ slowRoute }: Control): boolean => {
  if (slowRoute?.measured === undefined) return false;
  const { canary, measured } = slowRoute;
  // A control serves more requests than the canary did, which dilutes a few cold ones. The total lost time is not
  // diluted, so the canary's must be higher too.
  const sumExtraLatency = ({ level, requests }: SymptomLevel): number => (level - 1) * requests;
  return canary.level >= MIN_ROUTE_FACTOR * measured.level && sumExtraLatency(canary) > sumExtraLatency(measured);
};
