import type { RequestCounts, UserCounts } from '../../../base/model/evidence.ts';
import type { MetricState, SuspectedCounterReset } from '../../../base/model/metric.ts';
import type { VersionStatus } from '../../../base/model/observation.ts';
import type { ScrapeReading } from '../../../base/model/readings.ts';
import type { Series } from '../../../base/model/sample.ts';
import type { Signals } from '../../../base/model/signals.ts';
import { maxBy, sumBy } from '../../../base/util/sums.ts';
import type { Ms, VersionRole } from '../../../base/util/units.ts';
import { addRequestCounts } from '../statistics/evidence.ts';
import { MAX_SCRAPE_GAP_INTERVALS, MAX_SCRAPE_INTERVALS_APART } from './alignment.ts';
import {
  type PollIncrements,
  withoutRequestsCountedAhead,
  withZeroStartOfSeriesCountedAhead,
} from './counted-ahead.ts';
import { withoutGeneratedLoad } from './generated-load.ts';
import {
  type CounterDecrease,
  type CounterDecreasesByPod,
  type CounterDrop,
  type CountingGap,
  type Cursors,
  detectCountingGap,
  extractCounterIncrements,
  findCounterDrops,
  getPodFirstSeenTime,
  type Increment,
  listSeenPods,
  resumeRestartedCounters,
} from './increments.ts';
import { groupByPod } from './intervals.ts';
import { getLastPointTime, listRequestSeries, type NewSeriesOptions } from './new-series.ts';
import { type SmokeTestRequests, withoutProbeRequests } from './probes.ts';
import {
  type CounterSample,
  groupSeriesByRole,
  type ListsByRole,
  mergeIncrementsByScrape,
  SERIES_ROLES,
  type SeriesRole,
} from './scrape-counts.ts';
import type { StableUpdateWindow } from './stable-update.ts';

/** One version's counts from a single poll. */
export interface PollCounts {
  readonly cursors: Cursors;
  readonly directScrapeSums: MetricState['directScrapeSums'];
  readonly suspectedResets: readonly SuspectedCounterReset[];
  readonly restartFingerprints: MetricState['restartFingerprints'];
  /** The counts of each new scrape interval, oldest first. `analysedReadings` are those that qualify for analysis. */
  readonly readings: readonly ScrapeReading[];
  readonly analysedReadings: readonly ScrapeReading[];
  readonly listedRoutes: readonly string[];
  /**
   * This poll's requests and failures. For a latency metric, failures are the requests slower than its first bound.
   * `stepCounts` counts only the scrapes since the step began, and `totals` counts every scrape.
   */
  readonly stepCounts: UserCounts;
  readonly totals: UserCounts;
  /** The requests that were subtracted as scrapes or probes, without proof that the app counts those. */
  readonly assumedScrapes: number;
  readonly scrapedPodCount: number;
  /** The time up to which every current pod has been scraped. Null if there are no pods. */
  readonly scrapedUntil: Ms | null;
  readonly counterGap: CountingGap;
  /** True if a new series began with requests, which `readings` then lack. */
  readonly hasUnreadFirstValues?: boolean;
  /** The pods whose counters decreased although they did not restart. */
  readonly podsWithCounterDrop: readonly string[];
}

export interface CountingOptions extends NewSeriesOptions {
  readonly version: VersionRole;
  /** The latency bounds to count slow requests at. A null entry counts failed requests instead. */
  readonly latencyBounds: readonly (number | null)[];
  /** The time from which the step's requests are counted, and so is a series that was not read before. */
  readonly countFrom: Ms;
  /** A later start for `stepCounts`, for a provider that reports in time buckets or after a period without a job. */
  readonly stepSince?: Ms;
  readonly scrapeMs: Ms;
  readonly ignoreFirstMs: Ms;
  /** A pod that first appears after this time is assumed to have started counting at zero. */
  readonly newPodsSince?: Ms | undefined;
  /** Only scrapes after this time are analysed. Defaults to `countFrom`. */
  readonly analysedSince?: Ms;
  /** How to read the series, such as their route and status labels. Unset if nothing is known about them. */
  readonly signals?: Signals | undefined;
  readonly smokeRequests?: SmokeTestRequests | undefined;
  readonly mayHaveHadTraffic?: (reading: ScrapeReading) => boolean;
  readonly stableUpdate?: StableUpdateWindow | null;
  /**
   * True if a router counts the version's requests, and the version may have had weight 0 since it had traffic. Envoy
   * Gateway then deletes its counters, and starts them again at 0.
   */
  readonly mayRouterResetCounters?: boolean;
  readonly podStatus: VersionStatus | null;
  /** The time at which the poll that produced `podStatus` started. */
  readonly podStatusAt: Ms;
  readonly now: Ms;
}

