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

export type CounterSample = Extract<Sample, { kind: 'counters' | 'buckets' }>;

/**
 * The counter series that have one role in a metric, such as its requests or its failures. The role also prefixes their
 * keys in the state.
 */
export interface SeriesGroup {
  readonly role: 'requests' | 'failures' | 'buckets' | 'sums';
  readonly series: readonly Series[];
}

/**
 * Groups a sample's series into requests, failures, histogram buckets and latency sums, with the requests first. The id
 * of each bucket series is prefixed with its bound and a space.
 */
export const groupSeriesByRole = (sample: CounterSample): readonly SeriesGroup[] => {
  if (sample.kind === 'counters')
    return [
      { role: 'requests', series: sample.requests },
      { role: 'failures', series: sample.failures },
    ];
  const finite = sample.buckets.filter(({ bound }) => Number.isFinite(bound));
  return [
    { role: 'requests', series: sample.buckets.filter(({ bound }) => !Number.isFinite(bound)) },
    { role: 'buckets', series: finite.map((bucket) => ({ ...bucket, id: `${bucket.bound} ${bucket.id}` })) },
    { role: 'sums', series: sample.sums ?? [] },
  ];
};

interface ReadingOptions {
  readonly latencyBounds: readonly (number | null)[];
  readonly signals: Signals | undefined;
  readonly listedRoutes: readonly string[];
}

interface DraftReading extends Pick<ScrapeReading, 'pod' | 'to'> {
  from: number;
  requests: number;
  readonly failures: number[];
  readonly counts: Record<string, number>;
}

/** The route and HTTP status of a series. `route` is null for health probes and metrics scrapes. */
interface RouteAndStatus {
  readonly route: string | null;
  readonly status: string | null;
}

/**
 * Reads a series' route and status labels. New routes are added to `namedRoutes` only up to a limit, because label
 * values are untrusted and may be whole URLs.
 */
const readRouteAndStatus = (id: string, signals: Signals | undefined, namedRoutes: Set<string>): RouteAndStatus => {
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

/** A gRPC code comes before the HTTP status, because a refused gRPC call has the HTTP status 200. */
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
 * Counts the requests of one histogram series that were slower than each bound. A version with different buckets is
 * read at its next higher bound, which never counts a fast request as slow.
 */
const addSlowRequestCounts = (
  draft: DraftReading,
  route: string,
  requests: number,
  bucketCounts: ReadonlyMap<number, number>,
  { latencyBounds }: ReadingOptions,
): void => {
  const seriesBounds = [...bucketCounts.keys()].sort((a, b) => a - b);
  const countSlowerThan = (bound: number | undefined): number =>
    bound === undefined ? 0 : Math.max(0, requests - (bucketCounts.get(bound) ?? 0));
  for (const bound of seriesBounds) addRouteCount(draft, toSlowCountKey(bound), route, countSlowerThan(bound));
  for (const [index, bound] of latencyBounds.entries()) {
    const nextBound = bound === null ? undefined : seriesBounds.find((seriesBound) => seriesBound >= bound);
    draft.failures[index] = (draft.failures[index] ?? 0) + countSlowerThan(nextBound);
  }
};

const buildScrapeKey = ({ to, pod }: Increment): string => `${to}|${pod}`;

/** Groups histogram increments by scrape and series, and then by bucket bound. */
const groupBucketIncrements = (increments: readonly Increment[]): ReadonlyMap<string, ReadonlyMap<number, number>> => {
  const buckets = new Map<string, Map<number, number>>();
  for (const increment of increments) {
    const at = increment.seriesId.indexOf(' ');
    const key = `${increment.to}|${increment.seriesId.slice(at + 1)}`;
    const counts = buckets.get(key) ?? new Map<number, number>();
    buckets.set(key, counts.set(Number(increment.seriesId.slice(0, at)), increment.amount));
  }
  return buckets;
};

/**
 * Merges counter increments into one set of counts per target and scrape. `extracted` holds the increments of each
 * series group, in the order of `groupSeriesByRole`. A scrape with only probe requests is kept, with zero
 * requests.
 */
export const mergeIncrementsByScrape = (
  sample: CounterSample,
  extracted: readonly (readonly Increment[])[],
  options: ReadingOptions,
): { readonly readings: readonly ScrapeReading[]; readonly routes: readonly string[] } => {
  const [requests = [], failuresOrBuckets = [], sums = []] = extracted;
  const drafts = new Map<string, DraftReading>();
  const labelsById = new Map<string, RouteAndStatus>();
  const namedRoutes = new Set(options.listedRoutes);
  const addIncrements = (
    increments: readonly Increment[],
    count: (draft: DraftReading, increment: Increment, route: string) => void,
  ): void => {
    for (const increment of increments) {
      const { pod, from, to, seriesId } = increment;
      const failures = options.latencyBounds.map(() => 0);
      const draft = drafts.get(buildScrapeKey(increment)) ?? { pod, from, to, requests: 0, failures, counts: {} };
      // A series that has just appeared has no earlier scrape, so the scrape interval starts at the latest start among
      // the target's series.
      draft.from = Math.max(draft.from, from);
      drafts.set(buildScrapeKey(increment), draft);
      const labels = labelsById.get(seriesId) ?? readRouteAndStatus(seriesId, options.signals, namedRoutes);
      labelsById.set(seriesId, labels);
      if (labels.route !== null) count(draft, increment, labels.route);
    }
  };
  const buckets = groupBucketIncrements(sample.kind === 'buckets' ? failuresOrBuckets : []);
  addIncrements(requests, (draft, { seriesId, to, amount }, route) => {
    const status = sample.kind === 'counters' ? labelsById.get(seriesId)?.status : null;
    draft.requests += amount;
    addRouteCount(draft, REQUESTS_KEY, route, amount);
    if (status != null) addRouteCount(draft, status, route, amount);
    if (sample.kind === 'buckets')
      addSlowRequestCounts(draft, route, amount, buckets.get(`${to}|${seriesId}`) ?? new Map(), options);
  });
  addIncrements(sample.kind === 'counters' ? failuresOrBuckets : [], (draft, { amount }, route) => {
    draft.failures[0] = (draft.failures[0] ?? 0) + amount;
    addRouteCount(draft, FAILED_KEY, route, amount);
  });
  addIncrements(sums, (draft, { amount }, route) => addRouteCount(draft, LATENCY_SUM_KEY, route, amount));
  return { readings: [...drafts.values()].sort((a, b) => a.to - b.to), routes: [...namedRoutes] };
};
