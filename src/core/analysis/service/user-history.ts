// Infers from stable's history which probes the app counts, and removes them from that history.

import { isProbeRoute, readRouteFromLabels } from '../../../base/model/http-routes.ts';
import { parseSeriesLabels, type Sample, type Series } from '../../../base/model/sample.ts';
import { type CountedProbe, isPresetCheckEnabled, type Signals } from '../../../base/model/signals.ts';
import { sumBy } from '../../../base/util/sums.ts';
import type { Ms } from '../../../base/util/units.ts';
import { groupByPod, listPodIntervals, type PodInterval } from '../counting/intervals.ts';
import { listRequestSeries, mapSampleSeries, withAppPodNames } from '../counting/new-series.ts';

/** Requests are compared with the expected probes over windows this long, in which rounding hardly matters. */
const PROBE_WINDOW_MS: Ms = 120_000;
/** The kubelet is sometimes late, so this share of the windows may have fewer requests than expected probes. */
const MAX_SHORT_WINDOW_SHARE = 0.01;
/** With this many user requests per scrape interval, subtracting a scrape that the app did not count does no harm. */
const BUSY_REQUESTS_PER_SCRAPE = 10;
/** More frequent scrapes are only subtracted if the history shows them, as a wrong guess would remove more users. */
const MIN_ASSUMED_SCRAPE_INTERVAL_MS: Ms = 5_000;
/** The mean requests per scrape, without probes, may differ this much from 1 and still be only the scrapes. */
const MAX_MEAN_DEVIATION = 0.1;

/** A little less than a minute, so that four scrapes of 15 s make one window even if the last is early. */
export const IDLE_WINDOW_MS: Ms = 55_000;
/** The history shows what the app counts only if more than this share of its windows has few or no users. */
const MIN_IDLE_WINDOW_SHARE = 0.25;

/** A probe that is due in this last share of its interval may fall just outside a window. */
const LATE_PROBE_ALLOWANCE = 0.05;
/** At most this many missing runs of each probe are carried over, or probes that never came would cost later users. */
const MAX_BACKLOG_PER_PROBE = 2;

const withZeroValues = <AnySeries extends Series>(series: AnySeries): AnySeries => ({
  ...series,
  points: series.points.map(([at]) => [at, 0]),
});

const getSeriesRoute = (series: Series, { routeLabels }: Signals): string =>
  readRouteFromLabels(parseSeriesLabels(series.id), routeLabels);

const isOnRoute = (series: Series, signals: Signals, route: string | null): boolean =>
  route === null || getSeriesRoute(series, signals) === route;

/**
 * Lists each pod's scrape intervals, counting only one route's requests. With a null `route`, all are counted. Other
 * routes are zeroed and not dropped, so that a pod without the route's series still has intervals, with no requests.
 */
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
 * scrape intervals are tested because they show brief gaps between users, and longer windows because a single interval
 * may be too short for a whole probe.
 */
export const doRequestsAlwaysCoverProbes = (
  intervals: readonly PodInterval[],
  probes: readonly CountedProbe[],
  requestsPerScrape: number,
): boolean => {
  // A probe every 10 s certainly comes twice in 30 s, and three times in 31 s.
  const countCertainProbes = (durationMs: Ms): number =>
    sumBy(withoutStartupProbes(probes), ({ intervalMs }) =>
      Math.max(0, Math.floor(durationMs / intervalMs - LATE_PROBE_ALLOWANCE)),
    );
  const isShort = ({ durationMs, scrapeCount, requests }: PodWindow): boolean =>
    requests < scrapeCount * requestsPerScrape + countCertainProbes(durationMs);
  const areRarelyShort = (windows: readonly PodWindow[]): boolean =>
    windows.filter(isShort).length <= MAX_SHORT_WINDOW_SHARE * windows.length;
  const singleScrapes = mergeIntervalsIntoWindows(intervals, 0);
  return areRarelyShort(singleScrapes) && areRarelyShort(mergeIntervalsIntoWindows(intervals, PROBE_WINDOW_MS));
};

