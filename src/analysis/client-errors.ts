// A version that answers 3xx or 4xx where stable succeeds. A bot that sticks to the canary looks the same at first, so more
// client errors alone decide nothing. A bad version also loses successes, and its errors grow with the weight. A bot only adds
// requests, at its own rate.
import { isClientError, statusClass } from '../promql/statuses.ts';
import type { StepResponses } from '../rollout/model/metric.ts';
import {
  addCounts,
  type Counts,
  FAILED,
  partsOfKey,
  REQUESTS,
  routesIn,
  totalIn,
  totalOf,
} from '../rollout/model/readings.ts';
import { misfit, shortfall } from './poisson.ts';
import { type Comparison, compareResponses } from './responses.ts';

export interface ClientErrors extends Comparison {
  /** null: all routes. */
  readonly route: string | null;
  /** The most frequent one. */
  readonly status: string;
}

/** The client errors that one test is about. */
interface Selection {
  readonly route: string | null;
  readonly status: string | null;
}

/** The canary has at most a `part` of the successes that it is due, and surely fewer than if only `routed` of them came to it. */
const LOST = { all: { part: 0.1, routed: 0.4 }, route: { part: 0.25, routed: 0.7 } } as const;
/** The logarithm of the odds from which successes are missing, or errors follow the weight. */
const CERTAIN = { lost: Math.log(100), followsWeight: Math.log(10), newStatus: Math.log(1 / 5) } as const;
/** And how much more it takes where the errors are requests beyond the canary's weight. */
const ON_TOP = Math.log(100);
/** Errors that a step may have by chance where stable had none. */
const STRAY = 0.1;
const FEWEST = 5;
/** The canary may have so many times stable's client errors. */
const TOLERANCE = 1.25;

/** Frameworks swap one redirect for another. */
const groupOf = (status: string): string => (statusClass(status) === 3 ? '3xx' : status);

const errorsIn = (counts: Counts, { route, status }: Selection): number =>
  totalIn(
    counts,
    (what, own) => isClientError(what) && (route ?? own) === own && (status ?? groupOf(what)) === groupOf(what),
  );

const successesIn = (counts: Counts, route: string | null): number =>
  Math.max(
    0,
    totalIn(counts, (what, own) => what === REQUESTS && (route ?? own) === own) -
      totalIn(counts, (what, own) => (what === FAILED || isClientError(what)) && (route ?? own) === own),
  );

const sum = <Item>(items: readonly Item[], of: (item: Item) => number): number =>
  items.reduce((total, item) => total + of(item), 0);

const ratio = (part: number, whole: number): number => (whole > 0 ? part / whole : 0);

/** Of all routes by the weight; of one route by the canary's other successes, which traffic that bypasses the route does not change. */
const losesSuccesses = (steps: readonly StepResponses[], route: string | null, doubt: number): boolean => {
  const had = sum(steps, ({ canary }) => successesIn(canary, route));
  const due = sum(steps, ({ canary, stable, due: all }) => {
    const own = successesIn(stable, route);
    if (route === null) return all * ratio(own, totalOf(stable, REQUESTS));
    return (successesIn(canary, null) - successesIn(canary, route)) * ratio(own, successesIn(stable, null) - own);
  });
  const { part, routed } = route === null ? LOST.all : LOST.route;
  return had <= part * due && shortfall(had, routed * due) >= doubt + CERTAIN.lost;
};

interface Dose {
  readonly errors: number;
  /** At stable's ratio. */
  readonly expected: number;
  /** The canary's other requests. */
  readonly users: number;
  readonly ms: number;
}

const doseOf = ({ canary, stable, msByPod }: StepResponses, selection: Selection): Dose => {
  const [errors, theirs] = [errorsIn(canary, selection), errorsIn(stable, selection)];
  const users = totalOf(canary, REQUESTS) - errors;
  // A client that sticks is on one pod.
  const ms = Math.max(0, ...Object.values(msByPod));
  return { errors, users, ms, expected: STRAY + users * ratio(theirs, totalOf(stable, REQUESTS) - theirs) };
};

/** How badly the steps fit a client that begins at some time in step `start`, and keeps its rate until some time in the last. */
const misfitOfBot = (doses: readonly Dose[], start: number): number => {
  const rateOf = (from: number, to: number): number => {
    const rest = doses.slice(from, to);
    return Math.max(
      0,
      ratio(
        sum(rest, (one) => one.errors - one.expected),
        sum(rest, (one) => one.ms),
      ),
    );
  };
  const misfitAt = (rate: number): number =>
    doses.reduce((total, { errors, expected, ms }, index) => {
      const most = expected + (index < start ? 0 : rate * ms);
      return (
        total +
        misfit(
          errors,
          index === start || index === doses.length - 1 ? Math.min(most, Math.max(expected, errors)) : most,
        )
      );
    }, 0);
  return Math.min(
    ...[start, start + 1]
      .flatMap((first) => [rateOf(first, doses.length), rateOf(first, doses.length - 1)])
      .map(misfitAt),
  );
};

