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
/** The time of each pod's first scrape. The lists are empty if the series name no pods. */
type FirstScrapes = Readonly<Record<VersionRole, readonly Ms[]>>;
type PolledScrapes = Pick<PollCounts, 'readings' | 'counterGap' | 'hasUnreadFirstValues'>;

const VERSIONS: readonly VersionRole[] = ['canary', 'stable'];
const NO_REQUESTS: RequestsByVersion = { canary: 0, stable: 0 };

/** Estimates each version's requests in a period from its pods' request rates. Returns zeros if a pod is missing. */
const estimatePeriodRequests = ({ readyPods, podTallies }: SharePeriod): RequestsByVersion => {
  if (podTallies.length === 0) return NO_REQUESTS;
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

/** True if a version has a tally for each ready pod. If the series name no pods (null), any tally is enough. */
const coversEveryPodOnce = (tallies: readonly PodRequestTally[], readyPods: number | null): boolean => {
  if (readyPods === null) return tallies.length > 0;
  // More serving pods than ready ones means that a pod was replaced, and that its traffic would count twice.
  const servingPods = tallies.filter(({ requests }) => requests > 0).length;
  return tallies.length >= readyPods && servingPods <= readyPods;
};

/** Returns each version's requests in all periods of the step, without the provisional scrapes. */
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
  // A newly scraped pod may already be among the ready ones, so the sum is limited to pods that exist and were scraped.
  const maxPods = Math.min(replicas, firstScrapes.length);
  return Math.max(ready, Math.min(maxPods, ready + newPods));
};

const listFirstScrapes = (rollout: Rollout, metric: MetricState): FirstScrapes => ({
  canary: listFirstPodScrapeTimes(rollout, metric, 'canary'),
  stable: listFirstPodScrapeTimes(rollout, metric, 'stable'),
});

const countReadyPodsByVersion = (observation: Observation, firstScrapes: FirstScrapes): SharePeriod['readyPods'] => ({
  canary: countReadyPods(observation, 'canary', firstScrapes.canary),
  stable: countReadyPods(observation, 'stable', firstScrapes.stable),
});

/** True if the route is not the desired one, or if a known number of ready pods differs from the period's. */
const hasClusterChanged = (period: SharePeriod, observation: Observation, ready: SharePeriod['readyPods']): boolean =>
  !observation.hasDesiredTraffic ||
  VERSIONS.some((version) => (period.readyPods[version] ?? ready[version]) !== ready[version]);

/** A pod whose first scrape is not known is taken to have always been scraped. */
const UNKNOWN_FIRST_SCRAPE: Ms = 0;

/** Lists the scrapes that began after `since`, and that hold all requests of a known length of time. */
const listMeasurableScrapes = (
  { cursors }: MetricState,
  version: VersionRole,
  poll: PolledScrapes | null,
  since: Ms,
): readonly PodRequestTally[] => {
  if (poll === null) return [];
  const tallies: PodRequestTally[] = [];
  for (const { pod, from, to, requests } of poll.readings) {
    const firstScrapeAt = getPodFirstSeenTime(cursors, version, pod) ?? UNKNOWN_FIRST_SCRAPE;
    // A pod's first scrape holds the requests of an unknown length of time.
    const isFirstScrape = from < firstScrapeAt;
    // Its second scrape lacks the requests with which a series began since the first, if those were not read.
    const lacksRequests = from === firstScrapeAt && poll.hasUnreadFirstValues;
    if (isFirstScrape || lacksRequests) continue;
    if (to > from && from >= since) tallies.push({ version, pod, from, to, requests });
  }
  return tallies;
};

const createPeriod = (readyPods: SharePeriod['readyPods'], since: Ms): SharePeriod => ({
  readyPods,
  since,
  podTallies: [],
  talliesSincePoll: [],
});

/**
 * Returns the measurement with a period that is valid now. A new one begins after any change of the pods or the route.
 * The old period's final scrapes move to `earlierRequests`, unless a counter has lost requests in it.
 */
const continueOrRestartPeriod = (
  measurement: ShareMeasurement | undefined,
  observation: Observation,
  firstScrapes: FirstScrapes,
  { weightVerifiedAt, areRequestsLost }: { readonly weightVerifiedAt: Ms; readonly areRequestsLost: boolean },
): ShareMeasurement => {
  const readyPods = countReadyPodsByVersion(observation, firstScrapes);
  const earlierRequests = measurement?.earlierRequests ?? NO_REQUESTS;
  const period = measurement?.period ?? createPeriod(readyPods, weightVerifiedAt);
  // `resetMetricForNewStep` clears the measurement for each new step, so no step inherits another weight's requests.
  // A running step verifies its own weight again after the canary is scaled up, and its earlier requests still apply.
  // The shift to 100% is also verified without a reset, but the last step has recorded its share by then.
  const wasWeightVerifiedAgain = weightVerifiedAt > period.since;
  if (!areRequestsLost && !wasWeightVerifiedAgain && !hasClusterChanged(period, observation, readyPods))
    return { earlierRequests, period: { ...period, readyPods } };

  const lastNewPodAt = Math.max(...firstScrapes.canary, ...firstScrapes.stable);
  const unchangedSince = Math.max(observation.polledAt, weightVerifiedAt, lastNewPodAt);
  return {
    earlierRequests: areRequestsLost ? earlierRequests : sumMeasuredRequests({ earlierRequests, period }),
    period: createPeriod(readyPods, unchangedSince),
  };
};

