// Measures the canary's share of the traffic for the reports.
//
// A new pod gets requests some seconds before its first scrape, and takes them from the other pods of its version. The
// share is therefore measured only in periods with a fixed number of ready pods, each of which has been scraped.
//
// The cluster is polled only every few seconds. If a poll finds that the pods or the route have changed, the scrapes
// since the previous poll are discarded.

import type { MetricState } from '../../../base/model/metric.ts';
import type { Observation } from '../../../base/model/observation.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import type { PodRequestTally, ShareMeasurement, SharePeriod } from '../../../base/model/share.ts';
import { hasStageFlag } from '../../../base/model/stages.ts';
import { ALL_TRAFFIC, type BasisPoints, type Ms, type VersionRole } from '../../../base/util/units.ts';
import type { PollCounts } from './counting.ts';
import { getPodFirstSeenTime } from './increments.ts';
import { listFirstPodScrapeTimes } from './step-traffic.ts';

const VERSIONS: readonly VersionRole[] = ['canary', 'stable'];
const NO_REQUESTS: ShareMeasurement['earlierRequests'] = { canary: 0, stable: 0 };

/**
 * Estimates each version's requests in a period from the request rates of its pods. Returns zeros if a pod is missing.
 */
const estimatePeriodRequests = ({ readyPods: ready, podTallies }: SharePeriod): ShareMeasurement['earlierRequests'] => {
  const rates = { canary: 0, stable: 0 };
  for (const version of VERSIONS) {
    const pods = podTallies.filter((tally) => tally.version === version);
    const servingPods = pods.filter(({ requests }) => requests > 0).length;
    const readyPods = ready[version];
    // More serving pods than ready ones means that a pod was replaced, and that its traffic would count twice.
    if (readyPods === null ? pods.length === 0 : pods.length < readyPods || servingPods > readyPods) return NO_REQUESTS;
    for (const { requests, from, to } of pods) rates[version] += requests / (to - from);
  }
  // The pod with the shortest measurement limits how precise the period is, and so how much it counts.
  const ms = Math.min(...podTallies.map(({ from, to }) => to - from));
  return { canary: rates.canary * ms, stable: rates.stable * ms };
};

const sumMeasuredRequests = ({ earlierRequests, period }: ShareMeasurement): ShareMeasurement['earlierRequests'] => {
  const current = estimatePeriodRequests(period);
  return { canary: earlierRequests.canary + current.canary, stable: earlierRequests.stable + current.stable };
};

const mergeTalliesByPod = (tallies: readonly PodRequestTally[]): readonly PodRequestTally[] => {
  const merged = new Map<string, PodRequestTally>();
  for (const tally of tallies) {
    const key = `${tally.version}|${tally.pod}`;
    const { from, requests } = merged.get(key) ?? { from: tally.from, requests: 0 };
    merged.set(key, { ...tally, from, requests: requests + tally.requests });
  }
  return [...merged.values()];
};

/**
 * Counts a version's ready pods, or returns null if the series do not name them. The cluster is polled rarely during a
 * step, so a pod that was first scraped since the last poll counts too.
 */
const countReadyPods = (observation: Observation, version: VersionRole, firstScrapes: readonly Ms[]): number | null => {
  if (firstScrapes.length === 0) return null;
  const { ready = 0, replicas = 0 } = observation[version] ?? {};
  const newPods = firstScrapes.filter((at) => at > observation.polledAt).length;
  return Math.max(ready, Math.min(replicas, firstScrapes.length, ready + newPods));
};

const listFirstScrapes = (rollout: Rollout, metric: MetricState): Readonly<Record<VersionRole, readonly Ms[]>> => ({
  canary: listFirstPodScrapeTimes(rollout, metric, 'canary'),
  stable: listFirstPodScrapeTimes(rollout, metric, 'stable'),
});

const countReadyPodsByVersion = (
  observation: Observation,
  firstScrapes: ReturnType<typeof listFirstScrapes>,
): SharePeriod['readyPods'] => ({
  canary: countReadyPods(observation, 'canary', firstScrapes.canary),
  stable: countReadyPods(observation, 'stable', firstScrapes.stable),
});

const hasClusterChanged = (period: SharePeriod, observation: Observation, ready: SharePeriod['readyPods']): boolean =>
  !observation.hasDesiredTraffic ||
  VERSIONS.some((version) => (period.readyPods[version] ?? ready[version]) !== ready[version]);

