// Requests that the `load` input generates are not user traffic, so they are subtracted from the counters of the pods
// that served them.

import { FAILED_KEY, parseCountKey, REQUESTS_KEY, toCountKey } from '../../../base/model/count-keys.ts';
import { isProbeRoute } from '../../../base/model/http-routes.ts';
import type { GeneratedRequest } from '../../../base/model/load.ts';
import { getRouteCount, listCountedRoutes, type ScrapeReading } from '../../../base/model/readings.ts';
import type { Series } from '../../../base/model/sample.ts';
import { isPresetCheckEnabled, type Signals } from '../../../base/model/signals.ts';
import { isHttpStatusOrZero } from '../../../base/promql/statuses.ts';
import { sumBy } from '../../../base/util/sums.ts';
import type { Ms, VersionRole } from '../../../base/util/units.ts';
import type { Cursors } from './increments.ts';
import { getLastPointTime } from './new-series.ts';

interface GeneratedLoadOptions {
  readonly version: VersionRole;
  readonly generatedRequests: readonly GeneratedRequest[];
  /** The raw series of the request counter. */
  readonly series: readonly Series[];
  readonly isHistogram: boolean;
  readonly signals?: Signals | undefined;
}

/**
 * The allowance for timing differences when generated requests are matched to scrapes. A pod counts a request before
 * its response reaches the runner, and the two clocks differ.
 */
const CLOCK_SKEW_MS: Ms = 500;
/** This many generated requests are enough to show whether a counter includes them. */
const MIN_REQUESTS_TO_DETECT_COUNTING = 10;
const IS_LOAD_COUNTED_KEY = 'load|counted';

/**
 * Records which generated requests have been subtracted from the counters. The entries share a map with each series'
 * last processed point. They last from poll to poll, but are not saved with the rollout's state.
 */
type PollMemory = Record<string, Cursors[string]>;

/**
 * Detects whether the metric counts the requests that `load` generates, because a selector or the app may exclude their
 * paths. If they are excluded, a new canary pod's counters stay below the number of requests sent to it.
 */
const detectWhetherLoadIsCounted = (
  memory: PollMemory,
  { version, generatedRequests, series }: GeneratedLoadOptions,
): void => {
  if (version !== 'canary' || memory[IS_LOAD_COUNTED_KEY] !== undefined) return;
  for (const [pod, own] of Map.groupBy(series, (candidate) => candidate.pod)) {
    const at = getLastPointTime(own);
    const lastSent = generatedRequests.findLast((request) => request.pod === pod && request.at <= at - CLOCK_SKEW_MS);
    const [sent, counted] = [lastSent?.sequenceNumber ?? 0, sumBy(own, ({ points }) => points.at(-1)?.[1] ?? 0)];
    if (sent >= MIN_REQUESTS_TO_DETECT_COUNTING) memory[IS_LOAD_COUNTED_KEY] ??= [at, Number(counted > sent / 2)];
  }
};

