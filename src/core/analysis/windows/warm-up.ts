// Measures the warm-up of fresh pods, and allows the version under test as much.

import { FAILED_KEY, parseCountKey, toCountKey, WARM_UP_KEY } from '../../../base/model/count-keys.ts';
import type { MetricState } from '../../../base/model/metric.ts';
import type { PlannedCounter } from '../../../base/model/planned-metric.ts';
import type { ScrapeReading } from '../../../base/model/readings.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import {
  type AgedReading,
  FIRST_REQUESTS,
  MAX_AGE_GROUPS,
  type PodPeriod,
  type WarmUp,
} from '../../../base/model/warm-up.ts';
import { sumBy } from '../../../base/util/sums.ts';
import { computeFailureRatio } from '../statistics/evidence.ts';
import { isUnnamedPod, listPodHistories, sumPeriods } from './pod-history.ts';
import { listRouteLatencies } from './route-latencies.ts';

/** No two pods warm up alike, so a pod may have this multiple of the measured warm-up. */
const WARM_UP_MARGIN = 1.5;

/**
 * The latency of new pods must be this many standard errors above the allowed one. `spread` is the
 * assumed standard deviation of one route's latency, as a share of its mean.
 */
const CONFIRMATION = { standardErrors: 2.5, spread: 2 / 3 } as const;

/** Returns the factor by which the latencies of two groups of requests may differ by chance. */
export const computeSignificantFactor = (requests: number, referenceRequests = Number.POSITIVE_INFINITY): number =>
  Math.exp(CONFIRMATION.standardErrors * CONFIRMATION.spread * Math.sqrt(1 / requests + 1 / referenceRequests));

export const NO_WARM_UP: WarmUp = { extraLatency: [], failures: 0 };

/** Returns how many of the requests that follow a pod's age fall into each age group. */
const divideAmongAgeGroups = (age: number, requests: number): readonly number[] => {
  const shares: number[] = [];
  for (let group = 0, start = 0; start < age + requests; group += 1) {
    const end = group === MAX_AGE_GROUPS - 1 ? Number.POSITIVE_INFINITY : FIRST_REQUESTS * 2 ** group;
    shares.push(Math.max(0, Math.min(end, age + requests) - Math.max(start, age)));
    start = end;
  }
  return shares;
};

/** A warm-up ends. Beyond the measured ages, it is taken to halve with each age group. */
const getExtraLatency = (extraLatency: readonly number[], group: number): number =>
  extraLatency[group] ?? (extraLatency.at(-1) ?? 0) / 2 ** (group + 1 - extraLatency.length);

/** Sums the extra latency of the requests that follow a pod's age, in multiples of stable's mean. */
export const sumExtraLatency = (extraLatency: readonly number[], age: number, requests: number): number =>
  divideAmongAgeGroups(age, requests).reduce(
    (sum, share, group) => sum + share * getExtraLatency(extraLatency, group),
    0,
  );

const combineCurves = (a: readonly number[], b: readonly number[], combine: (a: number, b: number) => number) =>
  Array.from({ length: Math.max(a.length, b.length) }, (_, group) =>
    combine(getExtraLatency(a, group), getExtraLatency(b, group)),
  );

/**
 * Returns the warm-up that this rollout's controls or the last promoted release have shown. Failures are only allowed
 * after a control, because on a quiet service a pod's first requests are most of its requests.
 */
export const getKnownWarmUp = ({ plan, analysis: { rechecks = [] } }: Rollout): WarmUp => {
  let known: WarmUp = { extraLatency: [], ...plan.serviceProfile?.warmUp, failures: 0 };
  for (const { extraLatency, routeFactors, failures } of rechecks.flatMap(({ control }) => control?.warmUp ?? []))
    known = {
      extraLatency: combineCurves(known.extraLatency, extraLatency, Math.max),
      routeFactors: { ...known.routeFactors, ...routeFactors },
      failures: Math.max(known.failures, failures),
    };
  return known;
};

/** Counts the failures in the scrapes that hold a pod's first requests. */
export const countFirstFailures = (periods: readonly PodPeriod[]): number =>
  sumPeriods(
    periods.filter(({ age }) => age < FIRST_REQUESTS),
    'failures',
  );

