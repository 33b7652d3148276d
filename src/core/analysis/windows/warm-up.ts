// Measures the warm-up of fresh pods, and allows the version under test as much.
//
// A warm-up's `extraLatency` is a curve with one value for each age group: how much longer a request takes than on
// stable, in multiples of stable's mean. With [2, 1], a pod's first 10 requests take 3 times as long, and the next 10
// twice as long. Its `failures` is the number of failures of one pod in its first requests.

import { FAILED_KEY, parseCountKey, toCountKey, WARM_UP_KEY } from '../../../base/model/count-keys.ts';
import type { MetricState } from '../../../base/model/metric.ts';
import type { PlannedCounter } from '../../../base/model/planned-metric.ts';
import type { ScrapeReading } from '../../../base/model/readings.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import {
  type AgedReading,
  FIRST_REQUESTS,
  getAgeAfterGroups,
  MAX_AGE_GROUPS,
  type PodPeriod,
  type WarmUp,
} from '../../../base/model/warm-up.ts';
import { sumBy } from '../../../base/util/sums.ts';
import type { Ms } from '../../../base/util/units.ts';
import { computeFailureRatio } from '../statistics/evidence.ts';
import { isUnnamedPod, listPodHistories, sumPeriods } from './pod-history.ts';
import { listRouteLatencies, type RouteLatency } from './route-latencies.ts';

/** No two pods warm up alike, so a pod may have this multiple of the measured warm-up. */
const WARM_UP_MARGIN = 1.5;

/**
 * The latency of new pods must be this many standard errors above the allowed one. `spread` is the
 * assumed standard deviation of one route's latency, as a share of its mean.
 */
const CONFIRMATION = { standardErrors: 2.5, spread: 2 / 3 } as const;

/**
 * Returns the factor by which the mean latencies of two groups of requests may differ by chance. This is a z-test on
 * the logarithm of their ratio. Without `referenceRequests`, the second mean is exact, and 100 requests give 1.18.
 */
export const computeSignificantFactor = (requests: number, referenceRequests = Number.POSITIVE_INFINITY): number =>
  Math.exp(CONFIRMATION.standardErrors * CONFIRMATION.spread * Math.sqrt(1 / requests + 1 / referenceRequests));

export const NO_WARM_UP: WarmUp = { extraLatency: [], failures: 0 };

const roundForStorage = (value: number): number => Number(value.toFixed(2));

/** Returns how many of a pod's next requests fall into each age group. At age 5, 20 requests give [5, 10, 5]. */
const divideAmongAgeGroups = (age: number, requests: number): readonly number[] => {
  const finalAge = age + requests;
  const requestsByGroup: number[] = [];
  let groupStart = 0;
  while (groupStart < finalAge) {
    const groups = requestsByGroup.length + 1;
    const groupEnd = groups === MAX_AGE_GROUPS ? Number.POSITIVE_INFINITY : getAgeAfterGroups(groups);
    requestsByGroup.push(Math.max(0, Math.min(groupEnd, finalAge) - Math.max(groupStart, age)));
    groupStart = groupEnd;
  }
  return requestsByGroup;
};

/** Returns a curve's value for an age group. A warm-up ends, so beyond the curve it halves with each group. */
const getExtraLatency = (extraLatency: readonly number[], group: number): number =>
  extraLatency[group] ?? (extraLatency.at(-1) ?? 0) / 2 ** (group + 1 - extraLatency.length);

/** Sums the extra latency of a pod's next requests. With the curve [2, 1], its first 15 give 10 × 2 + 5 × 1 = 25. */
export const sumExtraLatency = (extraLatency: readonly number[], age: number, requests: number): number =>
  divideAmongAgeGroups(age, requests).reduce(
    (sum, requestsInGroup, group) => sum + requestsInGroup * getExtraLatency(extraLatency, group),
    0,
  );

const combineCurves = (a: readonly number[], b: readonly number[], combine: (a: number, b: number) => number) =>
  Array.from({ length: Math.max(a.length, b.length) }, (_, group) =>
    combine(getExtraLatency(a, group), getExtraLatency(b, group)),
  );

/**
 * Returns the warm-up that this rollout's controls and the last promoted release have shown. Each age group and the
 * failures get their largest value. A route's factor comes from the latest of them that lists the route. Failures are
 * only allowed after a control, because on a quiet service a pod's first requests are most of its requests.
 */
