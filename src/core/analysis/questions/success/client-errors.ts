// Detects a version that returns 3xx, 4xx or a gRPC client error where stable succeeds. A bot that keeps its connection
// to the canary looks the same, so a finding is rechecked before it causes a rollback.

import { parseCountKey } from '../../../../base/model/count-keys.ts';
import type { RequestCounts } from '../../../../base/model/evidence.ts';
import type { MetricState, StepResponses } from '../../../../base/model/metric.ts';
import {
  addRouteCounts,
  listCountedRoutes,
  type RouteCounts,
  sumMatchingCounts,
} from '../../../../base/model/readings.ts';
import type { Symptom } from '../../../../base/model/recheck.ts';
import { getReportedRouteCounts } from '../../../../base/model/reported-counts.ts';
import { isAbandonedStatus, isClientError, toStatusGroup } from '../../../../base/promql/statuses.ts';
import { quoteRouteLabel } from '../../../../base/util/format.ts';
import { sumBy } from '../../../../base/util/sums.ts';
import {
  CLIENT_ERRORS_KEY,
  countAllRequests,
  countSymptom,
  countUnsuccessfulResponses,
} from '../../counting/service-counts.ts';
import { buildSimpleSettings, type EvidenceSettings, scoreTotals } from '../../statistics/evidence.ts';
import { hasFailureRatioRisen } from '../../statistics/poisson.ts';
import { compareResponseCounts, type ResponseComparison } from '../../windows/responses.ts';
import { selectCountedResponses } from '../counted-requests.ts';
import type { SignalEvidence } from '../signal-evidence.ts';
import { formatFailureRates } from '../verdict-text.ts';

const MIN_CLIENT_ERRORS = 5;
/** The canary may have this multiple of stable's client error rate. */
const CLIENT_ERROR_TOLERANCE = 1.25;
/** The evidence score that shows that the canary has more unsuccessful responses of all kinds together. */
const MIN_ODDS_OF_LOST_SUCCESSES = 3;
const NO_TOLERANCE = 1;

interface ClientErrorComparison extends ResponseComparison {
  readonly symptom: Symptom;
  /** The canary's client errors beyond those that it would have at stable's rate. */
  readonly excess: number;
}

const listClientErrorStatuses = (counts: RouteCounts): readonly string[] =>
  [...new Set(Object.keys(counts).map((key) => parseCountKey(key)[0]))].filter(isClientError);

export const toShareOfRequests = (counts: RouteCounts, failures: number): RequestCounts => ({
  requests: countAllRequests(counts),
  failures,
});

/** Lists the tests, narrowest first: one for each of stable's routes, one for each status, and one for all together. */
const listClientErrorSymptoms = (canary: RouteCounts, stable: RouteCounts, byRoute: boolean): readonly Symptom[] => {
  // The empty route holds the requests without a route label.
  const routes = byRoute ? listCountedRoutes(stable).filter((route) => route !== '') : [];
  const statuses = new Set(listClientErrorStatuses(addRouteCounts([canary, stable])).map(toStatusGroup));
  const signal = 'client-errors';
  return [
    ...routes.map((route): Symptom => ({ signal, countKind: CLIENT_ERRORS_KEY, route })),
    ...[...statuses].map((countKind): Symptom => ({ signal, countKind, route: null })),
    { signal, countKind: CLIENT_ERRORS_KEY, route: null },
  ];
};

/** Compares a count as a share of all requests. */
const compareShareOfRequests = (
  steps: readonly StepResponses[],
  count: (counts: RouteCounts) => number,
  settings: EvidenceSettings,
): ResponseComparison & { readonly excess: number } => {
  const selectCounts = (counts: RouteCounts) => toShareOfRequests(counts, count(counts));
  const excess = sumBy(
    steps,
    ({ canary, stable }) =>
      count(canary) - (count(stable) * countAllRequests(canary)) / Math.max(1, countAllRequests(stable)),
  );
  return { ...compareResponseCounts(steps, selectCounts, settings), excess };
};

/** Stable's rate may have begun to rise in the last step, or in the last two. */
const RECENT_STEP_COUNTS = [1, 2];
/** The evidence score that the steps must give by themselves before stable's requests are pooled. */
const MIN_SCORE_TO_POOL = 3;

/**
 * Compares like `compareShareOfRequests`, and may then raise the score. At a high weight, stable has few requests to
 * compare with, so its requests of all steps are pooled. That is only fair if stable's rate has not risen. The higher
 * of two scores overstates the evidence by at most a factor of two, which is accepted because a recheck follows.
 */