const measureExtraLatency = (periods: readonly PodPeriod[]): readonly number[] => {
  const [requests, latencies]: [number[], number[]] = [[], []];
  for (const period of periods)
    for (const [group, share] of divideAmongAgeGroups(period.age, period.requests).entries()) {
      requests[group] = (requests[group] ?? 0) + share;
      latencies[group] = (latencies[group] ?? 0) + (period.extraLatency * share) / period.requests;
    }
  // The allowance of all older pods follows from the last group, so it must not rest on a few requests.
  if ((requests.at(-1) ?? 0) < (requests.at(-2) ?? 0))
    for (const sums of [requests, latencies]) sums.push((sums.pop() ?? 0) + (sums.pop() ?? 0));
  return requests.map((count, group) => count && Number(Math.max(0, (latencies[group] ?? 0) / count).toFixed(2)));
};

/** With fewer requests, a route that was not slow may still have a warm-up. */
const MIN_ROUTE_REQUESTS = 20;

/** Measures how the pods' extra latency is divided among the routes. */
const measureRouteFactors = ({ podHistory, counts }: MetricState): NonNullable<WarmUp['routeFactors']> => {
  const routes = listRouteLatencies({ canary: podHistory?.counts ?? {}, stable: counts?.stable ?? {} }, 1);
  const sumRoutes = (getValue: (route: (typeof routes)[number]) => number): number =>
    sumBy(routes, (route) => route.canaryRequests * getValue(route));
  const extraLatency = sumRoutes(({ canaryMean, stableMean }) => Math.max(0, canaryMean - stableMean));
  const meanLatency = sumRoutes(({ stableMean }) => stableMean) / sumRoutes(() => 1);
  const factors: [string, number][] = [];
  for (const { route, canaryRequests, canaryMean, stableMean } of extraLatency > 0 ? routes : []) {
    const factor = (Math.max(0, canaryMean - stableMean) * sumRoutes(() => 1)) / extraLatency;
    if (canaryRequests >= MIN_ROUTE_REQUESTS || factor > assumeRouteFactor(stableMean, meanLatency))
      factors.push([route, Number(factor.toFixed(2))]);
  }
  return Object.fromEntries(factors);
};

/** Measures the warm-up of the pods in a metric's history. Returns null if the history lacks their first requests. */
export const measureWarmUp = (kind: PlannedCounter['kind'], metric: MetricState): WarmUp | null => {
  const histories = Object.entries(metric.podHistory?.periodsByPod ?? {}).filter(([, [first]]) => first?.age === 0);
  // A router's counts cannot tell an old pod from one that was added later, so they count only until then.
  const startTimes = histories.flatMap(([name, [first]]) => (isUnnamedPod(name) && first ? [first.to] : []));
  const mixedFrom = Math.min(...startTimes.filter((at) => at > Math.min(...startTimes)));
  const pods = histories
    .map(([, periods]) => periods.filter(({ to }) => to < mixedFrom))
    .filter((periods) => periods.length > 0);
  if (pods.length === 0) return null;
  if (kind === 'latency')
    return { extraLatency: measureExtraLatency(pods.flat()), routeFactors: measureRouteFactors(metric), failures: 0 };
  const failures = sumBy(pods, (periods) => countFirstFailures(periods)) / pods.length;
  return { ...NO_WARM_UP, failures: Math.min(FIRST_REQUESTS, Number(failures.toFixed(2))) };
};

/**
 * Returns the warm-up to store for the next release, or null if the service has none. The canary is that release's old
 * version, and was watched for longer than a control. It never stores more than it was allowed.
 */
