import type { RequestCounts, UserCounts } from '../../../base/model/evidence.ts';
import type { MetricState, SuspectedCounterReset } from '../../../base/model/metric.ts';
import type { VersionStatus } from '../../../base/model/observation.ts';
import type { ScrapeReading } from '../../../base/model/readings.ts';
import type { Sample, Series } from '../../../base/model/sample.ts';
import type { Signals } from '../../../base/model/signals.ts';
import type { Ms, VersionRole } from '../../../base/util/units.ts';
import { addRequestCounts } from '../comparison/evidence.ts';
import { MAX_SCRAPE_INTERVALS_APART } from './alignment.ts';
import { withoutRequestsCountedAhead, withZeroStartOfSeriesCountedAhead } from './counted-ahead.ts';
import { withoutGeneratedLoad } from './generated-load.ts';
import {
  type CounterDecrease,
  type CounterDecreasesByPod,
  type CounterDrop,
  type CountingGap,
  type Cursors,
  detectCountingGap,
  type ExtractedIncrements,
  extractCounterIncrements,
  findCounterDrops,
  getPodFirstSeenTime,
  type IncrementOptions,
  resumeRestartedCounters,
} from './increments.ts';
import type { NewSeriesOptions } from './new-series.ts';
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
  readonly failuresByPod: Readonly<Record<string, number>>;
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
  const decreases = classifyCounterDecreases(metric, groups, options);
  const extracted = extractIncrementsOfAllSeries(
    metric.cursors,
    groups,
    { ...options, podKeyPrefix: `pod|${version}`, decreasesByPod: decreases },
    version,
  );
  const { increments, ...progress } = withoutRequestsCountedAhead(metric, sample, {
    increments: extracted.sides.map((side) => side.increments),
    cursors: extracted.cursors,
  });
  const listedRoutes = metric.listedRoutes ?? signals?.busiestRoutes ?? [];
  const converted = mergeIncrementsByScrape(sample, increments, { latencyBounds, signals, listedRoutes });
  const { generatedRequests, kind } = sample;
  const load = { version, signals, generatedRequests: generatedRequests ?? [], series: groups[0]?.series ?? [] };
  const userTraffic = withoutGeneratedLoad(converted.readings, progress.cursors, {
    ...load,
    isHistogram: kind === 'buckets',
  });
  const { readings, cursors, assumedScrapes } = withoutProbeRequests(
    userTraffic.readings,
    userTraffic.cursors,
    options,
  );
  const totalCounts = sumUserCounts(readings);
  const scrapes = listLatestScrapeTimes(groups[0]?.series ?? [], options);
  // Failures before a pod's first scrape count as failed user requests, because this rollout created the pod. They are
  // left out if they may come from the `load` input's generated requests.
  const [started = 0, failed = 0] = extracted.sides.map((group) => group.sumOfFirstValues);
  const firstScrapeCounts = { requests: started, failures: sample.kind === 'counters' ? failed : 0 };
  return {
    ...progress,
    cursors,
    suspectedResets: trackUnexplainedCounterDrops(metric, decreases, options),
    restartFingerprints: recordContainerInstanceAfterReset(metric, decreases, options),
    readings,
    analysedReadings: readings.filter(
      (reading) => reading.to > analysedSince && shouldAnalyseScrape(reading, cursors, options),
    ),
    listedRoutes: converted.routes,
    stepCounts: sumUserCounts(readings.filter(({ to }) => to > stepSince)),
    totals:
      signals === undefined && generatedRequests === undefined
        ? addRequestCounts(totalCounts, firstScrapeCounts)
        : totalCounts,
    assumedScrapes,
    scrapedPodCount: scrapes.length,
    scrapedUntil: scrapes.length === 0 ? null : Math.min(...scrapes),
    hasUnreadFirstValues: started > 0,
    counterGap: detectCountingGap(metric.cursors, cursors, groups[0]?.series ?? [], {
      keyPrefix: `requests|${version}`,
      decreasesByPod: decreases,
    }),
    failuresByPod: latencyBounds[0] === null ? sumFailuresByPod(readings) : {},
    podsWithCounterDrop: [...decreases].flatMap(([pod, decrease]) => (decrease === 'drop' ? [pod] : [])),
  };
};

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
  requests: readings.reduce((total, { requests, failures }) => total + (stream < failures.length ? requests : 0), 0),
  failures: readings.reduce((total, { failures }) => total + (failures[stream] ?? 0), 0),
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
  const { version, countFrom } = options;
  const counterGroups = groups.filter(({ role }) => role !== 'sums');
  const drops = counterGroups.flatMap(({ role, series }) =>
    findCounterDrops(metric.cursors, series, { keyPrefix: `${role}|${version}`, countFrom }),
  );
  const classify = (pod: string): CounterDecrease => {
    const deep = hasCounterDroppedByHalf(drops, pod);
    if (deep && options.mayRouterResetCounters === true && isResetByRouter(counterGroups, drops, pod, options.scrapeMs))
      return 'reset';
    const hasSustainedDrop = drops.some((drop) => drop.pod === pod && drop.hasSustainedDrop);
    return classifyPodCounterDecrease(metric, pod, { deep, isTold: hasSustainedDrop }, options);
  };
  return new Map([...new Set(drops.map(({ pod }) => pod))].map((pod) => [pod, classify(pod)]));
};