/**
 * Turns one version's raw counter samples into request and failure counts for each scrape interval. Each request is
 * counted once, and only if it belongs to this rollout. The result also holds the state for the next poll, and says
 * whether requests are missing. See docs/concepts/canary-analysis.md.
 */
export const countVersionRequests = (
  metric: MetricState,
  providerSample: CounterSample,
  options: CountingOptions,
): PollCounts => {
  const { version, countFrom, stepSince = countFrom, analysedSince = countFrom } = options;
  // An earlier job's direct scrapes may have counted further than Prometheus had. Those requests are "counted ahead".
  const sample = withZeroStartOfSeriesCountedAhead(metric, providerSample, countFrom);
  const series = groupSeriesByRole(sample);
  const decreasesByPod = classifyCounterDecreases(metric, series, options);
  const { firstValues, ...extracted } = extractIncrementsByRole(metric.cursors, series, decreasesByPod, options);
  const newIncrements = withoutRequestsCountedAhead(metric, sample, extracted);
  const { readings, cursors, assumedScrapes, listedRoutes } = buildUserReadings(metric, sample, newIncrements, options);

  const userCounts = sumUserCounts(readings);
  const totals = areFirstValuesUsers(sample, options) ? addRequestCounts(userCounts, firstValues) : userCounts;
  const scrapeTimes = listLatestScrapeTimes(series.requests, options.scrapeMs);
  const gapOptions = { keyPrefix: `requests|${version}`, decreasesByPod };
  return {
    cursors,
    directScrapeSums: newIncrements.directScrapeSums,
    suspectedResets: trackPendingDecreases(metric.suspectedResets, decreasesByPod, options),
    restartFingerprints: recordContainerInstanceAfterReset(metric, decreasesByPod, options),
    readings,
    analysedReadings: readings.filter((each) => each.to > analysedSince && shouldAnalyseScrape(each, cursors, options)),
    listedRoutes,
    stepCounts: sumUserCounts(readings.filter(({ to }) => to > stepSince)),
    totals,
    assumedScrapes,
    scrapedPodCount: scrapeTimes.length,
    scrapedUntil: scrapeTimes.length === 0 ? null : Math.min(...scrapeTimes),
    hasUnreadFirstValues: firstValues.requests > 0,
    counterGap: detectCountingGap(metric.cursors, cursors, series.requests, gapOptions),
    podsWithCounterDrop: listPodsWithDecrease(decreasesByPod, 'unexplained'),
  };
};

/** Merges the increments into one reading for each target and scrape, without generated load and probes. */
const buildUserReadings = (
  metric: MetricState,
  sample: CounterSample,
  { increments, cursors }: PollIncrements,
  options: CountingOptions,
): Pick<PollCounts, 'readings' | 'cursors' | 'assumedScrapes' | 'listedRoutes'> => {
  const { version, latencyBounds, signals } = options;
  const { generatedRequests = [] } = sample;
  const isHistogram = sample.kind === 'buckets';
  // Only a limited number of routes are counted by name. The list begins with stable's busiest, and grows in each poll.
  const listedRoutes = metric.listedRoutes ?? signals?.busiestRoutes ?? [];
  const merged = mergeIncrementsByScrape(increments, { isHistogram, latencyBounds, signals, listedRoutes });
  const [series, failureSeries] = [listRequestSeries(sample), sample.kind === 'counters' ? sample.failures : []];
  const loadOptions = { version, signals, isHistogram, generatedRequests, series, failureSeries };
  const withoutLoad = withoutGeneratedLoad(merged.readings, cursors, loadOptions);
  return { ...withoutProbeRequests(withoutLoad.readings, withoutLoad.cursors, options), listedRoutes: merged.routes };
};

