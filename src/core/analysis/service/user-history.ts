// Infers from stable's history which probes the app counts, and removes them from that history.

import { isProbeRoute, readRouteFromLabels } from '../../../base/model/http-routes.ts';
import { type BucketSeries, parseSeriesLabels, type Sample, type Series } from '../../../base/model/sample.ts';
import { type CountedProbe, isPresetCheckEnabled, type Signals } from '../../../base/model/signals.ts';
import { sumBy } from '../../../base/util/sums.ts';
import type { Ms } from '../../../base/util/units.ts';
import { groupByPod, listPodIntervals, type PodInterval } from '../counting/intervals.ts';
import { listRequestSeries, mapSampleSeries, withAppPodNames } from '../counting/new-series.ts';

/**
 * Stable's requests are compared with its expected health probes over windows of this length. A window is long enough
 * that rounding the number of probes hardly matters.
 */
const PROBE_WINDOW_MS: Ms = 120_000;
/**
 * In at most this share of the time windows, an app that counts its health probes may have fewer requests than expected
 * probes. The allowance exists because the kubelet is sometimes late.
 */
const MAX_SHORT_WINDOW_SHARE = 0.01;
/**
 * With this many user requests per scrape interval, it does no harm to subtract one request for the scrape itself, even
 * if the app does not count scrapes.
 */
const BUSY_REQUESTS_PER_SCRAPE = 10;
/** Scrapes that are more frequent than this are only subtracted if the history shows them. */
const MIN_ASSUMED_SCRAPE_INTERVAL_MS: Ms = 5_000;
/** The mean requests per scrape, without probes, may differ this much from 1 and still be only the scrapes. */
const MAX_MEAN_DEVIATION = 0.1;

/** A little less than a minute, so that four scrapes of 15 s make one window even if the last is early. */
export const IDLE_WINDOW_MS: Ms = 55_000;
/** The history shows what the app counts only if more than this share of its windows has few or no users. */
const MIN_IDLE_WINDOW_SHARE = 0.25;

const withZeroValues = <AnySeries extends Series>(series: AnySeries): AnySeries => ({
  ...series,
  points: series.points.map(([at]) => [at, 0]),
});

const getSeriesRoute = (series: Series, { routeLabels }: Signals): string =>
  readRouteFromLabels(parseSeriesLabels(series.id), routeLabels);

const isOnRoute = (series: Series, signals: Signals, route: string | null): boolean =>
  route === null || getSeriesRoute(series, signals) === route;

/** Lists each pod's scrape intervals, counting only one route's requests. With a null `route`, all are counted. */
export const listScrapeIntervalsForRoute = (
  sample: Sample,
  signals: Signals,
  route: string | null,
): readonly PodInterval[] => {
  const routeSample = mapSampleSeries(withAppPodNames(sample, signals), (series) =>
    isOnRoute(series, signals, route) ? series : withZeroValues(series),
  );
  return listPodIntervals(routeSample, null);
};

export interface PodWindow {
  readonly durationMs: Ms;
  readonly scrapeCount: number;
  readonly requests: number;
}

const EMPTY_WINDOW: PodWindow = { durationMs: 0, scrapeCount: 0, requests: 0 };

/** Merges each pod's consecutive intervals into windows of at least `minMs`. A shorter remainder is dropped. */
export const mergeIntervalsIntoWindows = (intervals: readonly PodInterval[], minMs: Ms): readonly PodWindow[] => {
  const windows: PodWindow[] = [];
  for (const podIntervals of groupByPod(intervals)) {
    let window = EMPTY_WINDOW;
    for (const { from, to, requests } of podIntervals) {
      const durationMs = window.durationMs + to - from;
      window = { durationMs, scrapeCount: window.scrapeCount + 1, requests: window.requests + requests };
      if (durationMs < minMs) continue;
      windows.push(window);
      window = EMPTY_WINDOW;
    }
  }
  return windows;
};

export const withoutStartupProbes = (probes: readonly CountedProbe[]): readonly CountedProbe[] =>
  probes.filter(({ isStartup }) => !isStartup);

/**
 * True if the pods almost always counted at least as many requests as the expected health probes. An app that falls
 * below that number cannot be counting its probes. Each scrape is expected to add `requestsPerScrape` more. Single
 * scrape intervals and longer windows are both tested.
 */
