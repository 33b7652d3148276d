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

/** A little less than a minute, so that four scrapes of 15 s make one window even if the last is early. */
export const IDLE_WINDOW_MS: Ms = 55_000;
const MIN_IDLE_WINDOW_SHARE = 0.25;

const withZeroValues = <AnySeries extends Series>(series: AnySeries): AnySeries => ({
  ...series,
  points: series.points.map(([at]) => [at, 0]),
});

const getSeriesRoute = (series: Series, { routeLabels }: Signals): string =>
  readRouteFromLabels(parseSeriesLabels(series.id), routeLabels);

export const listScrapeIntervalsForRoute = (
  sample: Sample,
  signals: Signals,
  route: string | null,
): readonly PodInterval[] => {
  const isOnRoute = (series: Series): boolean => route === null || getSeriesRoute(series, signals) === route;
  const own = mapSampleSeries(withAppPodNames(sample, signals), (each) =>
    isOnRoute(each) ? each : withZeroValues(each),
  );
  return listPodIntervals(own, null);
};

interface PodWindow {
  readonly durationMs: Ms;
  readonly scrapeCount: number;
  readonly requests: number;
}

export const mergeIntervalsIntoWindows = (intervals: readonly PodInterval[], minMs: Ms): readonly PodWindow[] =>
  groupByPod(intervals).flatMap((own) => {
    const windows: PodWindow[] = [];
    let [durationMs, scrapeCount, requests] = [0, 0, 0];
    for (const { from, to, requests: added } of own) {
      [durationMs, scrapeCount, requests] = [durationMs + to - from, scrapeCount + 1, requests + added];
      if (durationMs < minMs) continue;
      windows.push({ durationMs, scrapeCount, requests });
      [durationMs, scrapeCount, requests] = [0, 0, 0];
    }
    return windows;
  });

export const withoutStartupProbes = (probes: readonly CountedProbe[]): readonly CountedProbe[] =>
  probes.filter(({ isStartup }) => !isStartup);

/**
 * True if the pods almost always counted at least as many requests as the expected health probes. An app that falls
 * below that number cannot be counting its probes.
 */
export const doRequestsAlwaysCoverProbes = (
  intervals: readonly PodInterval[],
  probes: readonly CountedProbe[],
  perScrape: number,
): boolean =>
  [0, PROBE_WINDOW_MS].every((minMs) => {
    const windows = mergeIntervalsIntoWindows(intervals, minMs);
    const countExpectedProbes = ({ durationMs, scrapeCount }: PodWindow): number =>
      scrapeCount * perScrape +
      sumBy(withoutStartupProbes(probes), ({ intervalMs }) => Math.floor(durationMs / intervalMs - 0.05));
    const shortWindows = windows.filter((window) => window.requests < countExpectedProbes(window));
    return shortWindows.length <= MAX_SHORT_WINDOW_SHARE * windows.length;
  });

/**
 * Returns the pod template's probes that the app counts as requests. Without history, all of them are assumed to be
 * counted.
 */
export const selectProbesCountedByApp = (
  history: Sample | null,
  signals: Signals,
  probes: readonly CountedProbe[],
): CountedProbe[] =>
  [...Map.groupBy(probes, ({ route }) => route)].flatMap(([route, routeProbes]) =>
    history === null ||
    doRequestsAlwaysCoverProbes(listScrapeIntervalsForRoute(history, signals, route), routeProbes, 0)
      ? routeProbes
      : [],
  );

/** With this multiple of the probes' requests, the users alone would cover the probes in every window. */
const BUSY_MULTIPLE_OF_PROBES = 3;

/** True if the app has probes but no route labels, and the history cannot show whether it counts the probes. */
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
 * Detects whether an app without route labels counts its metrics scrapes as requests. With only a few user requests per
 * scrape, the history cannot show this. Scrapes are then assumed not to be counted, because subtracting them could
 * remove real user requests. With a `route`, only that route's requests are examined.
 */