/**
 * True if the requests that new series began with, and that no reading holds, belong to the totals. A preset's readings
 * lack them only if they may be test traffic. With `load`, they may be generated requests.
 */
const areFirstValuesUsers = ({ generatedRequests }: CounterSample, { signals }: CountingOptions): boolean =>
  signals === undefined && generatedRequests === undefined;

/** Extracts a version's increments. `firstValues` sums what new series began with, if the increments lack it. */
const extractIncrementsByRole = (
  before: Cursors,
  series: ListsByRole<Series>,
  decreasesByPod: CounterDecreasesByPod,
  options: CountingOptions,
): PollIncrements & { readonly firstValues: RequestCounts } => {
  const { version } = options;
  const increments: Record<SeriesRole, readonly Increment[]> = { requests: [], failures: [], buckets: [], sums: [] };
  const firstValues = { requests: 0, failures: 0 };
  let cursors = before;
  for (const role of SERIES_ROLES) {
    if (series[role].length === 0) continue;
    const roleOptions = { ...options, keyPrefix: `${role}|${version}`, podKeyPrefix: `pod|${version}`, decreasesByPod };
    cursors = resumeRestartedCounters(cursors, series[role], roleOptions);
    const extracted = extractCounterIncrements(cursors, series[role], roleOptions);
    cursors = extracted.cursors;
    increments[role] = extracted.increments;
    if (role === 'requests' || role === 'failures') firstValues[role] = extracted.sumOfFirstValues;
  }
  return { increments, cursors, firstValues };
};

const listPodsWithDecrease = (decreases: CounterDecreasesByPod, kind: CounterDecrease): readonly string[] =>
  [...decreases].flatMap(([pod, decrease]) => (decrease === kind ? [pod] : []));

/**
 * Sums the requests and failures of several scrape intervals. For a latency metric, `stream` is the index of the
 * histogram bound. A reading without a failure count for that stream adds no requests either.
 */
export const sumScrapedCounts = (
  readings: readonly Pick<ScrapeReading, 'requests' | 'failures'>[],
  stream = 0,
): RequestCounts => ({
  requests: sumBy(readings, ({ requests, failures }) => (stream < failures.length ? requests : 0)),
  failures: sumBy(readings, ({ failures }) => failures[stream] ?? 0),
});

/** Sums the readings like `sumScrapedCounts`, and separately the requests that were subtracted as assumed probes. */
export const sumUserCounts = (readings: readonly ScrapeReading[], stream = 0): UserCounts => {
  const counts = sumScrapedCounts(readings, stream);
  const probes = readings.flatMap(({ assumedProbes }) => assumedProbes ?? []);
  return probes.length === 0 ? counts : { ...counts, assumedProbes: sumScrapedCounts(probes, stream) };
};

/**
 * Finds the pods whose counters have decreased since the last poll, and the cause for each. Series without a pod are
 * listed under ''. Latency sums are left out, because the tests add up and compare numbers of requests.
 */
const classifyCounterDecreases = (
  metric: MetricState,
  series: ListsByRole<Series>,
  options: CountingOptions,
): CounterDecreasesByPod => {
  const { version, countFrom, mayRouterResetCounters, scrapeMs } = options;
  const counterRoles = SERIES_ROLES.filter((role) => role !== 'sums');
  const drops = counterRoles.flatMap((role) =>
    findCounterDrops(metric.cursors, series[role], { keyPrefix: `${role}|${version}`, countFrom }),
  );
  const decreases = new Map<string, CounterDecrease>();
  for (const [pod, podDrops] of Map.groupBy(drops, (drop) => drop.pod)) {
    const podSeries = counterRoles.flatMap((role) => series[role].filter((each) => (each.pod ?? '') === pod));
    if (mayRouterResetCounters && isResetByRouter(podSeries, podDrops, scrapeMs)) decreases.set(pod, 'reset-to-zero');
    else decreases.set(pod, explainDecreaseByPodStatus(metric, pod, podDrops, options));
  }
  return decreases;
};