const compareWithPooledStable: typeof compareShareOfRequests = (steps, count, settings) => {
  const comparison = compareShareOfRequests(steps, count, settings);
  // The entry for full load expects no requests, and repeats stable's responses of the other steps.
  const splitSteps = steps.filter(({ expectedRequests }) => expectedRequests > 0);
  if (comparison.evidenceScore < MIN_SCORE_TO_POOL || splitSteps.length === 0) return comparison;

  const sumStable = (part: readonly StepResponses[]): RequestCounts => {
    const counts = addRouteCounts(part.map(({ stable }) => stable));
    return toShareOfRequests(counts, count(counts));
  };
  const hasStableRisen = RECENT_STEP_COUNTS.some((recent) =>
    hasFailureRatioRisen(sumStable(splitSteps.slice(-recent)), sumStable(splitSteps.slice(0, -recent))),
  );
  if (hasStableRisen) return comparison;
  const pooledScore = scoreTotals(comparison.canary, sumStable(splitSteps), settings);
  return { ...comparison, evidenceScore: Math.max(comparison.evidenceScore, pooledScore) };
};

/**
 * True if at least half of the excess client errors took the place of successes. A 400 instead of a 500, or a 410
 * instead of a 404, costs no user a response.
 */
const hasLostSuccesses = (steps: readonly StepResponses[], { symptom, excess }: ClientErrorComparison): boolean => {
  const count = (counts: RouteCounts): number => countUnsuccessfulResponses(counts, symptom.route);
  const unsuccessful = compareShareOfRequests(steps, count, buildSimpleSettings(NO_TOLERANCE));
  return unsuccessful.evidenceScore >= MIN_ODDS_OF_LOST_SUCCESSES && unsuccessful.excess >= excess / 2;
};

/** Returns the status that the report names for a symptom, such as `404`. A symptom with a finding always has one. */
const findMostFrequentStatus = (canary: RouteCounts, { countKind, route }: Symptom): string => {
  const isInSymptom = (status: string) => countKind === CLIENT_ERRORS_KEY || countKind === toStatusGroup(status);
  const countStatus = (status: string): number =>
    sumMatchingCounts(canary, (name, countRoute) => name === status && (route === null || route === countRoute));
  const statuses = listClientErrorStatuses(canary).filter(isInSymptom);
  return statuses.sort((a, b) => countStatus(b) - countStatus(a))[0] ?? '';
};

/**
 * The text reads "the canary returns 404 on `/cart` where stable succeeds. Share of all requests: ", and then both
 * rates. Those come from the `reported` counts, as in the report's table.
 */
const describeClientErrors = (symptom: Symptom, status: string, reported: MetricState['counts']): string => {
  const where = symptom.route === null ? '' : ` on ${quoteRouteLabel(symptom.route)}`;
  const shown = selectCountedResponses(reported, (each) => toShareOfRequests(each, countSymptom(each, symptom)));
  // A gRPC server counts a call as `Canceled` when its client's deadline passes.
  const state = isAbandonedStatus(status)
    ? `the canary is slow${where} and misses its clients' deadline (${status})`
    : `the canary returns ${status}${where} where stable succeeds`;
  return `${state}. Share of all requests: ${formatFailureRates(shown)}`;
};

/** The report names the narrowest test that has this share of the largest excess. */
const MIN_SHARE_OF_EXCESS = 0.75;

/** Returns a symptom's test if it exceeds the neutral score of 1 and its errors have cost successes, or else null. */
const testSymptom = (steps: readonly StepResponses[], symptom: Symptom, dispersion: number) => {
  const count = (counts: RouteCounts): number => countSymptom(counts, symptom);
  const settings = buildSimpleSettings(CLIENT_ERROR_TOLERANCE, dispersion);
  const comparison: ClientErrorComparison = { ...compareWithPooledStable(steps, count, settings), symptom };
  return comparison.evidenceScore > 1 && hasLostSuccesses(steps, comparison) ? comparison : null;
};

/**
 * Returns the evidence that the canary's client errors cost users a successful response, or null if there is none. The
 * score is the mean over all tests, with 0 for those without a finding, so that more routes cause no more false alarms.
 */
export const findClientErrorEvidence = (
  metric: Pick<MetricState, 'responsesByStep' | 'counts' | 'assumedProbeCounts'>,
  { dispersion, byRoute }: { readonly dispersion: number; readonly byRoute: boolean },
): SignalEvidence | null => {
  const { responsesByStep: steps = [] } = metric;
  const canary = addRouteCounts(steps.map((step) => step.canary));
  const symptoms = listClientErrorSymptoms(canary, addRouteCounts(steps.map((step) => step.stable)), byRoute);
  const frequentSymptoms = symptoms.filter((symptom) => countSymptom(canary, symptom) >= MIN_CLIENT_ERRORS);
  const comparisons = frequentSymptoms.flatMap((symptom) => testSymptom(steps, symptom, dispersion) ?? []);
  const maxExcess = Math.max(...comparisons.map(({ excess }) => excess));
  const finding = comparisons.find(({ excess }) => excess >= MIN_SHARE_OF_EXCESS * maxExcess);
  if (finding === undefined) return null;
  const { symptom } = finding;
  return {
    signal: 'client-errors',
    evidenceScore: sumBy(comparisons, ({ evidenceScore }) => evidenceScore) / symptoms.length,
    failures: finding.canary.failures,
    explanation: describeClientErrors(symptom, findMostFrequentStatus(canary, symptom), getReportedRouteCounts(metric)),
    symptom,
  };
};