export const findWarmUpForNextRelease = (rollout: Rollout): WarmUp | null => {
  const known = getKnownWarmUp(rollout);
  if (known.extraLatency.length === 0) return null;
  const { name } = rollout.plan.metrics.find(({ kind, dryRun }) => kind === 'latency' && !dryRun) ?? {};
  const metric = rollout.analysis.metrics.find((candidate) => candidate.name === name);
  // Slowness that stays may be that of the nodes, or of this version. It must not excuse the next one. A warm-up may
  // outlast the rollout, so the latency is taken to fall once more by as much as it has in the last two age groups.
  const { extraLatency } = (metric && measureWarmUp('latency', metric)) ?? known;
  const last = extraLatency.at(-1) ?? 0;
  const lasting = Math.max(0, last - Math.max(0, (extraLatency.at(-3) ?? last) - last));
  const own = extraLatency.map((value) => Math.max(0, value - lasting));
  const limit = (value: number, allowed: number): number =>
    Number(Math.min(value, WARM_UP_MARGIN * allowed).toFixed(2));
  return { ...known, extraLatency: combineCurves(own, known.extraLatency, limit), failures: 0 };
};

/** Returns the extra latency that some requests of a pod may have, in multiples of stable's mean. */
export const computeLatencyAllowance = (
  warmUp: WarmUp,
  { age, requests }: Pick<PodPeriod, 'age' | 'requests'>,
): number => WARM_UP_MARGIN * sumExtraLatency(warmUp.extraLatency, age, requests);

const withLatencyAllowance = (warmUp: WarmUp, { reading, pods }: AgedReading): ScrapeReading => {
  const requests = reading.requests / pods.length;
  const allowance = sumBy(pods, ({ age }) => computeLatencyAllowance(warmUp, { age, requests }));
  return { ...reading, counts: { ...reading.counts, [toCountKey(WARM_UP_KEY, '')]: allowance } };
};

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
 * Returns new scrapes as they count for the evidence. Latency gets an allowance for the age of the pods, and each pod's
 * first failures are left out. `metric` must not have these scrapes in its history yet.
 */
export const allowForWarmUp = (
  warmUp: WarmUp,
  spec: PlannedCounter,
  metric: MetricState,
  agedReadings: readonly AgedReading[],
): readonly ScrapeReading[] => {
  if (spec.kind === 'latency')
    return agedReadings.map((aged) =>
      warmUp.extraLatency.length === 0 ? aged.reading : withLatencyAllowance(warmUp, aged),
    );
  const allowed = Math.ceil(WARM_UP_MARGIN * warmUp.failures);
  const failuresByPod = new Map<string, number>();
  return agedReadings.map(({ reading, pods }) => {
    const [failures = 0] = reading.failures;
    let excused = 0;
    for (const { name } of pods.filter(({ age }) => age < FIRST_REQUESTS)) {
      const earlier = failuresByPod.get(name) ?? countFirstFailures(metric.podHistory?.periodsByPod[name] ?? []);
      excused += Math.max(0, allowed - earlier);
      failuresByPod.set(name, earlier + failures / pods.length);
    }
    return Math.min(excused, failures) > 0 ? withoutFailures(reading, Math.min(excused, failures)) : reading;
  });
};

/**
 * Returns the failures per pod if a few failures at the pods' start make up at least half of those that the version has
 * beyond stable's rate. Otherwise returns null.
 */
export const findFailuresAtStart = (metric: MetricState): number | null => {
  const pods = listPodHistories(metric);
  if (pods.some((periods) => countFirstFailures(periods) > FIRST_REQUESTS)) return null;
  const { first = [], later = [] } = Object.groupBy(pods.flat(), ({ age }) =>
    age < FIRST_REQUESTS ? 'first' : 'later',
  );
  const countFailuresAbove = (periods: readonly PodPeriod[], ratio: number): number =>
    sumPeriods(periods, 'failures') - ratio * sumPeriods(periods, 'requests');
  const laterRatio = sumPeriods(later, 'failures') / Math.max(1, sumPeriods(later, 'requests'));
  const atStart = countFailuresAbove(first, laterRatio);
  const beyondStable = countFailuresAbove([...first, ...later], computeFailureRatio(metric.total.stable));
  return atStart > 0 && 2 * atStart >= beyondStable ? sumPeriods(first, 'failures') / pods.length : null;
};

/** A warm-up that was not measured on a route may add as much there as elsewhere, or multiply its latency as much. */
export const assumeRouteFactor = (routeMean: number, overallMean: number): number =>
  Math.max(1, routeMean / overallMean);
