// Records how each pod of the version under test has fared since its first request.

import type { MetricState } from '../../../base/model/metric.ts';
import type { PlannedCounter } from '../../../base/model/planned-metric.ts';
import { MAX_TRACKED_PODS } from '../../../base/model/pod-health.ts';
import { addRouteCounts, type ScrapeReading } from '../../../base/model/readings.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import type { AgedReading, PodPeriod } from '../../../base/model/warm-up.ts';
import { sumBy } from '../../../base/util/sums.ts';
import { getOtherVersion } from '../../../base/util/units.ts';
import { createLatencyRater } from './latency-profiles.ts';

/** The entries for pods that the series do not name begin with this character, which no pod name has. */
const UNNAMED_POD_PREFIX = '#';

export const isUnnamedPod = (name: string): boolean => name.startsWith(UNNAMED_POD_PREFIX);

const listUnnamedPods = (count: number): readonly string[] =>
  Array.from({ length: Math.min(count, MAX_TRACKED_PODS) }, (_, index) => `${UNNAMED_POD_PREFIX}${index}`);

/**
 * Adds each new scrape's requests to the age of its pod, and returns each scrape with the ages before it. A scrape that
 * does not name a pod of the version, such as a router's, is divided evenly among one unnamed entry per ready pod. So
 * is that of a pod beyond `MAX_TRACKED_PODS`, which keeps the saved state small.
 */
export const trackPodAges = (
  { plan: { target }, observation }: Pick<Rollout, 'plan' | 'observation'>,
  { podAges: before, versionUnderTest }: MetricState,
  readings: readonly ScrapeReading[],
): Pick<MetricState, 'podAges'> & { readonly agedReadings: readonly AgedReading[] } => {
  const podPrefix = `${versionUnderTest === 'canary' ? target.canaryDeployment : target.deployment}-`;
  // Without a pod status, the last known count applies. Requests need an entry even if no pod is known to be ready.
  const readyPods = Math.max(1, observation?.[versionUnderTest]?.ready ?? before?.readyPods ?? 1);

  const progress = new Map(Object.entries(before?.progressByPod ?? {}));
  const agedReadings: AgedReading[] = [];
  for (const reading of readings) {
    const { pod } = reading;
    const isNamed = pod?.startsWith(podPrefix) === true && (progress.has(pod) || progress.size < MAX_TRACKED_PODS);
    const names = isNamed ? [pod] : listUnnamedPods(readyPods);
    const pods = names.map((name) => ({ name, age: progress.get(name)?.requests ?? 0 }));
    agedReadings.push({ reading, pods });
    // A pod's warm-up begins with its first user, and not with its first scrape.
    if (reading.requests <= 0) continue;
    const requestsPerPod = reading.requests / pods.length;
    for (const { name, age } of pods)
      progress.set(name, { since: progress.get(name)?.since ?? reading.from, requests: age + requestsPerPod });
  }
  return { podAges: { readyPods, progressByPod: Object.fromEntries(progress) }, agedReadings };
};

/** A period absorbs the next scrape while its requests are below this share of its pod's age. */
const MIN_PERIOD_SHARE = 1 / 8;

/** Appends a period, or merges it into a small last one. Periods so grow with age, which keeps the history short. */
const appendPeriod = (periods: readonly PodPeriod[], next: PodPeriod): readonly PodPeriod[] => {
  const last = periods.at(-1);
  if (last === undefined || last.requests >= MIN_PERIOD_SHARE * last.age) return [...periods, next];
  return periods.with(-1, {
    ...last,
    to: next.to,
    requests: last.requests + next.requests,
    failures: last.failures + next.failures,
    extraLatency: last.extraLatency + next.extraLatency,
    relativeLatency: last.relativeLatency + next.relativeLatency,
  });
};

const NO_LATENCY = { extraLatency: 0, relativeLatency: 0 };

/**
 * Returns the pod history with one more period for each scrape and pod. Latency is measured against the other version,
 * whose recent scrapes are `referenceReadings`. Until that version has had enough requests, scrapes wait in `unrated`.
 * An error metric (`counted`) has no latency to measure, so its scrapes never wait.
 */
export const updatePodHistory = (
  spec: PlannedCounter,
  { podHistory, counts, versionUnderTest }: MetricState,
  agedReadings: readonly AgedReading[],
  referenceReadings: readonly ScrapeReading[],
): MetricState['podHistory'] => {
  const unrated = [...(podHistory?.unrated ?? []), ...agedReadings.filter(({ reading }) => reading.requests > 0)];
  if (unrated.length === 0) return podHistory;
  const periodsByPod = { ...podHistory?.periodsByPod };
  // The counts by route need no reference, so they take each scrape when it is new, even if it stays unrated.
  const ownCounts = addRouteCounts([podHistory?.counts ?? {}, ...agedReadings.map(({ reading }) => reading.counts)]);
  const recentReference = addRouteCounts(referenceReadings.map((reading) => reading.counts));
  const referenceHistory = counts?.[getOtherVersion(versionUnderTest)] ?? {};
  const rateLatency =
    spec.kind === 'counted' ? () => NO_LATENCY : createLatencyRater(recentReference, referenceHistory);
  if (rateLatency === null) return { periodsByPod, counts: ownCounts, unrated };

  for (const { reading, pods } of unrated) {
    const { extraLatency, relativeLatency } = rateLatency(reading.counts);
    const period = {
      from: reading.from,
      to: reading.to,
      requests: reading.requests / pods.length,
      // An error metric has one failure count. A latency metric's first is that of the requests above its first bound.
      failures: (reading.failures[0] ?? 0) / pods.length,
      extraLatency: extraLatency / pods.length,
      relativeLatency: relativeLatency / pods.length,
    };
    for (const { name, age } of pods) periodsByPod[name] = appendPeriod(periodsByPod[name] ?? [], { ...period, age });
  }
  return { periodsByPod, counts: ownCounts, unrated: [] };
};

export const listPodHistories = ({ podHistory }: Pick<MetricState, 'podHistory'>): readonly (readonly PodPeriod[])[] =>
  Object.values(podHistory?.periodsByPod ?? {});

/** Both latency fields are sums over requests, in multiples of stable's mean. Divide by `requests` for a mean. */
export const sumPeriods = (
  periods: readonly PodPeriod[],
  field: 'requests' | 'failures' | 'extraLatency' | 'relativeLatency',
): number => sumBy(periods, (period) => period[field]);