/** Returns the pod template's probes that the app counts as requests. Without history, all are assumed to count. */
export const selectProbesCountedByApp = (
  history: Sample | null,
  signals: Signals,
  probes: readonly CountedProbe[],
): CountedProbe[] => {
  const counted: CountedProbe[] = [];
  for (const [route, routeProbes] of Map.groupBy(probes, (probe) => probe.route)) {
    const intervals = history === null ? [] : listScrapeIntervalsForRoute(history, signals, route);
    // Whether scrapes are counted too is decided later, so none are expected here.
    if (doRequestsAlwaysCoverProbes(intervals, routeProbes, 0)) counted.push(...routeProbes);
  }
  return counted;
};

/** With this multiple of the probes' requests, the users alone would cover the probes in every window. */
const BUSY_MULTIPLE_OF_PROBES = 3;

/**
 * True if the app has probes but no route labels, and no history with enough quiet windows to show whether it counts
 * the probes. An inferred probe is left out, because the history has already shown it.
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

/** Returns the requests that remain of a period's `requests` after the probes that were due in it. */
const subtractDueProbes = (requests: number, durationMs: Ms, probes: readonly CountedProbe[]): number =>
  requests - sumBy(probes, ({ intervalMs }) => durationMs / intervalMs);

/** True if enough windows have nothing but their probes and one request for each scrape, give or take less than one. */
const hasWindowsWithOnlyScrapes = (intervals: readonly PodInterval[], probes: readonly CountedProbe[]): boolean => {
  const windows = mergeIntervalsIntoWindows(intervals, IDLE_WINDOW_MS);
  const hasOnlyScrapes = ({ durationMs, scrapeCount, requests }: PodWindow): boolean =>
    Math.abs(subtractDueProbes(requests, durationMs, probes) - scrapeCount) < 1;
  return windows.filter(hasOnlyScrapes).length > MIN_IDLE_WINDOW_SHARE * windows.length;
};

/**
 * Lists each pod's scrape intervals from the first point of a route's series on. A scrape is counted after its
 * response, so its series begins one scrape late. The interval before that would look like an uncounted scrape.
 */
const listIntervalsSinceRouteBegan = (history: Sample, signals: Signals, route: string | null) => {
  const routeHistory = mapSampleSeries(history, (series) =>
    isOnRoute(series, signals, route) ? series : { ...series, points: [] },
  );
  return listPodIntervals(withAppPodNames(routeHistory, signals), null);
};

/**
 * Detects whether an app counts each metrics scrape as a request. `route` is the route on which it would count them, or
 * null to examine all requests. The answer depends on the pods' requests, compared with their probes and scrapes:
 *
 * - No history gives `maybe`.
 * - Fewer requests give `not-counted`, and just that many give `counted`.
 * - With more, the history cannot tell. A busy app is assumed to count scrapes, and gets `areScrapesAssumed`. A quiet
 *   one gets `not-counted`, because subtracting scrapes could remove its few user requests.
 */
export const detectWhetherScrapesAreCounted = (
  history: Sample | null,
  signals: Signals,
  route: string | null = null,
): Pick<Signals, 'scrapeCounting' | 'areScrapesAssumed'> => {
  const intervals = history === null ? [] : listIntervalsSinceRouteBegan(history, signals, route);
  if (intervals.length === 0) return { scrapeCounting: 'maybe' };
  const probes = withoutStartupProbes(signals.probes).filter((probe) => route === null || probe.route === route);
  const requestsPerScrape = 1;
  if (!doRequestsAlwaysCoverProbes(intervals, probes, requestsPerScrape)) return { scrapeCounting: 'not-counted' };

  const nonProbeRequests = sumBy(intervals, ({ from, to, requests }) => subtractDueProbes(requests, to - from, probes));
  const meanPerScrape = nonProbeRequests / intervals.length;
  if (Math.abs(meanPerScrape - requestsPerScrape) < MAX_MEAN_DEVIATION) return { scrapeCounting: 'counted' };
  // One burst, such as a few requests by hand, spoils the mean, but leaves the other windows with nothing but scrapes.
  if (hasWindowsWithOnlyScrapes(intervals, probes)) return { scrapeCounting: 'counted' };

  const areScrapesInfrequent = intervals.every(({ from, to }) => to - from >= MIN_ASSUMED_SCRAPE_INTERVAL_MS);
  const canAssumeScrapes = meanPerScrape >= BUSY_REQUESTS_PER_SCRAPE && areScrapesInfrequent;
  return canAssumeScrapes ? { scrapeCounting: 'counted', areScrapesAssumed: true } : { scrapeCounting: 'not-counted' };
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
  // A probe's phase is unknown, so one run of each is taken to be due at the start. That may cost a user request each.
  let backlog = probes.length;
  for (const [index, [at, value]] of points.entries()) {
    const previous = points[index - 1];
    if (previous === undefined) continue;
    const [previousAt, previousValue] = previous;
    let newlyDue = requestsPerScrape;
    for (const { intervalMs } of probes) newlyDue += (at - previousAt) / intervalMs;
    const due = backlog + newlyDue;
    const probeCount = Math.max(0, Math.min(Math.floor(due), value - previousValue));
    probesByTime.set(at, probeCount);
    backlog = Math.min(MAX_BACKLOG_PER_PROBE * probes.length, due - probeCount);
  }
  return probesByTime;
};