const followsWeight = (steps: readonly StepResponses[], selection: Selection, phi: number, doubt: number): boolean => {
  const doses = steps.map((step) => doseOf(step, selection));
  const part = Math.max(
    0,
    ratio(
      sum(doses, (one) => one.errors - one.expected),
      sum(doses, (one) => one.users),
    ),
  );
  const ofVersion = sum(doses, ({ errors, expected, users }) => misfit(errors, expected + part * users));
  const ofBot = Math.min(...doses.map((_, start) => misfitOfBot(doses, start)));
  return (ofBot - ofVersion) / phi >= doubt + (isNewStatus(doses) ? CERTAIN.newStatus : CERTAIN.followsWeight);
};

/** More requests than the weight brings speak for a bot. They do not prove one: clients also retry, and follow redirects. */
const comeOnTop = (steps: readonly StepResponses[], errors: number): boolean => {
  const due = sum(steps, (one) => one.due);
  const extra = sum(steps, ({ canary }) => totalOf(canary, REQUESTS)) - due;
  return extra >= Math.max(3 * Math.sqrt(due), errors / 2);
};

/**
 * A status that stable never returns, in three steps of a rollout whose traffic has grown eightfold. Routers' counters show no
 * more of one small route that is broken. A bot that fits as well would have to begin at just the right time and rate.
 */
const isNewStatus = (doses: readonly Dose[]): boolean => {
  const rates = doses.filter(({ ms }) => ms >= 30_000).map(({ users, ms }) => users / ms);
  const hasGrown = (rates.at(-1) ?? 0) >= 8 * (rates[0] ?? Number.POSITIVE_INFINITY);
  return (
    hasGrown &&
    doses.every(({ expected }) => expected === STRAY) &&
    doses.filter(({ errors }) => errors >= 1).length >= 3
  );
};

/** 403 where stable answers 401: these requests did not succeed before either. */
const replacesAnother = (steps: readonly StepResponses[], statuses: readonly string[], errors: number): boolean =>
  statuses.some((status) => {
    const doses = steps.map((step) => doseOf(step, { route: null, status }));
    const [had, expected] = [sum(doses, (one) => one.errors), sum(doses, (one) => one.expected - STRAY)];
    return had < expected / 4 && expected - had >= errors / 2;
  });

const statusesIn = (counts: Counts, route: string | null): readonly (readonly [status: string, count: number])[] => {
  const all = Object.keys(counts).map((key) => partsOfKey(key)[0]);
  return [...new Set(all.filter(isClientError))]
    .map((status) => [status, totalIn(counts, (what, own) => what === status && (route ?? own) === own)] as const)
    .sort(([, a], [, b]) => b - a);
};

/** The client errors that are the new version's doing; null: none. `odds`: what all tests together must reach. */
export const clientErrors = (
  steps: readonly StepResponses[],
  { odds, phi, byRoute }: { readonly odds: number; readonly phi: number; readonly byRoute: boolean },
): ClientErrors | null => {
  const [canary, stable] = [addCounts(steps.map((one) => one.canary)), addCounts(steps.map((one) => one.stable))];
  const statuses = [...new Set(statusesIn(addCounts([canary, stable]), null).map(([status]) => groupOf(status)))];
  const routes = byRoute ? routesIn(stable).filter((route) => route !== '') : [];
  const selections: readonly Selection[] = [
    ...routes.map((route) => ({ route, status: null })),
    ...statuses.map((status) => ({ route: null, status })),
    { route: null, status: null },
  ];
  const found = selections.flatMap((selection) => {
    const { route, status } = selection;
    if (errorsIn(canary, selection) < FEWEST) return [];
    const tallyOf = (counts: Counts) => ({
      requests: totalOf(counts, REQUESTS),
      failures: errorsIn(counts, selection),
    });
    const compared = compareResponses(steps, tallyOf, { phi, tolerance: TOLERANCE });
    if (compared.odds < odds * selections.length) return [];
    if (status !== null && replacesAnother(steps, statuses, compared.canary.failures)) return [];
    const doubt = comeOnTop(steps, compared.canary.failures) ? ON_TOP : 0;
    if (!losesSuccesses(steps, route, doubt) && !followsWeight(steps, selection, phi, doubt)) return [];
    const [most = ''] = statusesIn(canary, route).find(([one]) => (status ?? groupOf(one)) === groupOf(one)) ?? [];
    return [{ ...compared, route, status: most }];
  });
  // A route is named where it has most of the errors.
  const most = Math.max(...found.map(excessOf));
  return found.find((one) => excessOf(one) >= 0.75 * most) ?? null;
};

const excessOf = ({ canary, stable }: Comparison): number =>
  canary.failures - canary.requests * ratio(stable.failures, stable.requests);
