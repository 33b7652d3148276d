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

/** Groups a sample's series by role. A histogram's buckets share one id, so each gets its bound as a prefix. */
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
  /** It is '' if the series has no route label. */
  readonly route: string;
  readonly status: string | null;
  /** True for the route of health probes or metrics scrapes. */
  readonly isProbe: boolean;
}

/**
 * Reads a series' route and status labels. New routes are added to `namedRoutes` only up to a limit, because label
 * values are untrusted and may be whole URLs.
 */
const readRouteAndStatus = (id: string, signals: Signals | undefined, namedRoutes: Set<string>): RouteAndStatus => {
  // Only `signals` say which labels hold the route and the status.
  if (signals === undefined) return { route: '', status: null, isProbe: false };
  const labels = parseSeriesLabels(id);
  const route = readRouteFromLabels(labels, signals.routeLabels);
  const isProbe = isPresetCheckEnabled(signals, 'exclude-probes') && isProbeRoute(route);
  if (!isProbe && namedRoutes.size < MAX_NAMED_ROUTES) namedRoutes.add(route);
  return { route: namedRoutes.has(route) ? route : OTHER_ROUTES, status: readResponseStatus(labels, signals), isProbe };
};

/** Returns a `readRouteAndStatus` that parses each series' labels only once. */
const createLabelReader = (signals: Signals | undefined, namedRoutes: Set<string>) => {
  const labelsById = new Map<string, RouteAndStatus>();
  return ({ seriesId }: Increment): RouteAndStatus => {
    const labels = labelsById.get(seriesId) ?? readRouteAndStatus(seriesId, signals, namedRoutes);
    labelsById.set(seriesId, labels);
    return labels;
  };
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

const addRouteCount = (counts: Record<string, number>, countName: string, route: string, amount: number): void => {
  counts[toCountKey(countName, route)] = (counts[toCountKey(countName, route)] ?? 0) + amount;
};

/** Removes requests from each of a route's counts that has them: the total, their status and the `failed` count. */
export const removeFromRouteCounts = (
  counts: Record<string, number>,
  route: string,
  { requests, status, failed }: { readonly requests: number; readonly status: string | null; readonly failed: number },
): void => {
  addRouteCount(counts, REQUESTS_KEY, route, -requests);
  if (status !== null) addRouteCount(counts, status, route, -requests);
  if (failed > 0) addRouteCount(counts, FAILED_KEY, route, -failed);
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
  for (const { bound, slowRequests } of buckets)
    addRouteCount(draft.counts, toSlowCountKey(bound), route, slowRequests);
  for (const [index, analysedBound] of latencyBounds.entries()) {
    // A histogram that is analysed at no bound is only compared by its mean.
    if (analysedBound === null) continue;
    const bucket = buckets.find(({ bound }) => bound >= analysedBound);
    if (bucket !== undefined) draft.failures[index] = (draft.failures[index] ?? 0) + bucket.slowRequests;
  }
};

/** Returns a lookup from an increment of a histogram's requests to its buckets' increases in that scrape, by bound. */
const indexBucketIncrements = (increments: readonly Increment[]) => {
  const histograms = new Map<string, Map<number, number>>();
  for (const { seriesId, to, amount } of increments) {
    const { bound, histogramId } = parseBucketId(seriesId);
    const key = `${to}|${histogramId}`;
    const countsByBound = histograms.get(key) ?? new Map<number, number>();
    countsByBound.set(bound, amount);
    histograms.set(key, countsByBound);
  }
  return ({ to, seriesId }: Increment): ReadonlyMap<number, number> => histograms.get(`${to}|${seriesId}`) ?? new Map();
};

/**
 * Returns the draft of an increment's target and scrape, and adds it if it is new. A draft begins at the latest start
 * of its increments, because that of a series which has just appeared may lie before the previous scrape.
 */
const openDraft = (drafts: Map<string, DraftReading>, { pod, from, to }: Increment, boundCount: number) => {
  const key = `${to}|${pod}`;
  const failures = new Array<number>(boundCount).fill(0);
  const draft: DraftReading = drafts.get(key) ?? { pod, from, to, requests: 0, failures, counts: {}, rawRequests: 0 };
  draft.from = Math.max(draft.from, from);
  drafts.set(key, draft);
  return draft;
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
  const namedRoutes = new Set(listedRoutes);
  const readLabels = createLabelReader(signals, namedRoutes);
  const getBucketCounts = indexBucketIncrements(increments.buckets);
  for (const increment of increments.requests) {
    const { amount } = increment;
    const draft = openDraft(drafts, increment, latencyBounds.length);
    const { route, status, isProbe } = readLabels(increment);
    draft.rawRequests += amount;
    if (isProbe) continue;
    draft.requests += amount;
    addRouteCount(draft.counts, REQUESTS_KEY, route, amount);
    if (isHistogram) addSlowRequestCounts(draft, route, amount, getBucketCounts(increment), latencyBounds);
    else if (status !== null) addRouteCount(draft.counts, status, route, amount);
  }
  for (const increment of increments.failures) {
    const draft = openDraft(drafts, increment, latencyBounds.length);
    const { route, isProbe } = readLabels(increment);
    if (isProbe) continue;
    draft.failures[0] = (draft.failures[0] ?? 0) + increment.amount;
    addRouteCount(draft.counts, FAILED_KEY, route, increment.amount);
  }
  for (const increment of increments.sums) {
    const draft = openDraft(drafts, increment, latencyBounds.length);
    const { route, isProbe } = readLabels(increment);
    if (!isProbe) addRouteCount(draft.counts, LATENCY_SUM_KEY, route, increment.amount);
  }
  return { readings: [...drafts.values()].sort((a, b) => a.to - b.to), routes: [...namedRoutes] };
};
