import type { Ms } from '../util/units.ts';
import { parseCountKey, REQUESTS_KEY, toCountKey } from './count-keys.ts';

/**
 * Request counts by HTTP route, with keys of the form `KIND ROUTE`. The kind is `requests`, `failed`, an HTTP status
 * (such as `503`, `5xx` or `0`), a gRPC code, `sum` (the total latency) or `>BOUND` (requests slower than a histogram
 * bound). The route is untrusted text. It is '' if the series have no route label, and `(other)` for routes beyond
 * `MAX_NAMED_ROUTES`.
 *
 * The analysis reuses this type with other kinds, for latency profiles and symptoms.
 */
export type RouteCounts = Readonly<Record<string, number>>;

/** The counter increases of one scrape target between two scrapes. */
export interface ScrapeReading {
  readonly pod: string | null;
  readonly from: Ms;
  readonly to: Ms;
  readonly requests: number;
  /**
   * The number of bad requests between two scrapes. An error metric has one entry, for failed requests. A latency
   * metric has one entry per analysed histogram bucket boundary, for the requests that were slower.
   */
  readonly failures: readonly number[];
  readonly counts: RouteCounts;
  /** The requests that the series counted, including probes and scrapes. */
  readonly rawRequests?: number;
  /** The successes that were subtracted as probes, although they may have been users. */
  readonly assumedProbes?: Pick<ScrapeReading, 'requests' | 'failures' | 'counts'>;
}

export const getRouteCount = (counts: RouteCounts, kind: string, route: string): number =>
  counts[toCountKey(kind, route)] ?? 0;

export const sumMatchingCounts = (counts: RouteCounts, matches: (kind: string, route: string) => boolean): number =>
  Object.entries(counts).reduce((sum, [key, count]) => (matches(...parseCountKey(key)) ? sum + count : sum), 0);

/** Sums one kind of count over all HTTP routes. */
export const sumOverRoutes = (counts: RouteCounts, kind: string): number =>
  sumMatchingCounts(counts, (countKind) => countKind === kind);

export const listCountedRoutes = (counts: RouteCounts): readonly string[] =>
  Object.keys(counts)
    .map(parseCountKey)
    .filter(([kind]) => kind === REQUESTS_KEY)
    .map(([, route]) => route);

export const addRouteCounts = (countsList: readonly RouteCounts[]): RouteCounts => {
  const sum: Record<string, number> = {};
  for (const counts of countsList)
    for (const [key, count] of Object.entries(counts)) sum[key] = (sum[key] ?? 0) + count;
  return sum;
};

export const scaleRouteCounts = (counts: RouteCounts, factor: number): RouteCounts =>
  Object.fromEntries(Object.entries(counts).map(([key, count]) => [key, count * factor]));

/** Returns the histogram bounds that occur in the counts, in ascending order. */
export const listCountedBounds = (counts: RouteCounts): readonly number[] => {
  const bounds = Object.keys(counts)
    .filter((key) => key.startsWith('>'))
    .map((key) => Number.parseFloat(key.slice(1)));
  return [...new Set(bounds)].sort((a, b) => a - b);
};

/** Adds up counts without their HTTP routes. */
export const mergeRoutes = (countsList: readonly RouteCounts[]): RouteCounts => {
  const sum: Record<string, number> = {};
  for (const [key, count] of Object.entries(addRouteCounts(countsList))) {
    const mergedKey = toCountKey(parseCountKey(key)[0], '');
    sum[mergedKey] = (sum[mergedKey] ?? 0) + count;
  }
  return sum;
};
