// Detects a version that returns 3xx or 4xx where stable succeeds. More client errors alone are not enough, because a
// bot with a sticky session on the canary also causes them. A bad version also loses successful requests, and its
// errors grow with the weight. A bot only adds requests, at its own rate.

import type { StepResponses } from '../../model/metric.ts';
import {
  addRouteCounts,
  FAILED_KEY,
  listHttpRoutesInRequestCounts,
  parseRouteCountKey,
  REQUESTS_KEY,
  type RouteCounts,
  sumCountsOverHttpRoutes,
  sumMatchingRouteCounts,
} from '../../model/readings.ts';
import { getHttpStatusClass, isClientError } from '../../promql/statuses.ts';
import { computePoissonLogLikelihoodRatio, scorePoissonShortfall } from './poisson.ts';
import { compareResponseCounts, type ResponseComparison } from './responses.ts';

export interface ClientErrorRegression extends ResponseComparison {
  /** The route with the client errors. Null if they are counted over all routes. */
  readonly route: string | null;
  /** The most frequent status among the client errors. */
  readonly status: string;
}

/** The client errors that one test covers. Null means any route or any status. */
interface ErrorSelection {
  readonly route: string | null;
  readonly status: string | null;
}

/**
 * Limits for concluding that the canary has lost successful requests. Its successes must be at most `part` times the
 * expected number. They must also be significantly below `routed` times that number, because the router may have sent
 * it less traffic than its weight.
 */
const LOST_SUCCESS_LIMITS = { all: { part: 0.1, routed: 0.4 }, route: { part: 0.25, routed: 0.7 } } as const;
/** The log-likelihood ratios needed to conclude that successes are missing, or that errors grow with the weight. */
const MIN_LOG_ODDS = { lost: Math.log(100), followsWeight: Math.log(10), newStatus: Math.log(1 / 5) } as const;
/**
 * If the canary gets more requests than its weight explains, a bot may be causing its client errors. Blaming the new
 * version then needs this additional log-likelihood ratio.
 */
const EXTRA_TRAFFIC_LOG_ODDS = Math.log(100);
/**
 * The number of 3xx and 4xx responses that the canary is expected to return by chance in one step, even if stable
 * returns none.
 */
const STRAY_ERRORS_PER_STEP = 0.1;
const MIN_CLIENT_ERRORS = 5;
/** The canary may have this multiple of stable's client error rate. */
const CLIENT_ERROR_TOLERANCE = 1.25;

/** All redirect statuses count as one group, because frameworks swap one redirect for another. */
const toStatusGroup = (status: string): string => (getHttpStatusClass(status) === 3 ? '3xx' : status);

const countClientErrors = (counts: RouteCounts, { route, status }: ErrorSelection): number =>
  sumMatchingRouteCounts(
    counts,
    (countName, countRoute) =>
      isClientError(countName) &&
      (route ?? countRoute) === countRoute &&
      (status ?? toStatusGroup(countName)) === toStatusGroup(countName),
  );

const countSuccesses = (counts: RouteCounts, route: string | null): number =>
  Math.max(
    0,
    sumMatchingRouteCounts(
      counts,
      (countName, countRoute) => countName === REQUESTS_KEY && (route ?? countRoute) === countRoute,
    ) -
      sumMatchingRouteCounts(
        counts,
        (countName, countRoute) =>
          (countName === FAILED_KEY || isClientError(countName)) && (route ?? countRoute) === countRoute,
      ),
  );

const sumBy = <Item>(items: readonly Item[], getValue: (item: Item) => number): number =>
  items.reduce((total, item) => total + getValue(item), 0);

const divideOrZero = (part: number, whole: number): number => (whole > 0 ? part / whole : 0);

/**
 * Checks whether the canary has far fewer successful requests than expected. For all routes together, the expected
 * number follows from the canary's weight. For a single route, it follows from the canary's successes on other routes,
 * so that traffic that bypasses the router does not distort it.
 */
const isCanaryLosingSuccesses = (
  steps: readonly StepResponses[],
  route: string | null,
  extraLogOdds: number,
): boolean => {
  const actual = sumBy(steps, ({ canary }) => countSuccesses(canary, route));
  const expectedSuccesses = sumBy(steps, ({ canary, stable, due: expectedRequests }) => {
    const stableSuccesses = countSuccesses(stable, route);
    if (route === null)
      return expectedRequests * divideOrZero(stableSuccesses, sumCountsOverHttpRoutes(stable, REQUESTS_KEY));
    return (
      (countSuccesses(canary, null) - countSuccesses(canary, route)) *
      divideOrZero(stableSuccesses, countSuccesses(stable, null) - stableSuccesses)
    );
  });
  const { part, routed } = route === null ? LOST_SUCCESS_LIMITS.all : LOST_SUCCESS_LIMITS.route;
  return (
    actual <= part * expectedSuccesses &&
    scorePoissonShortfall(actual, routed * expectedSuccesses) >= extraLogOdds + MIN_LOG_ODDS.lost
  );
};