/**
 * A router deletes all counters of a version together, and each returns with its next request. So either the counter
 * that dropped has missed a scrape, or no larger one is left. Prometheus replicas that disagree cause neither.
 */
const isResetByRouter = (
  groups: readonly SeriesGroup[],
  drops: readonly CounterDrop[],
  pod: string,
  scrapeMs: Ms,
): boolean => {
  const podDrops = drops.filter((drop) => drop.pod === pod);
  if (podDrops.some(({ gapMs }) => gapMs > 1.5 * scrapeMs)) return true;
  const largestDropped = Math.max(...podDrops.map(({ valueBefore }) => valueBefore));
  const podSeries = groups.flatMap(({ series }) => series).filter((series) => (series.pod ?? '') === pod);
  const lastPoints = podSeries.flatMap(({ points }) => points.slice(-1));
  const lastScrapeAt = lastPoints.reduce((latest, [at]) => Math.max(latest, at), 0);
  return lastPoints.every(([at, value]) => value <= largestDropped || lastScrapeAt - at > scrapeMs / 2);
};

/**
 * Returns the last scrape time of each live pod. Deleted pods, whose series the metrics provider still returns, are
 * recognised by their old scrapes. Pod names cannot be used, because a recent release of the same version has the same
 * pod template hash.
 */
const listLatestScrapeTimes = (
  series: readonly Series[],
  { scrapeMs }: Pick<CountingOptions, 'scrapeMs'>,
): readonly Ms[] => {
  const lastScrapeByPod = new Map<string | null, Ms>();
  for (const { pod, points } of series)
    lastScrapeByPod.set(pod, Math.max(lastScrapeByPod.get(pod) ?? 0, points.at(-1)?.[0] ?? 0));
  const newest = Math.max(0, ...lastScrapeByPod.values());
  return [...lastScrapeByPod.values()].filter((at) => newest - at <= MAX_SCRAPE_INTERVALS_APART * scrapeMs);
};

const extractIncrementsOfAllSeries = (
  initialCursors: Cursors,
  groups: readonly SeriesGroup[],
  options: Omit<IncrementOptions, 'keyPrefix'>,
  version: VersionRole,
): { readonly cursors: Cursors; readonly sides: readonly ExtractedIncrements[] } => {
  let cursors = initialCursors;
  const sides: ExtractedIncrements[] = [];
  for (const { role, series } of groups) {
    const groupOptions = { ...options, keyPrefix: `${role}|${version}` };
    const resumedCursors = resumeRestartedCounters(cursors, series, groupOptions);
    const increments = extractCounterIncrements(resumedCursors, series, groupOptions);
    cursors = increments.cursors;
    sides.push(increments);
  }
  return { cursors, sides };
};

const isInIgnoreFirstPeriod = (
  { pod, to }: ScrapeReading,
  cursors: Cursors,
  { version, ignoreFirstMs }: CountingOptions,
): boolean => ignoreFirstMs > 0 && to <= (getPodFirstSeenTime(cursors, `pod|${version}`, pod) ?? 0) + ignoreFirstMs;

const mayScrapeIncludeOldVersion = (
  { pod, from }: ScrapeReading,
  cursors: Cursors,
  { version, stableUpdate }: CountingOptions,
): boolean =>
  stableUpdate != null &&
  from < stableUpdate.to &&
  (pod === null || (getPodFirstSeenTime(cursors, `pod|${version}`, pod) ?? 0) <= stableUpdate.from);

