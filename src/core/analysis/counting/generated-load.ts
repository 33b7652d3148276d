// Requests that the `load` input generates are not user traffic, so they are subtracted from the counters of the pods
// that served them.

import { FAILED_KEY, parseCountKey, REQUESTS_KEY } from '../../../base/model/count-keys.ts';
import { isProbeRoute } from '../../../base/model/http-routes.ts';
import type { GeneratedRequest } from '../../../base/model/load.ts';
import { getRouteCount, listCountedRoutes, type ScrapeReading } from '../../../base/model/readings.ts';
import { parseSeriesLabels, type Series } from '../../../base/model/sample.ts';
import { isPresetCheckEnabled, type Signals } from '../../../base/model/signals.ts';
import { isHttpStatusOrZero, isStatusLabel } from '../../../base/promql/statuses.ts';
import { sumBy } from '../../../base/util/sums.ts';
import type { Ms, VersionRole } from '../../../base/util/units.ts';
import type { Cursors } from './increments.ts';
import { getLastPointTime } from './new-series.ts';
import { createPollMemory, type PollMemory } from './poll-memory.ts';
import { removeFromRouteCounts } from './scrape-counts.ts';

interface GeneratedLoadOptions {
  readonly version: VersionRole;
  readonly generatedRequests: readonly GeneratedRequest[];
  /** The raw series that the `requests` and `failures` selectors match. */
  readonly series: readonly Series[];
  readonly failureSeries: readonly Series[];
  readonly isHistogram: boolean;
  readonly signals?: Signals | undefined;
}

/**
 * The allowance for timing differences when generated requests are matched to scrapes. A pod counts a request before
 * its response reaches the runner, and the two clocks differ.
 */
const CLOCK_SKEW_MS: Ms = 500;
/** A generated request this close to a scrape may only show in the next one. The margin errs towards subtracting it. */
const NEAR_SCRAPE_MS: Ms = 2 * CLOCK_SKEW_MS;
/** This many generated requests are enough to show whether a counter includes them. */
const MIN_REQUESTS_TO_DETECT_COUNTING = 10;
/** A counter includes all generated requests or none, so the limit lies halfway. */
const MIN_COUNTED_SHARE = 1 / 2;
const LOAD_COUNTED_KEY = 'load|counted';
const LOAD_NOT_COUNTED_KEY = 'load|not-counted';

/**
 * Records in `memory` whether the metric counts the requests that `load` generates, because a selector or the app may
 * exclude their paths. The first canary pod that has been sent enough of them decides. It is new, so its counters can
 * be compared with the number of requests sent to it.
 */
const detectWhetherLoadIsCounted = (
  memory: PollMemory,
  { version, generatedRequests, series }: GeneratedLoadOptions,
): void => {
  if (version !== 'canary' || memory.has(LOAD_COUNTED_KEY) || memory.has(LOAD_NOT_COUNTED_KEY)) return;
  for (const [pod, podSeries] of Map.groupBy(series, (each) => each.pod)) {
    const sentBy = getLastPointTime(podSeries) - CLOCK_SKEW_MS;
    const lastSent = generatedRequests.findLast((request) => request.pod === pod && request.at <= sentBy);
    // Each pod's generated requests are numbered from 1.
    const sent = lastSent?.sequenceNumber ?? 0;
    if (sent < MIN_REQUESTS_TO_DETECT_COUNTING) continue;
    const counted = sumBy(podSeries, ({ points }) => points.at(-1)?.[1] ?? 0);
    memory.remember(counted > MIN_COUNTED_SHARE * sent ? LOAD_COUNTED_KEY : LOAD_NOT_COUNTED_KEY);
    return;
  }
};