export const doRequestsAlwaysCoverProbes = (
  intervals: readonly PodInterval[],
  probes: readonly CountedProbe[],
  requestsPerScrape: number,
): boolean => {
  // A probe that is due in the last 5% of its period may fall just outside the window.
  const countCertainProbes = (durationMs: Ms): number =>
    sumBy(withoutStartupProbes(probes), ({ intervalMs }) => Math.floor(durationMs / intervalMs - 0.05));
  const isShort = ({ durationMs, scrapeCount, requests }: PodWindow): boolean =>
    requests < scrapeCount * requestsPerScrape + countCertainProbes(durationMs);
  const areRarelyShort = (windows: readonly PodWindow[]): boolean =>
    windows.filter(isShort).length <= MAX_SHORT_WINDOW_SHARE * windows.length;
  const singleScrapes = mergeIntervalsIntoWindows(intervals, 0);
  return areRarelyShort(singleScrapes) && areRarelyShort(mergeIntervalsIntoWindows(intervals, PROBE_WINDOW_MS));
};

/**
 * Returns the pod template's probes that the app counts as requests. Without history, all of them are assumed to be
 * counted.
 */
export const selectProbesCountedByApp = (
  history: Sample | null,
  signals: Signals,
  probes: readonly CountedProbe[],
): CountedProbe[] => {
  const counted: CountedProbe[] = [];
  for (const [route, routeProbes] of Map.groupBy(probes, (probe) => probe.route)) {
    const intervals = history === null ? [] : listScrapeIntervalsForRoute(history, signals, route);
    if (doRequestsAlwaysCoverProbes(intervals, routeProbes, 0)) counted.push(...routeProbes);
  }
  return counted;
};

/** With this multiple of the probes' requests, the users alone would cover the probes in every window. */
const BUSY_MULTIPLE_OF_PROBES = 3;

/**
 * True if the app has probes but no route labels, and too many users for its history to show whether it counts the
 * probes. That takes quiet windows. An inferred probe is left out, because the history has already shown it.
 */
export const areProbesHiddenByUsers = (history: Sample | null, signals: Signals): boolean => {
  const probes = withoutStartupProbes(signals.probes).filter(({ route, isInferred }) => route === null && !isInferred);
  if (probes.length === 0 || signals.routeLabels.length > 0) return false;
  if (history === null) return true;
  const probesPerMs = sumBy(probes, ({ intervalMs }) => 1 / intervalMs);
  const windows = mergeIntervalsIntoWindows(listScrapeIntervalsForRoute(history, signals, null), IDLE_WINDOW_MS);
  const quietWindows = windows.filter(
    ({ requests, durationMs }) => requests < BUSY_MULTIPLE_OF_PROBES * probesPerMs * durationMs,
  );
  return quietWindows.length <= MIN_IDLE_WINDOW_SHARE * windows.length;
};

/**
 * Detects whether an app counts its metrics scrapes as requests. With a `route`, only that route is examined.
 *
 * They are not counted if the pods had fewer requests than probes and scrapes, and counted if they had just that many.
 * With more, the history cannot tell. A busy app is then assumed to count them, and a quiet one is not, because
 * subtracting them could remove its real user requests. Without a history, the answer is `maybe`.
 */
export const detectWhetherScrapesAreCounted = (
  history: Sample | null,
  signals: Signals,
  route: string | null = null,
): Pick<Signals, 'scrapeCounting' | 'areScrapesAssumed'> => {
  if (history === null) return { scrapeCounting: 'maybe' };
  // Other routes are dropped, not zeroed. A scrape is counted after its response, so its series begins one scrape late.
  const routeHistory = mapSampleSeries(history, (series) =>
    isOnRoute(series, signals, route) ? series : { ...series, points: [] },
  );
  const intervals = listScrapeIntervalsForRoute(routeHistory, signals, null);
  if (intervals.length === 0) return { scrapeCounting: 'maybe' };
  const probes = withoutStartupProbes(signals.probes).filter((probe) => route === null || probe.route === route);
  if (!doRequestsAlwaysCoverProbes(intervals, probes, 1)) return { scrapeCounting: 'not-counted' };

  const withoutProbes = (requests: number, ms: Ms): number =>
    requests - sumBy(probes, ({ intervalMs }) => ms / intervalMs);
  const meanPerScrape =
    sumBy(intervals, ({ from, to, requests }) => withoutProbes(requests, to - from)) / intervals.length;
  if (Math.abs(meanPerScrape - 1) < MAX_MEAN_DEVIATION) return { scrapeCounting: 'counted' };
  // One burst, such as a few requests by hand, spoils the mean, but leaves the other windows with nothing but scrapes.
  const windows = mergeIntervalsIntoWindows(intervals, IDLE_WINDOW_MS);
  const hasOnlyScrapes = ({ durationMs, scrapeCount, requests }: PodWindow): boolean =>
    Math.abs(withoutProbes(requests, durationMs) - scrapeCount) < 1;
  if (windows.filter(hasOnlyScrapes).length > MIN_IDLE_WINDOW_SHARE * windows.length)
    return { scrapeCounting: 'counted' };

  const areScrapesInfrequent = intervals.every(({ from, to }) => to - from >= MIN_ASSUMED_SCRAPE_INTERVAL_MS);
  const isBusy = meanPerScrape >= BUSY_REQUESTS_PER_SCRAPE && areScrapesInfrequent;
  return isBusy ? { scrapeCounting: 'counted', areScrapesAssumed: true } : { scrapeCounting: 'not-counted' };
};