/**
 * Adds scrapes to a period. A scrape is provisional, in `talliesSincePoll`, until a later poll of the cluster has found
 * no change. It then becomes final, in `podTallies`.
 */
const addScrapesToPeriod = (period: SharePeriod, added: readonly PodRequestTally[], polledAt: Ms): SharePeriod => {
  const scrapes = [...period.talliesSincePoll, ...added];
  return {
    ...period,
    podTallies: mergeTalliesByPod([...period.podTallies, ...scrapes.filter(({ to }) => to <= polledAt)]),
    talliesSincePoll: scrapes.filter(({ to }) => to > polledAt),
  };
};

/** Adds one query's scrapes to the measurement. A version's entry is null if the query had no usable data for it. */
export const updateShareMeasurement = (
  rollout: Rollout,
  metric: MetricState,
  polls: Readonly<Record<VersionRole, PolledScrapes | null>>,
): MetricState => {
  const { observation, stage } = rollout;
  // Requests before the weight is verified, or during a recheck, do not show the share at the step's weight.
  if (observation === null || stage.verifiedAt === null || hasStageFlag(stage, 'isRecheck')) return metric;
  const firstScrapes = listFirstScrapes(rollout, metric);
  const { earlierRequests, period } = continueOrRestartPeriod(metric.shareMeasurement, observation, firstScrapes, {
    weightVerifiedAt: stage.verifiedAt,
    areRequestsLost: VERSIONS.some((version) => polls[version]?.counterGap === 'lost'),
  });
  const scrapes = VERSIONS.flatMap((version) => listMeasurableScrapes(metric, version, polls[version], period.since));
  const extendedPeriod = addScrapesToPeriod(period, scrapes, observation.polledAt);
  return { ...metric, shareMeasurement: { earlierRequests, period: extendedPeriod } };
};

/** True if there was no poll, or if the last found a change or a starting pod that may have become ready since. */
const mayClusterHaveChanged = (rollout: Rollout, metric: MetricState, period: SharePeriod): boolean => {
  const { observation } = rollout;
  if (observation === null) return true;
  const ready = countReadyPodsByVersion(observation, listFirstScrapes(rollout, metric));
  const isPodStarting = VERSIONS.some((version) => {
    const [readyPods, status] = [ready[version], observation[version]];
    // Series that name no pods (null) count a new pod's requests from its start.
    return readyPods !== null && status != null && readyPods < status.replicas;
  });
  return isPodStarting || hasClusterChanged(period, observation, ready);
};

const toCanaryShare = ({ canary, stable }: RequestsByVersion): BasisPoints | null =>
  canary + stable === 0 ? null : Math.round((ALL_TRAFFIC * canary) / (canary + stable));

/** The assumed probes may move a reported share by at most 2 percentage points. */
const MAX_SHARE_UNCERTAINTY: BasisPoints = 200;

/** True if the step's share depends on whether the assumed probes were users. Probes do not follow the weight. */
const doesShareDependOnProbes = ({ step: { canary, stable } }: MetricState): boolean => {
  const withoutProbes = toCanaryShare({ canary: canary.requests, stable: stable.requests });
  const withProbes = toCanaryShare({
    canary: canary.requests + (canary.assumedProbes?.requests ?? 0),
    stable: stable.requests + (stable.assumedProbes?.requests ?? 0),
  });
  // If all requests were assumed probes, the canary's share without them counts as 0%.
  return Math.abs((withProbes ?? 0) - (withoutProbes ?? 0)) > MAX_SHARE_UNCERTAINTY;
};

/** Chance moves the share among fewer requests by many points, so it must not stand for a step that had far more. */
const MIN_MEASURED_REQUESTS = 250;
/** In a quiet step, it is enough to have measured this share of its requests. */
const MIN_MEASURED_SHARE_OF_STEP = 1 / 4;

/** Returns the measurement with its provisional scrapes made final, because a step does not wait for another poll. */
const withProvisionalScrapes = ({ earlierRequests, period }: ShareMeasurement): ShareMeasurement => ({
  earlierRequests,
  period: { ...period, podTallies: mergeTalliesByPod([...period.podTallies, ...period.talliesSincePoll]) },
});

/**
 * Returns the canary's share of the requests at the current weight. It is null if too few could be measured, or if the
 * share depends on the assumed probes. The provisional scrapes count, unless the cluster may have changed or they void
 * the period by showing one serving pod too many.
 */
export const computeMeasuredShare = (rollout: Rollout, metric: MetricState): BasisPoints | null => {
  const { shareMeasurement: measurement, step } = metric;
  if (measurement === undefined || doesShareDependOnProbes(metric)) return null;
  const stepRequests = step.canary.requests + step.stable.requests;
  const minRequests = Math.min(MIN_MEASURED_REQUESTS, MIN_MEASURED_SHARE_OF_STEP * stepRequests);
  const isClusterUnchanged = !mayClusterHaveChanged(rollout, metric, measurement.period);
  const candidates = isClusterUnchanged ? [withProvisionalScrapes(measurement), measurement] : [measurement];
  const requests = candidates.map(sumMeasuredRequests).find(({ canary, stable }) => canary + stable > minRequests);
  return requests === undefined ? null : toCanaryShare(requests);
};
