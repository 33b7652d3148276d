// Compares the error rate of each route, because the overall rate hides a broken route with little traffic.
import type { StepResponses } from '../../model/metric.ts';
import {
  addRouteCounts,
  FAILED_KEY,
  getRouteCount,
  listHttpRoutesInRequestCounts,
  REQUESTS_KEY,
  type RouteCounts,
} from '../../model/readings.ts';
import { compareResponseCounts, type ResponseComparison } from './responses.ts';
import type { SignalEvidence } from './signal-evidence.ts';
import { formatFailureRates, quoteRouteLabel } from './verdict-text.ts';

/** A route may fail this many times as often on the canary as on stable. */
const ROUTE_TOLERANCE = 2;

export interface RouteComparison extends ResponseComparison {
  readonly route: string;
}

/**
 * Finds the route with the most evidence of a regression. Its score is divided by the number of routes, to correct for
 * multiple tests. Returns null if the canary served fewer than two routes.
 */
export const findWorstRoute = (steps: readonly StepResponses[], phi: number): RouteComparison | null => {
  const routes = listHttpRoutesInRequestCounts(addRouteCounts(steps.map(({ canary }) => canary)));
  const comparisons = routes.map((route) => {
    const selectCounts = (counts: RouteCounts) => ({
      requests: getRouteCount(counts, REQUESTS_KEY, route),
      failures: getRouteCount(counts, FAILED_KEY, route),
    });
    return { ...compareResponseCounts(steps, selectCounts, { phi, tolerance: ROUTE_TOLERANCE }), route };
  });
  const [worst] = comparisons.sort((a, b) => b.odds - a.odds);
  return worst === undefined || routes.length < 2 ? null : { ...worst, odds: worst.odds / routes.length };
};

export const findRouteErrorEvidence = (steps: readonly StepResponses[], phi: number): SignalEvidence | null => {
  const worst = findWorstRoute(steps, phi);
  if (worst === null) return null;
  return {
    cause: 'per-route',
    odds: worst.odds,
    failures: worst.canary.failures,
    text: `error rate on ${quoteRouteLabel(worst.route)}: ${formatFailureRates(worst)}`,
    symptom: { signal: 'errors', countName: FAILED_KEY, route: worst.route },
  };
};