/**
 * Lowers each point of a counter by all probes so far. That sum starts again when the counter is reset. A bucket may
 * have counted only some of the probes, so no more is removed than the counter rose.
 */
const subtractProbesFromSeries = <AnySeries extends Series>(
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

/** Numbers of probes and scrapes, by series id and then by the time of a point. */
type ProbesBySeries = ReadonlyMap<string, ReadonlyMap<Ms, number>>;

/**
 * Estimates the probes and scrapes in `requestSeries`. A pod has several series, such as one for each status. All its
 * probes are put on the busiest one, which is taken to hold its successes.
 */
const estimateProbesBySeries = (
  requestSeries: readonly Series[],
  probes: readonly CountedProbe[],
  requestsPerScrape: number,
): ProbesBySeries => {
  const probesBySeries = new Map<string, ReadonlyMap<Ms, number>>();
  for (const podSeries of groupByPod(requestSeries)) {
    const [busiest] = podSeries.sort((a, b) => getTotalIncrease(b) - getTotalIncrease(a));
    if (busiest) probesBySeries.set(busiest.id, estimateHealthProbesPerScrape(busiest, probes, requestsPerScrape));
  }
  return probesBySeries;
};

/**
 * Returns the sample without the probes that are counted on `route`. Null stands for the requests whose route is
 * unknown: probes without one, and scrapes that the app counts. Those are looked for among the series of all routes.
 */
const subtractProbesOfRoute = (sample: Sample, signals: Signals, route: string | null): Sample => {
  const probes = withoutStartupProbes(signals.probes).filter((probe) => probe.route === route);
  const requestsPerScrape = route === null && signals.scrapeCounting === 'counted' ? 1 : 0;
  if (probes.length === 0 && requestsPerScrape === 0) return sample;

  const routeSeries = listRequestSeries(sample).filter((series) => isOnRoute(series, signals, route));
  return subtractProbesFromSample(sample, estimateProbesBySeries(routeSeries, probes, requestsPerScrape));
};

/** Subtracts the probes of each series id from every series with that id that counts them. */
const subtractProbesFromSample = (sample: Sample, probesBySeries: ProbesBySeries): Sample => {
  const subtract = <AnySeries extends Series>(series: AnySeries): AnySeries => {
    const probesByTime = probesBySeries.get(series.id);
    return probesByTime === undefined ? series : subtractProbesFromSeries(series, probesByTime);
  };
  // All buckets of a histogram share an id, so each loses the probes. Its `_sum` has that id too, but adds up durations
  // and not requests, so it stays as it is.
  if (sample.kind === 'buckets') return { ...sample, buckets: sample.buckets.map(subtract) };
  if (sample.kind !== 'counters') return sample;
  // A separate counter of errors can have the same id too. It holds no probes, unless all requests failed.
  const getTotal = ({ points }: Series): number | undefined => points.at(-1)?.[1];
  const countsAllRequests = (failed: Series): boolean =>
    sample.requests.some((series) => series.id === failed.id && getTotal(series) === getTotal(failed));
  const failures = sample.failures.map((series) => (countsAllRequests(series) ? subtract(series) : series));
  return { ...sample, requests: sample.requests.map(subtract), failures };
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
