// Merges the increments of single series into one set of counts per target and scrape, by route and status.

import {
  FAILED_KEY,
  LATENCY_SUM_KEY,
  REQUESTS_KEY,
  toCountKey,
  toSlowCountKey,
} from '../../../base/model/count-keys.ts';
import { isProbeRoute, MAX_NAMED_ROUTES, OTHER_ROUTES, readRouteFromLabels } from '../../../base/model/http-routes.ts';
import type { ScrapeReading } from '../../../base/model/readings.ts';
import { parseSeriesLabels, type Sample, type Series } from '../../../base/model/sample.ts';
import { isPresetCheckEnabled, type Signals } from '../../../base/model/signals.ts';
import { isHttpStatusOrZero, toGrpcCodeName } from '../../../base/promql/statuses.ts';
import type { Increment } from './increments.ts';
import { listRequestSeries } from './new-series.ts';

export type CounterSample = Extract<Sample, { kind: 'counters' | 'buckets' }>;

/** The roles that counter series have in a metric. A role also prefixes the keys of its series in the cursors. */
export const SERIES_ROLES = ['requests', 'failures', 'buckets', 'sums'] as const;
export type SeriesRole = (typeof SERIES_ROLES)[number];
export type ListsByRole<Item> = Readonly<Record<SeriesRole, readonly Item[]>>;

/**
 * Groups a sample's series into requests, failures, histogram buckets and latency sums. All buckets of a histogram
 * share one id, so each gets its bound and a space as a prefix.
 */
export const groupSeriesByRole = (sample: CounterSample): ListsByRole<Series> => {
  const requests = listRequestSeries(sample);
  if (sample.kind === 'counters') return { requests, failures: sample.failures, buckets: [], sums: [] };
  const buckets = sample.buckets
    .filter(({ bound }) => Number.isFinite(bound))
    .map((bucket) => ({ ...bucket, id: `${bucket.bound} ${bucket.id}` }));
  return { requests, failures: [], buckets, sums: sample.sums ?? [] };
};

export const parseBucketId = (id: string): { readonly bound: number; readonly histogramId: string } => {
  const separatorIndex = id.indexOf(' ');
  return { bound: Number(id.slice(0, separatorIndex)), histogramId: id.slice(separatorIndex + 1) };
};

interface ReadingOptions {
  readonly isHistogram: boolean;
  /** One entry for each of a reading's `failures`. An error metric has the single entry null. */
  readonly latencyBounds: readonly (number | null)[];
  readonly signals: Signals | undefined;
  readonly listedRoutes: readonly string[];
}

interface DraftReading extends Pick<ScrapeReading, 'pod' | 'to'> {
  from: number;
  requests: number;
  /** Unlike `requests`, this includes the routes of probes and metrics scrapes. */
  rawRequests: number;
  /** An error metric has one entry. A histogram has its slow requests at each of the `latencyBounds`. */
  readonly failures: number[];
  readonly counts: Record<string, number>;
}

interface RouteAndStatus {
  /** It is '' if the series has no route label, and null if the series counts health probes or metrics scrapes. */
  readonly route: string | null;
  readonly status: string | null;
}

/**
 * Reads a series' route and status labels. New routes are added to `namedRoutes` only up to a limit, because label
 * values are untrusted and may be whole URLs.
 */
const readRouteAndStatus = (id: string, signals: Signals | undefined, namedRoutes: Set<string>): RouteAndStatus => {
  // Only `signals` say which labels hold the route and the status.
  if (signals === undefined) return { route: '', status: null };
  const labels = parseSeriesLabels(id);
  const route = readRouteFromLabels(labels, signals.routeLabels);
  if (isPresetCheckEnabled(signals, 'exclude-probes') && isProbeRoute(route)) return { route: null, status: null };
  if (namedRoutes.size < MAX_NAMED_ROUTES) namedRoutes.add(route);
  return { route: namedRoutes.has(route) ? route : OTHER_ROUTES, status: readResponseStatus(labels, signals) };
};

/** The labels that hold a gRPC code in the series of gRPC's middleware, OpenTelemetry, Istio and Linkerd. */
const GRPC_STATUS_LABELS = [
  'grpc_code',
  'rpc_grpc_status_code',
  'rpc_status_code',
  'rpc_response_status_code',
  'grpc_response_status',
  'grpc_status',
];

/**
 * Returns a status such as `NotFound`, `503`, `5xx` or `0` (no response), or null if the series has none. A gRPC code
 * comes before the HTTP status, because a refused gRPC call has the HTTP status 200.
 */
const readResponseStatus = (
  labels: ReadonlyMap<string, string>,
  { statusLabel, grpcStatusLabel = '' }: Signals,
): string | null => {
  for (const label of [...GRPC_STATUS_LABELS, grpcStatusLabel]) {
    const code = toGrpcCodeName(labels.get(label) ?? '');
    if (code !== null) return code;
  }
  const status = labels.get(statusLabel ?? '')?.toLowerCase() ?? '';
  return isHttpStatusOrZero(status) ? status : null;
};