/** Adds one query's scrapes to the measurement. A version's entry is null if the query had no usable data for it. */
export const updateShareMeasurement = (
  rollout: Rollout,
  metric: MetricState,
  polls: Readonly<Record<VersionRole, Pick<PollCounts, 'readings' | 'counterGap' | 'hasUnreadFirstValues'> | null>>,
): MetricState => {
  const { observation, stage } = rollout;
  if (observation === null || stage.verifiedAt === null || hasStageFlag(stage, 'isRecheck')) return metric;
  const firstScrapes = listFirstScrapes(rollout, metric);
  const readyPods = countReadyPodsByVersion(observation, firstScrapes);
  const before = metric.shareMeasurement;
  let earlierRequests = before?.earlierRequests ?? NO_REQUESTS;
  let period = before?.period ?? { readyPods, since: stage.verifiedAt, podTallies: [], talliesSincePoll: [] };
  const areRequestsLost = VERSIONS.some((version) => polls[version]?.counterGap === 'lost');
  if (hasClusterChanged(period, observation, readyPods) || areRequestsLost || stage.verifiedAt > period.since) {
    if (!areRequestsLost) earlierRequests = sumMeasuredRequests({ earlierRequests, period });
    const since = Math.max(observation.polledAt, stage.verifiedAt, ...firstScrapes.canary, ...firstScrapes.stable);
    period = { readyPods, since, podTallies: [], talliesSincePoll: [] };
  }

  const scrapes = [...period.talliesSincePoll];
  for (const version of VERSIONS) {
    for (const { pod, from, to, requests } of polls[version]?.readings ?? []) {
      // A pod's first scrape holds the requests of an unknown length of time.
      const firstScrapeAt = getPodFirstSeenTime(metric.cursors, `pod|${version}`, pod) ?? 0;
      // Its second scrape lacks the requests of the series that began since the first.
      if (from === firstScrapeAt && polls[version]?.hasUnreadFirstValues) continue;
      if (to > from && from >= Math.max(period.since, firstScrapeAt))
        scrapes.push({ version, pod, from, to, requests });
    }
  }
  const isConfirmed = ({ to }: PodRequestTally): boolean => to <= observation.polledAt;
  const podTallies = mergeTalliesByPod([...period.podTallies, ...scrapes.filter(isConfirmed)]);
  const talliesSincePoll = scrapes.filter((scrape) => !isConfirmed(scrape));
  return {
    ...metric,
    shareMeasurement: { earlierRequests, period: { readyPods, since: period.since, podTallies, talliesSincePoll } },
  };
};

/** True if the last poll found a change, or a pod that is starting and may have become ready since. */
const mayClusterHaveChanged = (rollout: Rollout, metric: MetricState, period: SharePeriod): boolean => {
  const { observation } = rollout;
  if (observation === null) return true;
  const ready = countReadyPodsByVersion(observation, listFirstScrapes(rollout, metric));
  const isPodStarting = VERSIONS.some(
    (version) => (ready[version] ?? Infinity) < (observation[version]?.replicas ?? 0),
  );
  return isPodStarting || hasClusterChanged(period, observation, ready);
};

const toCanaryShare = ({ canary, stable }: ShareMeasurement['earlierRequests']): BasisPoints | null =>
  canary + stable === 0 ? null : Math.round((ALL_TRAFFIC * canary) / (canary + stable));

const MAX_SHARE_UNCERTAINTY: BasisPoints = 200;

/** Probes do not follow the weight, so the share is unknown if it depends on whether the app counts them. */
const doesShareDependOnProbes = ({ step: { canary, stable } }: MetricState): boolean => {
  const withoutProbes = toCanaryShare({ canary: canary.requests, stable: stable.requests });
  const withProbes = toCanaryShare({
    canary: canary.requests + (canary.assumedProbes?.requests ?? 0),
    stable: stable.requests + (stable.assumedProbes?.requests ?? 0),
  });
  return Math.abs((withProbes ?? 0) - (withoutProbes ?? 0)) > MAX_SHARE_UNCERTAINTY;
};

/** Chance moves the share among fewer requests by many points, so it must not stand for a step that had far more. */
const MIN_MEASURED_REQUESTS = 250;

/** Returns the canary's share of the requests at the current weight, or null if no period could be measured. */
export const computeMeasuredShare = (rollout: Rollout, metric: MetricState): BasisPoints | null => {
  if (metric.shareMeasurement === undefined || doesShareDependOnProbes(metric)) return null;
  const { earlierRequests, period } = metric.shareMeasurement;
  // A step does not wait for another poll, so its last scrapes count unless the cluster may have changed.
  const latest = mayClusterHaveChanged(rollout, metric, period) ? [] : period.talliesSincePoll;
  const podTallies = mergeTalliesByPod([...period.podTallies, ...latest]);
  const measurements = [{ earlierRequests, period: { ...period, podTallies } }, metric.shareMeasurement];
  const minRequests = Math.min(MIN_MEASURED_REQUESTS, (metric.step.canary.requests + metric.step.stable.requests) / 4);
  const requests = measurements.map(sumMeasuredRequests).find(({ canary, stable }) => canary + stable > minRequests);
  return toCanaryShare(requests ?? NO_REQUESTS);
};