/**
 * True if one target's drops look as if the router had deleted the version's counters. It deletes all of them together,
 * and each returns with its next request. So either a counter that dropped has missed a scrape, or the drop is large
 * and includes the largest counter. Prometheus replicas that disagree can halve only a small one, such as that of 5xx.
 */
const isResetByRouter = (series: readonly Series[], drops: readonly CounterDrop[], scrapeMs: Ms): boolean => {
  const hasMissedScrape = drops.some(({ gapMs }) => gapMs > MAX_SCRAPE_GAP_INTERVALS * scrapeMs);
  if (hasMissedScrape) return true;
  const largestDropped = maxBy(drops, ({ valueBefore }) => valueBefore);
  const lastScrapeAt = getLastPointTime(series);
  const lastPoints = series.flatMap(({ points }) => points.slice(-1));
  // A deleted series that has not returned still ends with its old value, so only the newest scrape is compared. Points
  // within half an interval belong to one scrape.
  const currentPoints = lastPoints.filter(([at]) => lastScrapeAt - at <= scrapeMs / 2);
  return hasDroppedByHalf(drops) && currentPoints.every(([, value]) => value <= largestDropped);
};

/**
 * Returns the last scrape time of each live pod. Deleted pods, whose series the metrics provider still returns, are
 * recognised by their old scrapes. Pod names cannot be used, because a recent release of the same version has the same
 * pod template hash.
 */
const listLatestScrapeTimes = (series: readonly Series[], scrapeMs: Ms): readonly Ms[] => {
  const times = groupByPod(series).map(getLastPointTime);
  const oldest = getLastPointTime(series) - MAX_SCRAPE_INTERVALS_APART * scrapeMs;
  return times.filter((at) => at >= oldest);
};

/** False for a scrape that ends within `ignore-first` of its pod's first one, or may mix stable's two versions. */
const shouldAnalyseScrape = (reading: ScrapeReading, cursors: Cursors, options: CountingOptions): boolean => {
  const { version, ignoreFirstMs, stableUpdate } = options;
  // A pod whose first scrape is unknown counts as old.
  const firstSeenAt = getPodFirstSeenTime(cursors, version, reading.pod) ?? 0;
  if (ignoreFirstMs > 0 && reading.to <= firstSeenAt + ignoreFirstMs) return false;
  return stableUpdate == null || hasOnlyNewVersion(reading, firstSeenAt, stableUpdate);
};

/** True for a scrape after stable's update, or of a pod that appeared in it. A series without a pod may mix pods. */
const hasOnlyNewVersion = ({ pod, from }: ScrapeReading, firstSeenAt: Ms, update: StableUpdateWindow): boolean =>
  from >= update.to || (pod !== null && firstSeenAt > update.from);

/**
 * Counts the canary pods that were first seen before the canary's newest scrape, and so have probably been scraped
 * twice. The number of ready pods would be too high, because a new pod is ready before its metrics can show a failure.
 */
export const countObservedCanaryPods = ({ cursors }: MetricState): number => {
  const requestCursors = Object.entries(cursors).filter(([key]) => key.startsWith('requests|canary|'));
  const lastScrapeAt = maxBy(requestCursors, ([, [at]]) => at);
  return listSeenPods(cursors, 'canary').filter(({ firstSeenAt }) => firstSeenAt < lastScrapeAt).length;
};

/**
 * True if the counters together fell below half of their previous values, as restarted counters are assumed to. A
 * smaller drop indicates a lagging metrics provider.
 */
const hasDroppedByHalf = (drops: readonly CounterDrop[]): boolean =>
  2 * sumBy(drops, ({ valueAfter }) => valueAfter) < sumBy(drops, ({ valueBefore }) => valueBefore);

/**
 * Returns why a pod's counters decreased. The cause is `pending` until the pod's status has been read after the
 * decrease was first noticed, because only such a status can confirm a restart. A new container with far lower counters
 * is a `reset-to-zero`. Otherwise, counters that stay low show a `process-restart` inside the container. Any other
 * decrease is `unexplained`.
 */