/** Route templates such as `/orders/{id}` and `/orders/:id` match the path `/orders/7`. */
const matchesRouteTemplate = (route: string, path: string): boolean => {
  const [routeSegments, pathSegments] = [route.split('/'), path.split('/')];
  return (
    routeSegments.length === pathSegments.length &&
    routeSegments.every((part, index) => part === pathSegments[index] || /^[{:<*#]/.test(part))
  );
};

const listRoutesForPath = ({ counts }: ScrapeReading, path: string): readonly string[] => {
  const countRequests = (route: string): number => getRouteCount(counts, REQUESTS_KEY, route);
  const routes = listCountedRoutes(counts).toSorted((a, b) => countRequests(b) - countRequests(a));
  const matchingRoutes = routes.includes(path) ? [path] : routes.filter((route) => matchesRouteTemplate(route, path));
  return matchingRoutes.length > 0 ? matchingRoutes : routes;
};

const subtractFromCounters = (
  reading: ScrapeReading,
  maxRequests: number,
  route: string,
  status: number,
): ScrapeReading => {
  const counts = { ...reading.counts };
  const getCount = (countName: string): number => counts[toCountKey(countName, route)] ?? 0;
  const hasStatuses = Object.keys(counts).some((key) => isHttpStatusOrZero(parseCountKey(key)[0]));
  const label = [String(status), `${String(status)[0]}xx`].find((countName) => getCount(countName) > 0);
  const unlabelled = status >= 500 ? getCount(FAILED_KEY) : getCount(REQUESTS_KEY) - getCount(FAILED_KEY);
  const amount = Math.max(0, Math.min(maxRequests, hasStatuses ? getCount(label ?? '') : unlabelled));
  const failures = status >= 500 ? Math.min(amount, getCount(FAILED_KEY)) : 0;
  counts[toCountKey(REQUESTS_KEY, route)] = getCount(REQUESTS_KEY) - amount;
  if (label !== undefined) counts[toCountKey(label, route)] = getCount(label) - amount;
  if (failures > 0) counts[toCountKey(FAILED_KEY, route)] = getCount(FAILED_KEY) - failures;
  const requests = reading.requests - amount;
  return { ...reading, requests, failures: reading.failures.map((count) => count - failures), counts };
};

/**
 * Subtracts generated requests from a latency histogram. The latency that the pod measured for them is unknown, so
 * every bucket loses the same share.
 */
const subtractFromHistogram = (reading: ScrapeReading, maxRequests: number, route: string): ScrapeReading => {
  const routeRequests = reading.counts[toCountKey(REQUESTS_KEY, route)] ?? 0;
  const amount = Math.min(maxRequests, routeRequests);
  if (amount <= 0) return reading;
  const counts = Object.entries(reading.counts).map(([key, count]) => [
    key,
    parseCountKey(key)[1] === route ? (count * (routeRequests - amount)) / routeRequests : count,
  ]);
  const requests = reading.requests - amount;
  const failures = reading.failures.map((count) => (count * requests) / reading.requests);
  return { ...reading, requests, failures, counts: Object.fromEntries(counts) };
};

const subtractGeneratedLoadFromScrape = (
  reading: ScrapeReading,
  memory: PollMemory,
  { version, generatedRequests, isHistogram, signals }: GeneratedLoadOptions,
): ScrapeReading => {
  const dropsProbes = isPresetCheckEnabled(signals, 'exclude-probes') && signals.routeLabels.length > 0;
  const podRequests = generatedRequests.filter(
    ({ pod, path }) => pod === reading.pod && !(dropsProbes && isProbeRoute(path)),
  );
  let rest = reading;
  for (const [kind, sentRequests] of Map.groupBy(podRequests, ({ path, status }) => `${status} ${path}`)) {
    const key = `load|${version}|${reading.pod}|${kind}`;
    const [subtractedUntil, debt] = memory[key] ?? [0, 0];
    const newRequests = sentRequests.filter(
      ({ at }) => at > Math.max(subtractedUntil, reading.from - CLOCK_SKEW_MS) && at <= reading.to + CLOCK_SKEW_MS,
    );
    const { path = '', status = 0 } = sentRequests[0] ?? {};
    let toSubtract = debt + newRequests.length;
    for (const route of listRoutesForPath(rest, path)) {
      const next = isHistogram
        ? subtractFromHistogram(rest, toSubtract, route)
        : subtractFromCounters(rest, toSubtract, route, status);
      [toSubtract, rest] = [toSubtract - (rest.requests - next.requests), next];
    }
    // Requests that were sent close to the scrape time may only appear in the next scrape.
    const possiblyLateCount = sentRequests.filter(({ at }) => Math.abs(at - reading.to) <= 2 * CLOCK_SKEW_MS).length;
    memory[key] = [Math.max(subtractedUntil, newRequests.at(-1)?.at ?? 0), Math.min(toSubtract, possiblyLateCount)];
  }
  return rest;
};

export const withoutGeneratedLoad = (
  readings: readonly ScrapeReading[],
  cursors: Cursors,
  options: GeneratedLoadOptions,
): { readonly readings: readonly ScrapeReading[]; readonly cursors: Cursors } => {
  if (options.generatedRequests.length === 0) return { readings, cursors };
  const memory: PollMemory = { ...cursors };
  detectWhetherLoadIsCounted(memory, options);
  const isCounted = memory[IS_LOAD_COUNTED_KEY]?.[1] !== 0;
  const subtract = (reading: ScrapeReading) => subtractGeneratedLoadFromScrape(reading, memory, options);
  return { readings: isCounted ? readings.map(subtract) : readings, cursors: memory };
};