export const getKnownWarmUp = ({ plan, analysis: { rechecks = [] } }: Rollout): WarmUp => {
  let known: WarmUp = { extraLatency: [], ...plan.serviceProfile?.warmUp, failures: 0 };
  for (const { control } of rechecks) {
    if (control?.warmUp === undefined) continue;
    const { extraLatency, routeFactors, failures } = control.warmUp;
    known = {
      extraLatency: combineCurves(known.extraLatency, extraLatency, Math.max),
      routeFactors: { ...known.routeFactors, ...routeFactors },
      failures: Math.max(known.failures, failures),
    };
  }
  return known;
};

/** Counts the failures in the scrapes that hold a pod's first requests. */
const countFirstFailures = (periods: readonly PodPeriod[]): number =>
  sumPeriods(
    periods.filter(({ age }) => age < FIRST_REQUESTS),
    'failures',
  );

/** The requests in one age group, and the sum of their extra latency. */
type AgeGroup = { readonly requests: number; readonly latency: number };

/** The last group sets the allowance of all older pods, so it joins the previous group if it has fewer requests. */
const mergeSmallLastGroup = (groups: readonly AgeGroup[]): readonly AgeGroup[] => {
  const [previous, last] = groups.slice(-2);
  if (previous === undefined || last === undefined || last.requests >= previous.requests) return groups;
  const merged = { requests: previous.requests + last.requests, latency: previous.latency + last.latency };
  return groups.toSpliced(-2, 2, merged);
};

/** Returns the curve that these periods show. A period's extra latency is spread evenly over its requests. */
const measureExtraLatency = (periods: readonly PodPeriod[]): readonly number[] => {
  const groups: AgeGroup[] = [];
  for (const period of periods)
    for (const [index, requests] of divideAmongAgeGroups(period.age, period.requests).entries()) {
      const group = groups[index] ?? { requests: 0, latency: 0 };
      const latency = (period.extraLatency * requests) / period.requests;
      groups[index] = { requests: group.requests + requests, latency: group.latency + latency };
    }
  return mergeSmallLastGroup(groups).map(({ requests, latency }) =>
    requests === 0 ? 0 : roundForStorage(Math.max(0, latency / requests)),
  );
};

/** With fewer requests, a route that was not slow may still have a warm-up. */
const MIN_ROUTE_REQUESTS = 20;

const getExtraMean = ({ canaryMean, stableMean }: RouteLatency): number => Math.max(0, canaryMean - stableMean);

/**
 * Returns the extra latency of a request on each route, as a multiple of that on all routes. Two equally busy routes
 * that are 30 ms and 10 ms slower than on stable give 1.5 and 0.5. A route with few requests is listed only if it
 * exceeds the factor that is assumed for a missing route.
 */
const measureRouteFactors = ({ podHistory, counts }: MetricState): NonNullable<WarmUp['routeFactors']> => {
  // The pod history has only the present pods, which may be a control. `counts.canary` has the whole rollout's.
  const presentPods = podHistory?.counts ?? {};
  const minRequestsForMean = 1;
  const routes = listRouteLatencies({ canary: presentPods, stable: counts?.stable ?? {} }, minRequestsForMean);
  const requests = sumBy(routes, (route) => route.canaryRequests);
  const overallExtraMean = sumBy(routes, (route) => route.canaryRequests * getExtraMean(route)) / requests;
  const overallStableMean = sumBy(routes, (route) => route.canaryRequests * route.stableMean) / requests;
  if (routes.length === 0 || overallExtraMean === 0) return {};

  const factors = new Map<string, number>();
  for (const route of routes) {
    const factor = getExtraMean(route) / overallExtraMean;
    const isAboveAssumption = factor > assumeRouteFactor(route.stableMean, overallStableMean);
    if (route.canaryRequests >= MIN_ROUTE_REQUESTS || isAboveAssumption)
      factors.set(route.route, roundForStorage(factor));
  }
  return Object.fromEntries(factors);
};

/** Returns the first scrape of an unnamed pod that joined the first ones later, or Infinity if none has. */
const findUnnamedPodAddedAt = (pods: readonly (readonly [name: string, periods: readonly PodPeriod[]])[]): Ms => {
  const firstScrapes = pods.filter(([name]) => isUnnamedPod(name)).flatMap(([, periods]) => periods[0]?.to ?? []);
  const earliest = Math.min(...firstScrapes);
  return Math.min(...firstScrapes.filter((at) => at > earliest));
};