const addRouteCount = ({ counts }: DraftReading, countName: string, route: string, amount: number): void => {
  counts[toCountKey(countName, route)] = (counts[toCountKey(countName, route)] ?? 0) + amount;
};

/**
 * Adds one histogram series' slow requests to `draft.counts` at its own bounds, and to `draft.failures` at the analysed
 * `latencyBounds`. `bucketCounts` holds the requests up to each bound. A version with different buckets is read at its
 * next higher bound, which never counts a fast request as slow. Without a higher bound, no request counts as slow.
 */
const addSlowRequestCounts = (
  draft: DraftReading,
  route: string,
  requests: number,
  bucketCounts: ReadonlyMap<number, number>,
  latencyBounds: ReadingOptions['latencyBounds'],
): void => {
  const buckets = [...bucketCounts]
    .map(([bound, fastRequests]) => ({ bound, slowRequests: Math.max(0, requests - fastRequests) }))
    .sort((a, b) => a.bound - b.bound);
  for (const { bound, slowRequests } of buckets) addRouteCount(draft, toSlowCountKey(bound), route, slowRequests);
  for (const [index, analysedBound] of latencyBounds.entries()) {
    // A histogram that is analysed at no bound is only compared by its mean.
    if (analysedBound === null) continue;
    const bucket = buckets.find(({ bound }) => bound >= analysedBound);
    if (bucket !== undefined) draft.failures[index] = (draft.failures[index] ?? 0) + bucket.slowRequests;
  }
};

/** Groups the increments of buckets under the key `TIME|HISTOGRAM`, and then by bound. */
const groupBucketIncrements = (increments: readonly Increment[]): ReadonlyMap<string, ReadonlyMap<number, number>> => {
  const histograms = new Map<string, Map<number, number>>();
  for (const { seriesId, to, amount } of increments) {
    const { bound, histogramId } = parseBucketId(seriesId);
    const key = `${to}|${histogramId}`;
    const countsByBound = histograms.get(key) ?? new Map<number, number>();
    countsByBound.set(bound, amount);
    histograms.set(key, countsByBound);
  }
  return histograms;
};

/**
 * Merges counter increments into one set of counts per target and scrape, oldest first. A scrape with only probe
 * requests is kept, with zero requests. `routes` lists the routes that are counted by name so far.
 */
export const mergeIncrementsByScrape = (
  increments: ListsByRole<Increment>,
  { isHistogram, latencyBounds, signals, listedRoutes }: ReadingOptions,
): { readonly readings: readonly ScrapeReading[]; readonly routes: readonly string[] } => {
  const drafts = new Map<string, DraftReading>();
  const labelsById = new Map<string, RouteAndStatus>();
  const namedRoutes = new Set(listedRoutes);
  /** Finds or creates the scrape that an increment belongs to. The series' `route` is null if it counts probes. */
  const locate = ({ pod, from, to, seriesId }: Increment): RouteAndStatus & { readonly draft: DraftReading } => {
    const key = `${to}|${pod}`;
    const failures = latencyBounds.map(() => 0);
    const draft = drafts.get(key) ?? { pod, from, to, requests: 0, failures, counts: {}, rawRequests: 0 };
    // A series that has just appeared has no earlier scrape, so the scrape interval starts at the latest start among
    // the target's series.
    draft.from = Math.max(draft.from, from);
    drafts.set(key, draft);
    const labels = labelsById.get(seriesId) ?? readRouteAndStatus(seriesId, signals, namedRoutes);
    labelsById.set(seriesId, labels);
    return { draft, route: labels.route, status: labels.status };
  };

  const histograms = groupBucketIncrements(increments.buckets);
  for (const increment of increments.requests) {
    const { seriesId, to, amount } = increment;
    const { draft, route, status } = locate(increment);
    draft.rawRequests += amount;
    if (route === null) continue;
    draft.requests += amount;
    addRouteCount(draft, REQUESTS_KEY, route, amount);
    const bucketCounts = histograms.get(`${to}|${seriesId}`);
    if (isHistogram) addSlowRequestCounts(draft, route, amount, bucketCounts ?? new Map(), latencyBounds);
    else if (status !== null) addRouteCount(draft, status, route, amount);
  }
  for (const increment of increments.failures) {
    const { draft, route } = locate(increment);
    if (route === null) continue;
    draft.failures[0] = (draft.failures[0] ?? 0) + increment.amount;
    addRouteCount(draft, FAILED_KEY, route, increment.amount);
  }
  for (const increment of increments.sums) {
    const { draft, route } = locate(increment);
    if (route !== null) addRouteCount(draft, LATENCY_SUM_KEY, route, increment.amount);
  }
  return { readings: [...drafts.values()].sort((a, b) => a.to - b.to), routes: [...namedRoutes] };
};
