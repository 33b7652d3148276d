import type { RequestCounts, UserCounts } from '../../../base/model/evidence.ts';
import type { MetricState, SuspectedCounterReset } from '../../../base/model/metric.ts';
import type { VersionStatus } from '../../../base/model/observation.ts';
import type { ScrapeReading } from '../../../base/model/readings.ts';
import type { Sample, Series } from '../../../base/model/sample.ts';
import type { Signals } from '../../../base/model/signals.ts';
import { maxBy, sumBy } from '../../../base/util/sums.ts';
import type { Ms, VersionRole } from '../../../base/util/units.ts';
import { addRequestCounts } from '../statistics/evidence.ts';
import { MAX_SCRAPE_INTERVALS_APART } from './alignment.ts';
import { withoutRequestsCountedAhead, withZeroStartOfSeriesCountedAhead } from './counted-ahead.ts';
import { withoutGeneratedLoad } from './generated-load.ts';
import type { Increment } from './increments.ts';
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
  resumeRestartedCounters,
  sumIncrements,
} from './increments.ts';
import { groupByPod } from './intervals.ts';
import type { NewSeriesOptions } from './new-series.ts';
import { getLastPointTime } from './new-series.ts';
import { type SmokeTestRequests, withoutProbeRequests } from './probes.ts';
import { type CounterSample, groupSeriesByRole, mergeIncrementsByScrape, type SeriesGroup } from './scrape-counts.ts';
import type { StableUpdateWindow } from './stable-update.ts';