const explainDecreaseByPodStatus = (
  { suspectedResets, restartFingerprints }: MetricState,
  pod: string,
  drops: readonly CounterDrop[],
  { version, podStatus, podStatusAt }: CountingOptions,
): CounterDecrease => {
  const noticedAt = findNoticeTime(suspectedResets, version, pod);
  const werePodsRead = podStatus?.restartFingerprints != null;
  const isFirstNoticed = noticedAt === undefined;
  if (isFirstNoticed || !werePodsRead || podStatusAt <= noticedAt) return 'pending';
  const current = findContainerInstance(podStatus, pod);
  const recorded = restartFingerprints[buildVersionPodKey(version, pod)];
  const hasContainerRestarted = current !== undefined && recorded !== undefined && current !== recorded;
  if (hasContainerRestarted && hasDroppedByHalf(drops)) return 'reset-to-zero';
  return drops.some(({ hasSustainedDrop }) => hasSustainedDrop) ? 'process-restart' : 'unexplained';
};

const findNoticeTime = (resets: readonly SuspectedCounterReset[], version: VersionRole, pod: string): Ms | undefined =>
  resets.find((reset) => reset.version === version && reset.pod === pod)?.since;

/** Returns the pod's fingerprint, which changes whenever one of its containers restarts. */
const findContainerInstance = (status: VersionStatus | null, pod: string): string | undefined =>
  Object.hasOwn(status?.restartFingerprints ?? {}, pod) ? status?.restartFingerprints?.[pod] : undefined;

const buildVersionPodKey = (version: VersionRole, pod: string): string => `${version}|${pod}`;

/** Lists both versions' decreases that wait for a newer pod status, with the time at which each was first noticed. */
const trackPendingDecreases = (
  before: readonly SuspectedCounterReset[],
  decreases: CounterDecreasesByPod,
  { version, now }: CountingOptions,
): readonly SuspectedCounterReset[] => {
  const pending = before.filter((reset) => reset.version !== version);
  for (const pod of listPodsWithDecrease(decreases, 'pending'))
    pending.push({ version, pod, since: findNoticeTime(before, version, pod) ?? now });
  return pending;
};

/**
 * Returns the container instance that each pod's counters come from. A reset replaces the pod's entry, so that the same
 * restart cannot explain a later decrease. An unexplained decrease only fills a missing entry, so that a later restart
 * can be detected.
 */
const recordContainerInstanceAfterReset = (
  metric: MetricState,
  decreases: CounterDecreasesByPod,
  { version, podStatus }: CountingOptions,
): MetricState['restartFingerprints'] => {
  const instances = { ...metric.restartFingerprints };
  for (const [pod, decrease] of decreases) {
    const instance = findContainerInstance(podStatus, pod);
    if (instance === undefined) continue;
    const key = buildVersionPodKey(version, pod);
    if (decrease === 'reset-to-zero') instances[key] = instance;
    if (decrease === 'unexplained') instances[key] ??= instance;
  }
  return instances;
};

/**
 * Records which container instance each pod's counters belong to, so that a later restart can be detected. Until a
 * pod's counters are first read, each poll overwrites its entry with the newest instance. After that, this function
 * leaves the entry alone. `restartFingerprints` is null if this poll did not read the pods.
 */
export const recordContainers = (
  metric: MetricState,
  version: VersionRole,
  restartFingerprints: VersionStatus['restartFingerprints'],
): MetricState => {
  const countsRequests = metric.streams.length > 0;
  if (restartFingerprints === null || !countsRequests) return metric;
  const instances = { ...metric.restartFingerprints };
  for (const [pod, instance] of Object.entries(restartFingerprints)) {
    const key = buildVersionPodKey(version, pod);
    const wereCountersRead = getPodFirstSeenTime(metric.cursors, version, pod) !== null;
    if (instances[key] === undefined || !wereCountersRead) instances[key] = instance;
  }
  return { ...metric, restartFingerprints: instances };
};
