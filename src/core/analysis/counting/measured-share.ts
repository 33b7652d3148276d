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
import { sumBy } from '../../../base/util/sums.ts';
import { ALL_TRAFFIC, type BasisPoints, type Ms, type VersionRole } from '../../../base/util/units.ts';
import type { PollCounts } from './counting.ts';
import { getPodFirstSeenTime } from './increments.ts';
import { listFirstPodScrapeTimes } from './step-traffic.ts';

type RequestsByVersion = ShareMeasurement['earlierRequests'];
type PolledScrapes = Pick<PollCounts, 'readings' | 'counterGap' | 'hasUnreadFirstValues'>;

const VERSIONS: readonly VersionRole[] = ['canary', 'stable'];
const NO_REQUESTS: RequestsByVersion = { canary: 0, stable: 0 };

/**
 * Estimates each version's requests in a period from the request rates of its pods. Returns zeros if a pod is missing.
 */
const estimatePeriodRequests = ({ readyPods, podTallies }: SharePeriod): RequestsByVersion => {
  const rates = { canary: 0, stable: 0 };
  for (const version of VERSIONS) {
    const pods = podTallies.filter((tally) => tally.version === version);
    if (!coversEveryPodOnce(pods, readyPods[version])) return NO_REQUESTS;
    rates[version] = sumBy(pods, ({ requests, from, to }) => requests / (to - from));
  }
  // The pod with the shortest measurement limits how precise the period is, and so how much it counts.
  const ms = Math.min(...podTallies.map(({ from, to }) => to - from));
  return { canary: rates.canary * ms, stable: rates.stable * ms };
};

/** `readyPods` is null if the series name no pods. Any tally is then enough. */
const coversEveryPodOnce = (tallies: readonly PodRequestTally[], readyPods: number | null): boolean => {
  if (readyPods === null) return tallies.length > 0;
  // More serving pods than ready ones means that a pod was replaced, and that its traffic would count twice.
  const servingPods = tallies.filter(({ requests }) => requests > 0).length;
  return tallies.length >= readyPods && servingPods <= readyPods;
};

const sumMeasuredRequests = ({ earlierRequests, period }: ShareMeasurement): RequestsByVersion => {
  const current = estimatePeriodRequests(period);
  return { canary: earlierRequests.canary + current.canary, stable: earlierRequests.stable + current.stable };
};

/** Merges each pod's consecutive tallies into one, from the start of its first to the end of its last. */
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

/** Lists the scrapes that began after `since`, and that hold all requests of a known length of time. */
const listMeasurableScrapes = (
  { cursors }: MetricState,
  version: VersionRole,
  poll: PolledScrapes | null,
  since: Ms,
): readonly PodRequestTally[] => {
  const tallies: PodRequestTally[] = [];
  for (const { pod, from, to, requests } of poll?.readings ?? []) {
    // A pod's first scrape holds the requests of an unknown length of time.
    const firstScrapeAt = getPodFirstSeenTime(cursors, version, pod) ?? 0;
    // Its second scrape lacks the requests of the series that began since the first.
    if (from === firstScrapeAt && poll?.hasUnreadFirstValues) continue;
    if (to > from && from >= Math.max(since, firstScrapeAt)) tallies.push({ version, pod, from, to, requests });
  }
  return tallies;
};

/**
 * Adds one query's scrapes to the measurement. A version's entry is null if the query had no usable data for it. A new
 * period begins if the pods or the weight have changed, or if a counter has lost requests.
 */
export const updateShareMeasurement = (
  rollout: Rollout,
  metric: MetricState,
  polls: Readonly<Record<VersionRole, PolledScrapes | null>>,
): MetricState => {
  const { observation, stage } = rollout;
  if (observation === null || stage.verifiedAt === null || hasStageFlag(stage, 'isRecheck')) return metric;
  const firstScrapes = listFirstScrapes(rollout, metric);
  const readyPods = countReadyPodsByVersion(observation, firstScrapes);
  const startPeriod = (since: Ms): SharePeriod => ({ readyPods, since, podTallies: [], talliesSincePoll: [] });
  let earlierRequests = metric.shareMeasurement?.earlierRequests ?? NO_REQUESTS;
  let period = metric.shareMeasurement?.period ?? startPeriod(stage.verifiedAt);

  const areRequestsLost = VERSIONS.some((version) => polls[version]?.counterGap === 'lost');
  const isWeightNew = stage.verifiedAt > period.since;
  if (areRequestsLost || isWeightNew || hasClusterChanged(period, observation, readyPods)) {
    if (!areRequestsLost) earlierRequests = sumMeasuredRequests({ earlierRequests, period });
    const lastNewPodAt = Math.max(...firstScrapes.canary, ...firstScrapes.stable);
    period = startPeriod(Math.max(observation.polledAt, stage.verifiedAt, lastNewPodAt));
  }

  const { since } = period;
  const newScrapes = VERSIONS.flatMap((version) => listMeasurableScrapes(metric, version, polls[version], since));
  const scrapes = [...period.talliesSincePoll, ...newScrapes];
  // A scrape is final once a later poll of the cluster has found no change.
  const finalScrapes = scrapes.filter(({ to }) => to <= observation.polledAt);
  const talliesSincePoll = scrapes.filter(({ to }) => to > observation.polledAt);
  const podTallies = mergeTalliesByPod([...period.podTallies, ...finalScrapes]);
  period = { readyPods, since, podTallies, talliesSincePoll };
  return { ...metric, shareMeasurement: { earlierRequests, period } };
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

const toCanaryShare = ({ canary, stable }: RequestsByVersion): BasisPoints | null =>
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
  const withLatest = sumMeasuredRequests({ earlierRequests, period: { ...period, podTallies } });
  const withoutLatest = sumMeasuredRequests(metric.shareMeasurement);
  const minRequests = Math.min(MIN_MEASURED_REQUESTS, (metric.step.canary.requests + metric.step.stable.requests) / 4);
  const requests = [withLatest, withoutLatest].find(({ canary, stable }) => canary + stable > minRequests);
  return requests === undefined ? null : toCanaryShare(requests);
};