interface StepErrors {
  readonly errors: number;
  /** The client errors that the canary would have at stable's rate. */
  readonly expected: number;
  /** The number of canary requests, not counting the client errors under test. */
  readonly users: number;
  readonly ms: number;
}

const countStepErrors = ({ canary, stable, msByPod }: StepResponses, selection: ErrorSelection): StepErrors => {
  const [errors, stableErrors] = [countClientErrors(canary, selection), countClientErrors(stable, selection)];
  const users = sumCountsOverHttpRoutes(canary, REQUESTS_KEY) - errors;
  // A bot with a sticky session stays on one pod, so the step's duration is the longest time that any single pod was
  // counted.
  const ms = Math.max(0, ...Object.values(msByPod));
  return {
    errors,
    users,
    ms,
    expected:
      STRAY_ERRORS_PER_STEP +
      users * divideOrZero(stableErrors, sumCountsOverHttpRoutes(stable, REQUESTS_KEY) - stableErrors),
  };
};

/**
 * Measures how poorly a bot explains the canary's client errors, as a log-likelihood ratio. The assumed bot starts
 * during step `start`, and sends at a constant rate until some time in the last step.
 */
const scoreErrorsAgainstBotTrafficModel = (stepErrors: readonly StepErrors[], start: number): number => {
  const estimateBotRate = (from: number, to: number): number => {
    const botSteps = stepErrors.slice(from, to);
    return Math.max(
      0,
      divideOrZero(
        sumBy(botSteps, (step) => step.errors - step.expected),
        sumBy(botSteps, (step) => step.ms),
      ),
    );
  };
  const computeMisfitAtRate = (rate: number): number =>
    stepErrors.reduce((total, { errors, expected, ms }, index) => {
      const maxErrors = expected + (index < start ? 0 : rate * ms);
      return (
        total +
        computePoissonLogLikelihoodRatio(
          errors,
          index === start || index === stepErrors.length - 1
            ? Math.min(maxErrors, Math.max(expected, errors))
            : maxErrors,
        )
      );
    }, 0);
  return Math.min(
    ...[start, start + 1]
      .flatMap((first) => [estimateBotRate(first, stepErrors.length), estimateBotRate(first, stepErrors.length - 1)])
      .map(computeMisfitAtRate),
  );
};

const doErrorsGrowWithWeight = (
  steps: readonly StepResponses[],
  selection: ErrorSelection,
  phi: number,
  extraLogOdds: number,
): boolean => {
  const stepErrors = steps.map((step) => countStepErrors(step, selection));
  const excessRatio = Math.max(
    0,
    divideOrZero(
      sumBy(stepErrors, (step) => step.errors - step.expected),
      sumBy(stepErrors, (step) => step.users),
    ),
  );
  const versionMisfit = sumBy(stepErrors, ({ errors, expected, users }) =>
    computePoissonLogLikelihoodRatio(errors, expected + excessRatio * users),
  );
  const botMisfit = Math.min(...stepErrors.map((_, start) => scoreErrorsAgainstBotTrafficModel(stepErrors, start)));
  return (
    (botMisfit - versionMisfit) / phi >=
    extraLogOdds + (isPersistentNewStatus(stepErrors) ? MIN_LOG_ODDS.newStatus : MIN_LOG_ODDS.followsWeight)
  );
};

/**
 * True if the canary got more requests than its weight explains. This suggests a bot but does not prove one, because
 * clients also retry and follow redirects.
 */
const hasRequestsBeyondWeight = (steps: readonly StepResponses[], errors: number): boolean => {
  const expectedRequests = sumBy(steps, (step) => step.due);
  const extra = sumBy(steps, ({ canary }) => sumCountsOverHttpRoutes(canary, REQUESTS_KEY)) - expectedRequests;
  return extra >= Math.max(3 * Math.sqrt(expectedRequests), errors / 2);
};

/**
 * True if, in at least three steps, the canary returned a status that stable never returns, while its traffic grew
 * eightfold. In a router's counters, this is the only sign of one broken low-traffic route. A bot would have to start
 * at just the right time and rate to look the same.
 */