/** One version's counts from a single poll. */
export interface PollCounts extends Pick<MetricState, 'directScrapeSums'> {
  readonly cursors: Cursors;
  readonly suspectedResets: readonly SuspectedCounterReset[];
  readonly restartFingerprints: MetricState['restartFingerprints'];
  /**
   * The counts of each new scrape interval, oldest first. `analysedReadings` is the subset that qualifies for analysis.
   */
  readonly readings: readonly ScrapeReading[];
  readonly analysedReadings: readonly ScrapeReading[];
  readonly listedRoutes: readonly string[];
  /**
   * This poll's requests and failures. For a latency metric, failures are the requests slower than its first bound.
   * `stepCounts` counts only the scrapes since the step began, and `totals` counts every scrape.
   */
  readonly stepCounts: UserCounts;
  readonly totals: UserCounts;
  /** The requests that were subtracted as scrapes, without proof that the app counts its scrapes. */
  readonly assumedScrapes: number;
  readonly scrapedPodCount: number;
  /** The time up to which every current pod has been scraped. Null if there are no pods. */
  readonly scrapedUntil: Ms | null;
  /** Whether requests are missing because a request counter decreased. */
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
  /**
   * The time from which the step's requests are counted. A series that was not read before is also counted from this
   * time.
   */
  readonly countFrom: Ms;
  /**
   * The time from which requests count towards the current step, if that is later than `countFrom`. This applies to
   * a metrics provider that reports in time buckets, and after a period without a job.
   */
  readonly stepSince?: Ms;
  readonly scrapeMs: Ms;
  readonly ignoreFirstMs: Ms;
  /** A pod that first appears after this time is assumed to have started counting at zero. */
  readonly newPodsSince?: Ms | undefined;
  /** Only scrapes after this time are analysed. Defaults to `countFrom`. */
  readonly analysedSince?: Ms;
  /**
   * The preset's settings for the checks beyond the error rate, such as its route and status labels. Unset if the
   * metric does not come from a preset.
   */
  readonly signals?: Signals | undefined;
  /** The requests that the action's own smoke tests sent. */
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
 * counted once, and only if it belongs to this rollout. See docs/concepts/canary-analysis.md.
 */
export const countVersionRequests = (
  metric: MetricState,
  providerSample: CounterSample,
  options: CountingOptions,
): PollCounts => {
  const { version, countFrom, stepSince = countFrom, analysedSince = countFrom, latencyBounds, signals } = options;
  const sample = withZeroStartOfSeriesCountedAhead(metric, providerSample, countFrom);
  const groups = groupSeriesByRole(sample);
  const decreasesByPod = classifyCounterDecreases(metric, groups, options);
  let extractedUntil = metric.cursors;
  const extracted = groups.map(({ role, series }) => {
    const own = { ...options, keyPrefix: `${role}|${version}`, podKeyPrefix: `pod|${version}`, decreasesByPod };
    const result = extractCounterIncrements(resumeRestartedCounters(extractedUntil, series, own), series, own);
    extractedUntil = result.cursors;
    return result;
  });
  const poll = { increments: extracted.map((group) => group.increments), cursors: extractedUntil };
  const { increments, ...progress } = withoutRequestsCountedAhead(metric, sample, poll);
  const listedRoutes = metric.listedRoutes ?? signals?.busiestRoutes ?? [];
  const converted = mergeIncrementsByScrape(sample, increments, { latencyBounds, signals, listedRoutes });
  const { generatedRequests, kind } = sample;
  const series = groups[0]?.series ?? [];
  const load = {
    version,
    signals,
    generatedRequests: generatedRequests ?? [],
    series,
    isHistogram: kind === 'buckets',
  };
  const users = withoutGeneratedLoad(withRawRequests(converted.readings, increments[0] ?? []), progress.cursors, load);
  const { readings, cursors, assumedScrapes } = withoutProbeRequests(users.readings, users.cursors, options);
  const scrapes = listLatestScrapeTimes(series, options.scrapeMs);
  // Failures before a pod's first scrape count as failed user requests, because this rollout created the pod. They are
  // left out if they may come from the `load` input's generated requests.
  const [started = 0, failed = 0] = extracted.map((group) => group.sumOfFirstValues);
  let totals = sumUserCounts(readings);
  if (signals === undefined && generatedRequests === undefined)
    totals = addRequestCounts(totals, { requests: started, failures: kind === 'counters' ? failed : 0 });
  return {
    ...progress,
    cursors,
    suspectedResets: trackUnexplainedCounterDrops(metric, decreasesByPod, options),
    restartFingerprints: recordContainerInstanceAfterReset(metric, decreasesByPod, options),
    readings,
    analysedReadings: readings.filter((each) => each.to > analysedSince && shouldAnalyseScrape(each, cursors, options)),
    listedRoutes: converted.routes,
    stepCounts: sumUserCounts(readings.filter(({ to }) => to > stepSince)),
    totals,
    assumedScrapes,
    scrapedPodCount: scrapes.length,
    scrapedUntil: scrapes.length === 0 ? null : Math.min(...scrapes),
    hasUnreadFirstValues: started > 0,
    counterGap: detectCountingGap(metric.cursors, cursors, series, {
      keyPrefix: `requests|${version}`,
      decreasesByPod,
    }),
    podsWithCounterDrop: listPodsWithDecrease(decreasesByPod, 'drop'),
  };
};

const withRawRequests = (
  readings: readonly ScrapeReading[],
  increments: readonly Increment[],
): readonly ScrapeReading[] => {
  const toKey = ({ pod, to }: Pick<ScrapeReading, 'pod' | 'to'>): string => `${to} ${pod}`;
  const incrementsByScrape = Map.groupBy(increments, toKey);
  return readings.map((reading) => ({
    ...reading,
    rawRequests: sumIncrements(incrementsByScrape.get(toKey(reading)) ?? []),
  }));
};

const listPodsWithDecrease = (decreases: CounterDecreasesByPod, kind: CounterDecrease): readonly string[] =>
  [...decreases].flatMap(([pod, decrease]) => (decrease === kind ? [pod] : []));

/**
 * Forgets the last processed point of each deleted series, unless it is newer than the deletion. `ends` maps series ids
 * to end times.
 */
export const forgetDeletedSeries = (cursors: Cursors, sample: Sample, ends: ReadonlyMap<string, Ms>): Cursors => {
  if (ends.size === 0 || (sample.kind !== 'counters' && sample.kind !== 'buckets')) return cursors;
  const remaining = { ...cursors };
  for (const { role, series } of groupSeriesByRole(sample)) {
    for (const { id } of series) {
      const key = `${role}|${sample.version}|${id}`;
      const end = ends.get(role === 'buckets' ? id.slice(id.indexOf(' ') + 1) : id);
      if (end !== undefined && (remaining[key]?.[0] ?? end) <= end) delete remaining[key];
    }
  }
  return remaining;
};

/**
 * Sums the requests and failures of several scrape intervals. For a latency metric, `stream` is the index of the
 * histogram bound.
 */
export const sumScrapedCounts = (
  readings: readonly Pick<ScrapeReading, 'requests' | 'failures'>[],
  stream = 0,
): RequestCounts => ({
  requests: sumBy(readings, ({ requests, failures }) => (stream < failures.length ? requests : 0)),
  failures: sumBy(readings, ({ failures }) => failures[stream] ?? 0),
});

export const sumUserCounts = (readings: readonly ScrapeReading[], stream = 0): UserCounts => {
  const counts = sumScrapedCounts(readings, stream);
  const probes = readings.flatMap(({ assumedProbes }) => assumedProbes ?? []);
  return probes.length === 0 ? counts : { ...counts, assumedProbes: sumScrapedCounts(probes, stream) };
};

const classifyCounterDecreases = (
  metric: MetricState,
  groups: readonly SeriesGroup[],
  options: CountingOptions,
): CounterDecreasesByPod => {
  const { version, countFrom, mayRouterResetCounters, scrapeMs } = options;
  const counters = groups.filter(({ role }) => role !== 'sums');
  const drops = counters.flatMap(({ role, series }) =>
    findCounterDrops(metric.cursors, series, { keyPrefix: `${role}|${version}`, countFrom }),
  );
  const decreases = new Map<string, CounterDecrease>();
  for (const [pod, own] of Map.groupBy(drops, (drop) => drop.pod)) {
    const series = counters.flatMap((group) => group.series.filter((each) => (each.pod ?? '') === pod));
    const isReset = mayRouterResetCounters && isResetByRouter(series, own, scrapeMs);
    decreases.set(pod, isReset ? 'reset' : classifyPodDecrease(metric, pod, own, options));
  }
  return decreases;
};

/**
 * A router deletes all counters of a version together, and each returns with its next request. So either the counter
 * that dropped has missed a scrape, or it has dropped far and no larger one is left. Prometheus replicas that disagree cause neither.
 */
const isResetByRouter = (series: readonly Series[], drops: readonly CounterDrop[], scrapeMs: Ms): boolean => {
  if (drops.some(({ gapMs }) => gapMs > 1.5 * scrapeMs)) return true;
  const [largestDropped, lastScrapeAt] = [maxBy(drops, ({ valueBefore }) => valueBefore), getLastPointTime(series)];
  const isGone = ([at, value]: readonly [Ms, number]): boolean =>
    value <= largestDropped || lastScrapeAt - at > scrapeMs / 2;
  return hasDroppedByHalf(drops) && series.flatMap(({ points }) => points.slice(-1)).every(isGone);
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

/** A scrape is not analysed during `ignore-first`, nor if it may include requests to stable's old version. */
const shouldAnalyseScrape = ({ pod, from, to }: ScrapeReading, cursors: Cursors, options: CountingOptions): boolean => {
  const { version, ignoreFirstMs, stableUpdate } = options;
  const firstSeenAt = getPodFirstSeenTime(cursors, `pod|${version}`, pod) ?? 0;
  if (ignoreFirstMs > 0 && to <= firstSeenAt + ignoreFirstMs) return false;
  return stableUpdate == null || from >= stableUpdate.to || (pod !== null && firstSeenAt > stableUpdate.from);
};

/**
 * Counts the canary pods that were scraped more than once. The number of ready pods would be too high, because a new
 * pod is ready before its metrics can show a failure.
 */
export const countObservedCanaryPods = ({ cursors }: MetricState): number => {
  const listCursorTimes = (scope: string): readonly Ms[] =>
    Object.entries(cursors).flatMap(([key, [at]]) => (key.startsWith(`${scope}|canary|`) ? [at] : []));
  const newest = listCursorTimes('requests').reduce((latest, at) => Math.max(latest, at), 0);
  return listCursorTimes('pod').filter((since) => since < newest).length;
};

/**
 * A restarted counter is assumed to drop below half of its previous value. A smaller drop indicates a lagging metrics
 * provider.
 */
const hasDroppedByHalf = (drops: readonly CounterDrop[]): boolean =>
  2 * sumBy(drops, ({ valueAfter }) => valueAfter) < sumBy(drops, ({ valueBefore }) => valueBefore);

/**
 * Classifies why a pod's counter decreased. A restart can only be confirmed by a pod status that was read after the
 * decrease.
 */
const classifyPodDecrease = (
  metric: MetricState,
  pod: string,
  drops: CounterDrop[],
  options: CountingOptions,
): CounterDecrease => {
  const { version, podStatus, podStatusAt } = options;
  const doubt = metric.suspectedResets.find((candidate) => candidate.pod === pod && candidate.version === version);
  if (doubt === undefined || podStatus?.restartFingerprints == null || podStatusAt <= doubt.since) return 'wait';
  const [life, countedLife] = [
    findContainerLife(podStatus, pod),
    metric.restartFingerprints[buildVersionPodKey(version, pod)],
  ];
  if (hasDroppedByHalf(drops) && life !== undefined && countedLife !== undefined && life !== countedLife)
    return 'reset';
  return drops.some(({ hasSustainedDrop }) => hasSustainedDrop) ? 'restart' : 'drop';
};

const findContainerLife = (status: VersionStatus | null, pod: string): string | undefined =>
  Object.hasOwn(status?.restartFingerprints ?? {}, pod) ? status?.restartFingerprints?.[pod] : undefined;

const buildVersionPodKey = (version: VersionRole, pod: string): string => `${version}|${pod}`;

const trackUnexplainedCounterDrops = (
  metric: MetricState,
  decreases: CounterDecreasesByPod,
  { version, now }: CountingOptions,
): readonly SuspectedCounterReset[] => {
  const others = metric.suspectedResets.filter((reset) => reset.version !== version);
  const own = listPodsWithDecrease(decreases, 'wait').map((pod) => {
    const since = metric.suspectedResets.find((reset) => reset.version === version && reset.pod === pod)?.since;
    return { version, pod, since: since ?? now };
  });
  return [...others, ...own];
};

/**
 * After a counter reset, records which container instance the pod's counters now come from. The same is done after an
 * unexplained decrease, if no instance was recorded for the pod yet.
 */
const recordContainerInstanceAfterReset = (
  metric: MetricState,
  decreases: CounterDecreasesByPod,
  { version, podStatus }: CountingOptions,
): MetricState['restartFingerprints'] => {
  const lives = { ...metric.restartFingerprints };
  for (const [pod, decrease] of decreases) {
    const [key, life] = [buildVersionPodKey(version, pod), findContainerLife(podStatus, pod)];
    const shouldRecord = decrease === 'reset' || (decrease === 'drop' && lives[key] === undefined);
    if (shouldRecord && life !== undefined) lives[key] = life;
  }
  return lives;
};

/**
 * Records which container instance each pod's counters belong to, so that a later restart can be detected. Until a
 * pod's counters are first read, each poll overwrites its entry with the newest instance. After that, this function
 * leaves the entry alone.
 */
export const recordContainers = (
  metric: MetricState,
  version: VersionRole,
  restartFingerprints: VersionStatus['restartFingerprints'],
): MetricState => {
  if (restartFingerprints === null || metric.streams.length === 0) return metric;
  const lives = { ...metric.restartFingerprints };
  for (const [pod, life] of Object.entries(restartFingerprints)) {
    const key = buildVersionPodKey(version, pod);
    if (lives[key] === undefined || getPodFirstSeenTime(metric.cursors, `pod|${version}`, pod) === null)
      lives[key] = life;
  }
  return { ...metric, restartFingerprints: lives };
};