export const detectWhetherScrapesAreCounted = (
  history: Sample | null,
  signals: Signals,
  route: string | null = null,
): Pick<Signals, 'scrapeCounting' | 'areScrapesAssumed'> => {
  // Other routes are dropped, not zeroed. A scrape is counted after its response, so its series begins one scrape late.
  const routeHistory =
    history &&
    mapSampleSeries(history, (series) =>
      route === null || getSeriesRoute(series, signals) === route ? series : { ...series, points: [] },
    );
  const intervals = routeHistory === null ? [] : listScrapeIntervalsForRoute(routeHistory, signals, null);
  const probes = signals.probes.filter((probe) => route === null || probe.route === route);
  if (intervals.length === 0) return { scrapeCounting: 'maybe' };
  const estimateProbeCount = (ms: Ms): number =>
    withoutStartupProbes(probes).reduce((sum, { intervalMs }) => sum + ms / intervalMs, 0);
  const nonProbeRequestsPerScrape =
    sumBy(intervals, ({ from, to, requests }) => requests - estimateProbeCount(to - from)) / intervals.length;
  const areScrapesInfrequent = intervals.every(({ from, to }) => to - from >= 5_000);
  // One burst, such as a few requests by hand, spoils the mean, but leaves the other windows with nothing but scrapes.
  const windows = mergeIntervalsIntoWindows(intervals, IDLE_WINDOW_MS);
  const idleWindows = windows.filter(
    ({ durationMs, scrapeCount, requests }) => Math.abs(requests - estimateProbeCount(durationMs) - scrapeCount) < 1,
  );
  if (!doRequestsAlwaysCoverProbes(intervals, probes, 1)) return { scrapeCounting: 'not-counted' };
  if (idleWindows.length > MIN_IDLE_WINDOW_SHARE * windows.length || Math.abs(nonProbeRequestsPerScrape - 1) < 0.1)
    return { scrapeCounting: 'counted' };
  const isBusy = nonProbeRequestsPerScrape >= BUSY_REQUESTS_PER_SCRAPE && areScrapesInfrequent;
  return isBusy ? { scrapeCounting: 'counted', areScrapesAssumed: true } : { scrapeCounting: 'not-counted' };
};

const getTotalIncrease = ({ points }: Series): number => (points.at(-1)?.[1] ?? 0) - (points[0]?.[1] ?? 0);

/**
 * Estimates how many of the requests between each point and the previous one were health probes. The result is keyed by
 * the point's time.
 */
const estimateHealthProbesPerScrape = (
  { points }: Series,
  probes: readonly CountedProbe[],
  perScrape: number,
): ReadonlyMap<Ms, number> => {
  const probesByTime = new Map<Ms, number>();
  let debt = probes.length;
  for (const [index, [at, value]] of points.entries()) {
    const [from = at, before = value] = points[index - 1] ?? [];
    const expectedProbes =
      debt + probes.reduce((sum, { intervalMs }) => sum + (at - from) / intervalMs, index === 0 ? 0 : perScrape);
    const probeCount = Math.max(0, Math.min(Math.floor(expectedProbes), value - before));
    probesByTime.set(at, probeCount);
    debt = Math.min(2 * probes.length, expectedProbes - probeCount);
  }
  return probesByTime;
};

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

/**
 * Reduces stable's history to user requests. Probes are subtracted from each pod's busiest series, which is the one
 * with its successes.
 */
export const withoutProbesInHistory = (history: Sample, signals: Signals | undefined): Sample => {
  if (!isPresetCheckEnabled(signals, 'exclude-probes')) return history;
  let sample = mapSampleSeries(withAppPodNames(history, signals), (series) =>
    isProbeRoute(getSeriesRoute(series, signals)) ? withZeroValues(series) : series,
  );
  for (const route of new Set([...signals.probes.map((probe) => probe.route), null])) {
    const probes = withoutStartupProbes(signals.probes).filter((probe) => probe.route === route);
    const perScrape = route === null && signals.scrapeCounting === 'counted' ? 1 : 0;
    const candidates = listRequestSeries(sample).filter(
      (series) => route === null || getSeriesRoute(series, signals) === route,
    );
    const busiest = groupByPod(candidates).flatMap((podSeries) =>
      podSeries.sort((a, b) => getTotalIncrease(b) - getTotalIncrease(a)).slice(0, 1),
    );
    const probesBySeries = new Map(
      busiest.map((series) => [series.id, estimateHealthProbesPerScrape(series, probes, perScrape)]),
    );
    if (probes.length + perScrape > 0)
      sample = mapSampleSeries(sample, (series) =>
        subtractProbesFromSeries(series, probesBySeries.get(series.id) ?? new Map()),
      );
  }
  return sample;
};