const shouldAnalyseScrape = (reading: ScrapeReading, cursors: Cursors, options: CountingOptions): boolean =>
  !isInIgnoreFirstPeriod(reading, cursors, options) && !mayScrapeIncludeOldVersion(reading, cursors, options);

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

const sumFailuresByPod = (readings: readonly ScrapeReading[]): Readonly<Record<string, number>> => {
  const failuresByPod = new Map<string, number>();
  for (const {
    pod,
    failures: [failed = 0],
  } of readings)
    if (pod !== null && failed > 0) failuresByPod.set(pod, (failuresByPod.get(pod) ?? 0) + failed);
  return Object.fromEntries(failuresByPod);
};

/**
 * A restarted counter is assumed to drop below half of its previous value. A smaller drop indicates a lagging metrics
 * provider.
 */
const hasCounterDroppedByHalf = (drops: readonly CounterDrop[], pod: string): boolean => {
  const podDrops = drops.filter((drop) => drop.pod === pod);
  const sumDrops = (getValue: (drop: CounterDrop) => number): number =>
    podDrops.reduce((sum, drop) => sum + getValue(drop), 0);
  return sumDrops(({ valueAfter }) => valueAfter) * 2 < sumDrops(({ valueBefore }) => valueBefore);
};

/**
 * Classifies why a pod's counter decreased. A restart can only be confirmed by a pod status that was read after the
 * decrease.
 */
const classifyPodCounterDecrease = (
  metric: MetricState,
  pod: string,
  { deep, isTold }: { readonly deep: boolean; readonly isTold: boolean },
  { version, podStatus, podStatusAt }: CountingOptions,
): CounterDecrease => {
  const doubt = metric.suspectedResets.find((candidate) => candidate.pod === pod && candidate.version === version);
  const restartFingerprints = podStatus?.restartFingerprints ?? null;
  if (doubt === undefined || restartFingerprints === null || podStatusAt <= doubt.since) return 'wait';
  const life = Object.hasOwn(restartFingerprints, pod) ? restartFingerprints[pod] : undefined;
  const countedLife = metric.restartFingerprints[buildVersionPodKey(version, pod)];
  if (deep && life !== undefined && countedLife !== undefined && life !== countedLife) return 'reset';
  return isTold ? 'restart' : 'drop';
};

const buildVersionPodKey = (version: VersionRole, pod: string): string => `${version}|${pod}`;

const trackUnexplainedCounterDrops = (
  metric: MetricState,
  decreases: CounterDecreasesByPod,
  { version, now }: CountingOptions,
): readonly SuspectedCounterReset[] => {
  const otherVersionDoubts = metric.suspectedResets.filter((candidate) => candidate.version !== version);
  const undecidedPods = [...decreases].flatMap(([pod, decrease]) => (decrease === 'wait' ? [pod] : []));
  return [
    ...otherVersionDoubts,
    ...undecidedPods.map(
      (pod) =>
        metric.suspectedResets.find((candidate) => candidate.version === version && candidate.pod === pod) ?? {
          version,
          pod,
          since: now,
        },
    ),
  ];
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
  const restartFingerprints = podStatus?.restartFingerprints ?? {};
  const newLives = [...decreases].flatMap(([pod, decrease]) => {
    const key = buildVersionPodKey(version, pod);
    const life = Object.hasOwn(restartFingerprints, pod) ? restartFingerprints[pod] : undefined;
    const shouldRecord = decrease === 'reset' || (decrease === 'drop' && metric.restartFingerprints[key] === undefined);
    return shouldRecord && life !== undefined ? [[key, life] as const] : [];
  });
  return newLives.length === 0
    ? metric.restartFingerprints
    : { ...metric.restartFingerprints, ...Object.fromEntries(newLives) };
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
  const newLives = Object.entries(restartFingerprints).flatMap(([pod, life]) => {
    const key = buildVersionPodKey(version, pod);
    const isAlreadyCounted =
      metric.restartFingerprints[key] !== undefined &&
      getPodFirstSeenTime(metric.cursors, `pod|${version}`, pod) !== null;
    return isAlreadyCounted ? [] : [[key, life] as const];
  });
  return { ...metric, restartFingerprints: { ...metric.restartFingerprints, ...Object.fromEntries(newLives) } };
};