/** True for a segment of a route template that stands for any value: `{id}`, `:id`, `<id>`, `*` or `#id`. */
const isParameter = (segment: string): boolean => /^[{:<*#]/.test(segment);

/** Route templates such as `/orders/{id}` and `/orders/:id` match the path `/orders/7`. */
const matchesRouteTemplate = (route: string, path: string): boolean => {
  const routeSegments = route.split('/');
  const pathSegments = path.split('/');
  if (routeSegments.length !== pathSegments.length) return false;
  return routeSegments.every((segment, index) => segment === pathSegments[index] || isParameter(segment));
};

/** Lists the routes under which a path may be counted, the busiest first. If none matches, any of them may be. */
const listRoutesForPath = ({ counts }: ScrapeReading, path: string): readonly string[] => {
  const countRequests = (route: string): number => getRouteCount(counts, REQUESTS_KEY, route);
  const routes = listCountedRoutes(counts).toSorted((a, b) => countRequests(b) - countRequests(a));
  const matchingRoutes = routes.includes(path) ? [path] : routes.filter((route) => matchesRouteTemplate(route, path));
  return matchingRoutes.length > 0 ? matchingRoutes : routes;
};

interface GeneratedResponse extends Pick<GeneratedRequest, 'path' | 'status'> {
  readonly isFailure: boolean;
}

/** A 503 may be counted as `503` or as `5xx`. */
const listStatusNames = (status: number): readonly string[] => [String(status), `${String(status)[0]}xx`];

const hasStatus = ({ id }: Series, names: readonly string[]): boolean =>
  [...parseSeriesLabels(id)].some(([label, value]) => isStatusLabel(label) && names.includes(value.toLowerCase()));

/**
 * True for a 5xx, and for a 3xx or 4xx if the `failures` selector matches all of the pod's series with that status. If
 * it matches only some, the request may be in another one, and subtracting a failure would hide that of a user.
 */
const isCountedAsFailure = ({ pod, status }: GeneratedRequest, options: GeneratedLoadOptions): boolean => {
  if (status >= 500) return true;
  if (status < 300) return false;
  const withStatus = options.series.filter((each) => each.pod === pod && hasStatus(each, listStatusNames(status)));
  return withStatus.length > 0 && withStatus.every(({ id }) => options.failureSeries.some((each) => each.id === id));
};

/**
 * Returns how many of a route's requests had this response, and the status under which they are counted, if any. Counts
 * without any status only tell failures from successes.
 */
const findMatchingRequests = ({ counts }: ScrapeReading, route: string, { status, isFailure }: GeneratedResponse) => {
  const getCount = (countName: string): number => getRouteCount(counts, countName, route);
  const countedStatus = listStatusNames(status).find((countName) => getCount(countName) > 0);
  if (countedStatus !== undefined) return { count: getCount(countedStatus), status: countedStatus };
  const hasStatuses = Object.keys(counts).some((key) => isHttpStatusOrZero(parseCountKey(key)[0]));
  if (hasStatuses) return { count: 0, status: null };
  return { count: isFailure ? getCount(FAILED_KEY) : getCount(REQUESTS_KEY) - getCount(FAILED_KEY), status: null };
};

/** Subtracts up to `maxRequests` requests with this response from one route of an error metric. */
const subtractFromCounters = (
  reading: ScrapeReading,
  maxRequests: number,
  route: string,
  response: GeneratedResponse,
): ScrapeReading => {
  const { count, status } = findMatchingRequests(reading, route, response);
  const requests = Math.max(0, Math.min(maxRequests, count));
  // The route may have fewer failures than that, because the `failures` selector may leave out a route or a status.
  const failed = response.isFailure ? Math.min(requests, getRouteCount(reading.counts, FAILED_KEY, route)) : 0;
  const counts = { ...reading.counts };
  removeFromRouteCounts(counts, route, { requests, status, failed });
  const failures = reading.failures.map((total) => total - failed);
  return { ...reading, requests: reading.requests - requests, failures, counts };
};

/** Subtracts requests from a histogram. The pod's latency for them is unknown, so each bucket loses the same share. */
const subtractFromHistogram = (reading: ScrapeReading, maxRequests: number, route: string): ScrapeReading => {
  const routeRequests = getRouteCount(reading.counts, REQUESTS_KEY, route);
  const amount = Math.min(maxRequests, routeRequests);
  if (amount <= 0) return reading;
  const counts = { ...reading.counts };
  for (const [key, count] of Object.entries(counts)) {
    const [, countRoute] = parseCountKey(key);
    if (countRoute === route) counts[key] = (count * (routeRequests - amount)) / routeRequests;
  }
  const requests = reading.requests - amount;
  const slowRequests = reading.failures.map((count) => (count * requests) / reading.requests);
  return { ...reading, requests, failures: slowRequests, counts };
};

/** Subtracts up to `count` requests from the routes that may have counted them. `notFound` are left over. */
const subtractFromRoutes = (
  reading: ScrapeReading,
  count: number,
  response: GeneratedResponse,
  isHistogram: boolean,
): { readonly rest: ScrapeReading; readonly notFound: number } => {
  let rest = reading;
  let notFound = count;
  for (const route of listRoutesForPath(reading, response.path)) {
    const requestsBefore = rest.requests;
    if (isHistogram) rest = subtractFromHistogram(rest, notFound, route);
    else rest = subtractFromCounters(rest, notFound, route, response);
    notFound -= requestsBefore - rest.requests;
  }
  return { rest, notFound };
};

/**
 * Subtracts the generated requests that a pod got during one scrape interval. For each path and status, `memory` holds
 * the time of the last request that was handled, and a backlog of requests that the next scrape may still show.
 */
const subtractGeneratedLoadFromScrape = (
  reading: ScrapeReading,
  memory: PollMemory,
  options: GeneratedLoadOptions,
): ScrapeReading => {
  const { version, generatedRequests, isHistogram, signals } = options;
  // A reading already lacks the probe routes if a label identifies them.
  const areProbeRoutesDropped = isPresetCheckEnabled(signals, 'exclude-probes') && signals.routeLabels.length > 0;
  const podRequests = generatedRequests.filter(
    ({ pod, path }) => pod === reading.pod && !(areProbeRoutesDropped && isProbeRoute(path)),
  );
  let rest = reading;
  for (const [statusAndPath, sent] of Map.groupBy(podRequests, ({ path, status }) => `${status} ${path}`)) {
    const [example] = sent;
    if (example === undefined) continue;
    const key = `load|${version}|${reading.pod}|${statusAndPath}`;
    const subtractedUntil = memory.getTime(key) ?? 0;
    const since = Math.max(subtractedUntil, reading.from - CLOCK_SKEW_MS);
    const newRequests = sent.filter(({ at }) => at > since && at <= reading.to + CLOCK_SKEW_MS);
    const backlog = memory.getAmount(key) ?? 0;
    const response = { ...example, isFailure: isCountedAsFailure(example, options) };
    const subtracted = subtractFromRoutes(rest, backlog + newRequests.length, response, isHistogram);
    rest = subtracted.rest;
    // Only requests near the scrape are carried over. Any other that was not found would later take a user's place.
    const possiblyLate = sent.filter(({ at }) => Math.abs(at - reading.to) <= NEAR_SCRAPE_MS).length;
    const nextBacklog = Math.min(subtracted.notFound, possiblyLate);
    memory.remember(key, { at: newRequests.at(-1)?.at ?? subtractedUntil, amount: nextBacklog });
  }
  return rest;
};

/** Subtracts the generated requests from each scrape, unless the canary has shown that the metric leaves them out. */
export const withoutGeneratedLoad = (
  readings: readonly ScrapeReading[],
  cursors: Cursors,
  options: GeneratedLoadOptions,
): { readonly readings: readonly ScrapeReading[]; readonly cursors: Cursors } => {
  if (options.generatedRequests.length === 0) return { readings, cursors };
  const memory = createPollMemory(cursors);
  detectWhetherLoadIsCounted(memory, options);
  if (memory.has(LOAD_NOT_COUNTED_KEY)) return { readings, cursors: memory.cursors };
  const remaining = readings.map((reading) => subtractGeneratedLoadFromScrape(reading, memory, options));
  return { readings: remaining, cursors: memory.cursors };
};