const getTotalIncrease = ({ points }: Series): number => (points.at(-1)?.[1] ?? 0) - (points[0]?.[1] ?? 0);

/**
 * Estimates how many of the requests between each point and the previous one were health probes or scrapes, keyed by
 * the point's time. These are the whole requests that were due, but never more than the counter rose. The rest is
 * carried over, so a probe every 10 s gives 1 and 2 in turn if scrapes are 15 s apart.
 */
const estimateHealthProbesPerScrape = (
  { points }: Series,
  probes: readonly CountedProbe[],
  requestsPerScrape: number,
): ReadonlyMap<Ms, number> => {
  const probesByTime = new Map<Ms, number>();
  // One run of each probe is taken to be due at the start. At most two of each are carried over.
  let overdue = probes.length;
  for (const [index, [at, value]] of points.entries()) {
    const previous = points[index - 1];
    if (previous === undefined) continue;
    const [previousAt, previousValue] = previous;
    let newlyDue = requestsPerScrape;
    for (const { intervalMs } of probes) newlyDue += (at - previousAt) / intervalMs;
    const due = overdue + newlyDue;
    const probeCount = Math.max(0, Math.min(Math.floor(due), value - previousValue));
    probesByTime.set(at, probeCount);
    overdue = Math.min(2 * probes.length, due - probeCount);
  }
  return probesByTime;
};

/** Lowers each point of a counter by all probes so far. That sum starts again when the counter is reset. */
const subtractProbesFromSeries = <AnySeries extends Series | BucketSeries>(
  series: AnySeries,
  probesByTime: ReadonlyMap<Ms, number>,
): AnySeries => {
  let removed = 0;
  const points = series.points.map(([at, value], index): readonly [Ms, number] => {
    const rise = value - (series.points[index - 1]?.[1] ?? value);
    removed = rise < 0 ? 0 : removed + Math.min(rise, probesByTime.get(at) ?? 0);
    return [at, value - removed];
  });
  return { ...series, points };
};

/** Subtracts one route's probes from each pod's busiest series on it, which is the one with its successes. */
const subtractProbesOfRoute = (sample: Sample, signals: Signals, route: string | null): Sample => {
  const probes = withoutStartupProbes(signals.probes).filter((probe) => probe.route === route);
  const requestsPerScrape = route === null && signals.scrapeCounting === 'counted' ? 1 : 0;
  if (probes.length === 0 && requestsPerScrape === 0) return sample;

  const routeSeries = listRequestSeries(sample).filter((series) => isOnRoute(series, signals, route));
  const probesBySeries = new Map<string, ReadonlyMap<Ms, number>>();
  for (const podSeries of groupByPod(routeSeries)) {
    const [busiest] = podSeries.sort((a, b) => getTotalIncrease(b) - getTotalIncrease(a));
    if (busiest) probesBySeries.set(busiest.id, estimateHealthProbesPerScrape(busiest, probes, requestsPerScrape));
  }
  const subtract = <AnySeries extends Series>(series: AnySeries): AnySeries =>
    subtractProbesFromSeries(series, probesBySeries.get(series.id) ?? new Map());
  // A histogram's `_sum` has the same id as its buckets, but adds up durations and not requests, so it stays as it is.
  if (sample.kind === 'buckets') return { ...sample, buckets: sample.buckets.map(subtract) };
  return mapSampleSeries(sample, subtract);
};

/** Reduces stable's history to user requests. Probe routes are zeroed, and probes on other routes are subtracted. */
export const withoutProbesInHistory = (history: Sample, signals: Signals | undefined): Sample => {
  if (!isPresetCheckEnabled(signals, 'exclude-probes')) return history;
  let sample = mapSampleSeries(withAppPodNames(history, signals), (series) =>
    isProbeRoute(getSeriesRoute(series, signals)) ? withZeroValues(series) : series,
  );
  // The null route stands for scrapes, and for probes that may be counted on any route.
  const routes = new Set([...signals.probes.map(({ route }) => route), null]);
  for (const route of routes) sample = subtractProbesOfRoute(sample, signals, route);
  return sample;
};