/**
 * Lists the periods of each pod whose history begins with its first request. They end when an unnamed pod is added,
 * because a router's counts cannot tell that pod from the old ones.
 */
const listWholePodHistories = ({ podHistory }: MetricState): readonly (readonly PodPeriod[])[] => {
  const pods = Object.entries(podHistory?.periodsByPod ?? {}).filter(([, periods]) => periods[0]?.age === 0);
  const podAddedAt = findUnnamedPodAddedAt(pods);
  return pods.map(([, periods]) => periods.filter(({ to }) => to < podAddedAt)).filter(({ length }) => length > 0);
};

/** Measures the pods' curve or their failures, by the kind of metric. Returns null without their first requests. */
export const measureWarmUp = (kind: PlannedCounter['kind'], metric: MetricState): WarmUp | null => {
  const pods = listWholePodHistories(metric);
  if (pods.length === 0) return null;
  if (kind === 'latency')
    return { extraLatency: measureExtraLatency(pods.flat()), routeFactors: measureRouteFactors(metric), failures: 0 };
  const failuresPerPod = sumBy(pods, countFirstFailures) / pods.length;
  // A first scrape can hold more than a pod's first requests, but only those may fail as a warm-up.
  return { ...NO_WARM_UP, failures: Math.min(FIRST_REQUESTS, roundForStorage(failuresPerPod)) };
};

/**
 * Returns a curve without the slowness that stays, which may be that of the nodes or of the version. A warm-up may
 * outlast the rollout, so the latency is taken to fall once more by as much as it has in the last two age groups. [5,
 * 4, 3.5, 3] is thus taken to end at 2, which leaves [3, 2, 1.5, 1].
 */
const withoutLastingSlowness = (extraLatency: readonly number[]): readonly number[] => {
  const last = extraLatency.at(-1) ?? 0;
  const recentFall = Math.max(0, (extraLatency.at(-3) ?? last) - last);
  const lasting = Math.max(0, last - recentFall);
  return extraLatency.map((value) => Math.max(0, value - lasting));
};

/**
 * Returns the warm-up to store for the next release, or null if no control or earlier release has shown one. The curve
 * is the canary's own, because the canary is that release's old version, and was watched for longer than a control. It
 * is capped at what the canary was allowed. Failures are not passed on, because each release needs a control for them.
 */
export const findWarmUpForNextRelease = (rollout: Rollout): WarmUp | null => {
  const known = getKnownWarmUp(rollout);
  if (known.extraLatency.length === 0) return null;
  const spec = rollout.plan.metrics.find(({ kind, dryRun }) => kind === 'latency' && !dryRun);
  const metric = rollout.analysis.metrics.find(({ name }) => name === spec?.name);
  // If no deciding latency metric has seen the canary's first requests, the known curve stands in for its own.
  const measured = (metric && measureWarmUp('latency', metric)) ?? known;
  const extraLatency = combineCurves(
    withoutLastingSlowness(measured.extraLatency),
    known.extraLatency,
    (own, allowed) => roundForStorage(Math.min(own, WARM_UP_MARGIN * allowed)),
  );
  return { ...known, extraLatency, failures: 0 };
};

/** Returns the total extra latency that a pod's next requests may have, in multiples of stable's mean. */
export const computeLatencyAllowance = (
  warmUp: WarmUp,
  { age, requests }: Pick<PodPeriod, 'age' | 'requests'>,
): number => WARM_UP_MARGIN * sumExtraLatency(warmUp.extraLatency, age, requests);

/** Adds the allowance of a scrape's pods to its counts, from where the tests for a slowdown read it. */
const withLatencyAllowance = (warmUp: WarmUp, { reading, pods }: AgedReading): ScrapeReading => {
  const requests = reading.requests / pods.length;
  const allowance = sumBy(pods, ({ age }) => computeLatencyAllowance(warmUp, { age, requests }));
  return { ...reading, counts: { ...reading.counts, [toCountKey(WARM_UP_KEY, '')]: allowance } };
};

