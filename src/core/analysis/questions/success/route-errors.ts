// Compares the error rate of each route, because the overall rate hides a broken route with little traffic.

import { FAILED_KEY, REQUESTS_KEY } from '../../../../base/model/count-keys.ts';
import type { RequestCounts } from '../../../../base/model/evidence.ts';
import type { MetricState, StepResponses } from '../../../../base/model/metric.ts';
import { addRouteCounts, getRouteCount, listCountedRoutes, type RouteCounts } from '../../../../base/model/readings.ts';
import { quoteRouteLabel } from '../../../../base/util/format.ts';
import { sumBy } from '../../../../base/util/sums.ts';
import { addRequestCounts, buildSimpleSettings, MAX_EVIDENCE_SCORE } from '../../statistics/evidence.ts';
import { compareResponseCounts, type ResponseComparison } from '../../windows/responses.ts';
import { selectCountedResponses } from '../counted-requests.ts';
import type { SignalEvidence } from '../signal-evidence.ts';
import { formatFailureRates } from '../verdict-text.ts';

/** A route may fail this many times as often on the canary as on stable. */
const ROUTE_TOLERANCE = 2;

/** The error rates that the test for a broken route assumes. */
const BROKEN_ROUTE_ERROR_RATES = { canary: 0.95, stable: 0.02 } as const;

const computeBinomialLogLikelihood = ({ requests, failures }: RequestCounts, errorRate: number): number =>
  Math.min(failures, requests) * Math.log(errorRate) + Math.max(0, requests - failures) * Math.log(1 - errorRate);

/**
 * Returns one step's log evidence that a route fails on the canary and works on stable. The usual test only asks how
 * the failures are split, which says little at a high weight. This one also counts stable's successes. Against the
 * pooled rate, the likelihood ratio is an evidence score for any error rate that both versions share.
 */
const scoreBrokenRoute = (canary: RequestCounts, stable: RequestCounts): number => {
  if (canary.requests <= 0 || stable.requests <= 0) return 0;
  const rates = BROKEN_ROUTE_ERROR_RATES;
  const total = addRequestCounts(canary, stable);
  const pooledRate = (rates.canary * canary.requests + rates.stable * stable.requests) / total.requests;
  return (
    computeBinomialLogLikelihood(canary, rates.canary) +
    computeBinomialLogLikelihood(stable, rates.stable) -
    computeBinomialLogLikelihood(total, pooledRate)
  );
};

const countRouteRequests = (counts: RouteCounts, route: string): RequestCounts => ({
  requests: getRouteCount(counts, REQUESTS_KEY, route),
  failures: getRouteCount(counts, FAILED_KEY, route),
});

/** Formats a route's error rates, such as "on `/cart`: canary 90% (9/10), stable 0% (0/190)". */
export const formatRouteErrorRates = (counts: MetricState['counts'], route: string): string =>
  `on ${quoteRouteLabel(route)}: ${formatFailureRates(selectCountedResponses(counts, (each) => countRouteRequests(each, route)))}`;

type RouteComparison = ResponseComparison & { readonly route: string };

/** A route's score is the mean of the usual test and the test for a broken route, and thus an evidence score too. */
const compareRoute = (steps: readonly StepResponses[], route: string, dispersion: number): RouteComparison => {
  const select = (counts: RouteCounts): RequestCounts => countRouteRequests(counts, route);
  const usual = compareResponseCounts(steps, select, buildSimpleSettings(ROUTE_TOLERANCE, dispersion));
  const brokenLogOdds = sumBy(steps, (step) => scoreBrokenRoute(select(step.canary), select(step.stable)) / dispersion);
  const brokenOdds = Math.min(MAX_EVIDENCE_SCORE, Math.exp(brokenLogOdds));
  return { ...usual, evidenceScore: (usual.evidenceScore + brokenOdds) / 2, route };
};

/** Finds the route with the most evidence of a regression, or null if the canary served fewer than two routes. */
export const findWorstRoute = (steps: readonly StepResponses[], dispersion: number): RouteComparison | null => {
  const routes = listCountedRoutes(addRouteCounts(steps.map(({ canary }) => canary)));
  const comparisons = routes.map((route) => compareRoute(steps, route, dispersion));
  const [worst] = comparisons.sort((a, b) => b.evidenceScore - a.evidenceScore);
  if (worst === undefined || routes.length < 2) return null;
  // This is Bonferroni's correction for picking the highest of several scores.
  return { ...worst, evidenceScore: worst.evidenceScore / routes.length };
};

export const findRouteErrorEvidence = (
  { responsesByStep = [], counts }: Pick<MetricState, 'responsesByStep' | 'counts'>,
  dispersion: number,
): SignalEvidence | null => {
  const worst = findWorstRoute(responsesByStep, dispersion);
  if (worst === null) return null;
  return {
    signal: 'per-route',
    evidenceScore: worst.evidenceScore,
    failures: worst.canary.failures,
    explanation: `error rate ${formatRouteErrorRates(counts, worst.route)}`,
    symptom: { signal: 'errors', countKind: FAILED_KEY, route: worst.route },
  };
};
