// Measures the warm-up of fresh pods, and allows the version under test as much.

import { FAILED_KEY, parseCountKey, toCountKey, WARM_UP_KEY } from '../../../base/model/count-keys.ts';
import type { MetricState } from '../../../base/model/metric.ts';
import type { ScrapeReading } from '../../../base/model/readings.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import {
  type AgedReading,
  FIRST_REQUESTS,
  MAX_AGE_GROUPS,
  type PodPeriod,
  type WarmUp,
} from '../../../base/model/warm-up.ts';
import { computeFailureRatio } from '../comparison/evidence.ts';
import type { EvidenceSpec } from '../comparison/verdict.ts';
import { isUnnamedPod, listPodHistories, sumPeriods } from './pod-history.ts';

/** No two pods warm up alike, so a pod may have this multiple of the measured warm-up. */
const WARM_UP_MARGIN = 1.5;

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
const getExtraLatency = ({ extraLatency }: WarmUp, group: number): number =>
  extraLatency[group] ?? (extraLatency.at(-1) ?? 0) / 2 ** (group + 1 - extraLatency.length);

const combineWarmUps = (a: WarmUp, b: WarmUp, combine: (a: number, b: number) => number): WarmUp => ({
  extraLatency: Array.from({ length: Math.max(a.extraLatency.length, b.extraLatency.length) }, (_, group) =>
    combine(getExtraLatency(a, group), getExtraLatency(b, group)),
  ),
  failures: combine(a.failures, b.failures),
});

/** Returns the warm-up that this rollout's controls or the last promoted release have shown. */
export const getKnownWarmUp = ({ plan, analysis: { rechecks = [] } }: Rollout): WarmUp =>
  rechecks.reduce(
    (known, { control }) => (control?.warmUp === undefined ? known : combineWarmUps(known, control.warmUp, Math.max)),
    plan.serviceProfile?.warmUp ?? NO_WARM_UP,
  );

/** Counts the failures in the scrapes that hold a pod's first requests. */
export const countFirstFailures = (periods: readonly PodPeriod[]): number =>
  sumPeriods(
    periods.filter(({ age }) => age < FIRST_REQUESTS),
    'failures',
  );

const measureExtraLatency = (periods: readonly PodPeriod[]): readonly number[] => {
  const groups: { requests: number; extraLatency: number }[] = [];
  for (const { age, requests, extraLatency } of periods) {
    for (const [index, share] of divideAmongAgeGroups(age, requests).entries()) {
      const group = groups[index] ?? { requests: 0, extraLatency: 0 };
      groups[index] = {
        requests: group.requests + share,
        extraLatency: group.extraLatency + (extraLatency * share) / requests,
      };
    }
  }
  // The allowance of all older pods follows from the last group, so it must not rest on a few requests.
  const [previous, last] = groups.slice(-2);
  if (previous !== undefined && last !== undefined && last.requests < previous.requests)
    groups.splice(-2, 2, {
      requests: previous.requests + last.requests,
      extraLatency: previous.extraLatency + last.extraLatency,
    });
  return groups.map(({ requests, extraLatency }) =>
    requests === 0 ? 0 : Number(Math.max(0, extraLatency / requests).toFixed(2)),
  );
};

/** Measures the warm-up of the pods in a metric's history. Returns null if the history lacks their first requests. */
export const measureWarmUp = (kind: EvidenceSpec['kind'], metric: MetricState): WarmUp | null => {
  const histories = Object.entries(metric.podHistory?.periodsByPod ?? {}).filter(([, [first]]) => first?.age === 0);
  // A router's counts cannot tell an old pod from one that was added later, so they count only until then.
  const startTimes = histories.flatMap(([name, [first]]) => (isUnnamedPod(name) && first ? [first.to] : []));
  const mixedFrom = Math.min(...startTimes.filter((at) => at > Math.min(...startTimes)));
  const pods = histories
    .map(([, periods]) => periods.filter(({ to }) => to < mixedFrom))
    .filter((periods) => periods.length > 0);
  if (pods.length === 0) return null;
  if (kind === 'latency') return { ...NO_WARM_UP, extraLatency: measureExtraLatency(pods.flat()) };
  const failures = pods.reduce((sum, periods) => sum + countFirstFailures(periods), 0) / pods.length;
  return { ...NO_WARM_UP, failures: Math.min(FIRST_REQUESTS, Number(failures.toFixed(2))) };
};

/**
 * Returns the warm-up to store for the next release, or null if the service has none. The canary is that release's old
 * version, and was watched for longer than a control. It never stores more than it was allowed.
 */
export const findWarmUpForNextRelease = (rollout: Rollout): WarmUp | null => {
  const known = getKnownWarmUp(rollout);
  if (known === NO_WARM_UP) return null;
  const measured: { latency?: WarmUp; counted?: WarmUp } = {};
  for (const spec of rollout.plan.metrics) {
    const metric = rollout.analysis.metrics.find(({ name }) => name === spec.name);
    if (spec.kind === 'measured' || spec.dryRun || metric === undefined) continue;
    const warmUp = measureWarmUp(spec.kind, metric);
    if (warmUp !== null) measured[spec.kind] = combineWarmUps(measured[spec.kind] ?? NO_WARM_UP, warmUp, Math.max);
  }
  // Slowness that stays may be that of the nodes, or of this version. It must not excuse the next one. A warm-up may
  // outlast the rollout, so the latency is taken to fall once more by as much as it has in the last two age groups.
  const { extraLatency } = measured.latency ?? known;
  const last = extraLatency.at(-1) ?? 0;
  const lasting = Math.max(0, last - Math.max(0, (extraLatency.at(-3) ?? last) - last));
  const own = {
    extraLatency: extraLatency.map((value) => Math.max(0, value - lasting)),
    failures: (measured.counted ?? known).failures,
  };
  return combineWarmUps(own, known, (value, limit) => Number(Math.min(value, WARM_UP_MARGIN * limit).toFixed(2)));
};

/** Returns the extra latency that some requests of a pod may have, in multiples of stable's mean. */
export const computeLatencyAllowance = (
  warmUp: WarmUp,
  { age, requests }: Pick<PodPeriod, 'age' | 'requests'>,
): number =>
  divideAmongAgeGroups(age, requests).reduce(
    (sum, share, group) => sum + WARM_UP_MARGIN * share * getExtraLatency(warmUp, group),
    0,
  );

const withLatencyAllowance = (warmUp: WarmUp, { reading, pods }: AgedReading): ScrapeReading => {
  const requests = reading.requests / pods.length;
  const allowance = pods.reduce((sum, { age }) => sum + computeLatencyAllowance(warmUp, { age, requests }), 0);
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
  spec: EvidenceSpec,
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