/** Takes `excused` failures off a scrape. Each route loses the same share of its failures. */
const withoutFailures = (reading: ScrapeReading, excused: number): ScrapeReading => {
  const [failures = 0] = reading.failures;
  const remainingShare = 1 - excused / failures;
  const counts = Object.entries(reading.counts).map(([key, count]) => [
    key,
    parseCountKey(key)[0] === FAILED_KEY ? remainingShare * count : count,
  ]);
  return { ...reading, failures: [failures - excused], counts: Object.fromEntries(counts) };
};

/**
 * Returns the scrapes without excused failures. Each pod has a budget for the scrapes with its first requests. A
 * router's scrape stands for several pods, and does not say whose failures it has. Any young pod's budget may excuse
 * them, while each pod is charged an equal part. That errs towards excusing a few more.
 */
const withoutFirstFailures = (
  warmUp: WarmUp,
  { podHistory }: MetricState,
  agedReadings: readonly AgedReading[],
): readonly ScrapeReading[] => {
  // Failures come in whole numbers, so the budget is rounded up. A measured mean of 1 allows 2.
  const allowedPerPod = Math.ceil(WARM_UP_MARGIN * warmUp.failures);
  const failuresByPod = new Map<string, number>();
  const readings: ScrapeReading[] = [];
  for (const { reading, pods } of agedReadings) {
    const [failures = 0] = reading.failures;
    let allowed = 0;
    for (const { name, age } of pods) {
      if (age >= FIRST_REQUESTS) continue;
      const earlierFailures = failuresByPod.get(name) ?? countFirstFailures(podHistory?.periodsByPod[name] ?? []);
      allowed += Math.max(0, allowedPerPod - earlierFailures);
      failuresByPod.set(name, earlierFailures + failures / pods.length);
    }
    const excused = Math.min(allowed, failures);
    readings.push(excused > 0 ? withoutFailures(reading, excused) : reading);
  }
  return readings;
};

/**
 * Returns new scrapes as they count for the evidence. Latency gets an allowance for the age of the pods, and each pod's
 * first failures are left out. `metric` must not have these scrapes in its history yet.
 */
export const allowForWarmUp = (
  warmUp: WarmUp,
  spec: PlannedCounter,
  metric: MetricState,
  agedReadings: readonly AgedReading[],
): readonly ScrapeReading[] => {
  if (spec.kind !== 'latency') return withoutFirstFailures(warmUp, metric, agedReadings);
  if (warmUp.extraLatency.length === 0) return agedReadings.map(({ reading }) => reading);
  return agedReadings.map((aged) => withLatencyAllowance(warmUp, aged));
};

const countFailuresAboveRatio = (periods: readonly PodPeriod[], ratio: number): number =>
  sumPeriods(periods, 'failures') - ratio * sumPeriods(periods, 'requests');

/**
 * Returns the mean failures per pod in their first requests, if the version's failures look like a cold start, and
 * otherwise null. They do if the pods fail more often at first than later, and that excess is at least half of all
 * failures beyond stable's rate.
 */
export const findFailuresAtStart = (metric: MetricState): number | null => {
  const pods = listPodHistories(metric);
  // A first scrape can hold many requests. If more failed than a pod has first requests, that is no cold start.
  if (pods.some((periods) => countFirstFailures(periods) > FIRST_REQUESTS)) return null;
  const periods = pods.flat();
  const first = periods.filter(({ age }) => age < FIRST_REQUESTS);
  const later = periods.filter(({ age }) => age >= FIRST_REQUESTS);

  // Without later requests the ratio is 0, so every failure at the start is an excess.
  const laterRatio = sumPeriods(later, 'failures') / Math.max(1, sumPeriods(later, 'requests'));
  const extraAtStart = countFailuresAboveRatio(first, laterRatio);
  const extraOverall = countFailuresAboveRatio(periods, computeFailureRatio(metric.total.stable));
  const isMostlyAtStart = extraAtStart > 0 && extraAtStart >= extraOverall / 2;
  return isMostlyAtStart ? sumPeriods(first, 'failures') / pods.length : null;
};

/**
 * Returns the multiple of the overall extra latency that a route may have if its warm-up was not measured. A warm-up
 * may add the same time to every route, which gives 1, or multiply every route's latency. The larger one applies.
 */
export const assumeRouteFactor = (routeMean: number, overallMean: number): number =>
  Math.max(1, routeMean / overallMean);