const isPersistentNewStatus = (stepErrors: readonly StepErrors[]): boolean => {
  const rates = stepErrors.filter(({ ms }) => ms >= 30_000).map(({ users, ms }) => users / ms);
  const hasGrown = (rates.at(-1) ?? 0) >= 8 * (rates[0] ?? Number.POSITIVE_INFINITY);
  return (
    hasGrown &&
    stepErrors.every(({ expected }) => expected === STRAY_ERRORS_PER_STEP) &&
    stepErrors.filter(({ errors }) => errors >= 1).length >= 3
  );
};

/**
 * True if the canary returns one error instead of another, such as 403 where stable returns 401. Those requests did not
 * succeed before either.
 */
const replacesAnotherErrorStatus = (
  steps: readonly StepResponses[],
  statuses: readonly string[],
  errors: number,
): boolean =>
  statuses.some((status) => {
    const stepErrors = steps.map((step) => countStepErrors(step, { route: null, status }));
    const [actual, expected] = [
      sumBy(stepErrors, (step) => step.errors),
      sumBy(stepErrors, (step) => step.expected - STRAY_ERRORS_PER_STEP),
    ];
    return actual < expected / 4 && expected - actual >= errors / 2;
  });

const listClientErrorStatuses = (
  counts: RouteCounts,
  route: string | null,
): readonly (readonly [status: string, count: number])[] => {
  const countNames = Object.keys(counts).map((key) => parseRouteCountKey(key)[0]);
  return [...new Set(countNames.filter(isClientError))]
    .map(
      (status) =>
        [
          status,
          sumMatchingRouteCounts(
            counts,
            (countName, countRoute) => countName === status && (route ?? countRoute) === countRoute,
          ),
        ] as const,
    )
    .sort(([, a], [, b]) => b - a);
};

/**
 * Finds client errors that the new version causes, or returns null. `odds` is the evidence threshold for all tests
 * together.
 */
export const findClientErrorRegression = (
  steps: readonly StepResponses[],
  { odds, phi, byRoute }: { readonly odds: number; readonly phi: number; readonly byRoute: boolean },
): ClientErrorRegression | null => {
  const [canary, stable] = [
    addRouteCounts(steps.map((step) => step.canary)),
    addRouteCounts(steps.map((step) => step.stable)),
  ];
  const statuses = [
    ...new Set(
      listClientErrorStatuses(addRouteCounts([canary, stable]), null).map(([status]) => toStatusGroup(status)),
    ),
  ];
  const routes = byRoute ? listHttpRoutesInRequestCounts(stable).filter((route) => route !== '') : [];
  const selections: readonly ErrorSelection[] = [
    ...routes.map((route) => ({ route, status: null })),
    ...statuses.map((status) => ({ route: null, status })),
    { route: null, status: null },
  ];
  const regressions = selections.flatMap((selection) => {
    const { route, status } = selection;
    if (countClientErrors(canary, selection) < MIN_CLIENT_ERRORS) return [];
    const getErrorCounts = (counts: RouteCounts) => ({
      requests: sumCountsOverHttpRoutes(counts, REQUESTS_KEY),
      failures: countClientErrors(counts, selection),
    });
    const comparison = compareResponseCounts(steps, getErrorCounts, { phi, tolerance: CLIENT_ERROR_TOLERANCE });
    if (comparison.odds < odds * selections.length) return [];
    if (status !== null && replacesAnotherErrorStatus(steps, statuses, comparison.canary.failures)) return [];
    const extraLogOdds = hasRequestsBeyondWeight(steps, comparison.canary.failures) ? EXTRA_TRAFFIC_LOG_ODDS : 0;
    if (
      !isCanaryLosingSuccesses(steps, route, extraLogOdds) &&
      !doErrorsGrowWithWeight(steps, selection, phi, extraLogOdds)
    )
      return [];
    const [topStatus = ''] =
      listClientErrorStatuses(canary, route).find(
        ([candidate]) => (status ?? toStatusGroup(candidate)) === toStatusGroup(candidate),
      ) ?? [];
    return [{ ...comparison, route, status: topStatus }];
  });
  // A single route is reported if it accounts for most of the excess errors.
  const maxExcess = Math.max(...regressions.map(countExcessErrors));
  return regressions.find((regression) => countExcessErrors(regression) >= 0.75 * maxExcess) ?? null;
};

const countExcessErrors = ({ canary, stable }: ResponseComparison): number =>
  canary.failures - canary.requests * divideOrZero(stable.failures, stable.requests);
