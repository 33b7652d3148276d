import type { Ms } from '../../util/units.ts';

/**
 * Request counts by HTTP route, with keys of the form `KIND ROUTE`. The kind is `requests`, `failed`, an HTTP status,
 * `sum` (the total latency) or `>BOUND` (requests slower than a histogram bound). The route is untrusted text, and is
 * '' if the series have no route label.
 */
export type Counts = Readonly<Record<string, number>>;

export const REQUESTS = 'requests';
export const FAILED = 'failed';
export const SUM = 'sum';

/** The counter increases of one scrape target between two scrapes. */
export interface Reading {
  readonly pod: string | null;
  readonly from: Ms;
  readonly to: Ms;
  readonly requests: number;
  /** For each stream of the metric, the number of failed requests, or of requests slower than the stream's bound. */
  readonly failures: readonly number[];
  readonly counts: Counts;
}

export const keyOf = (kind: string, route: string): string => `${kind} ${route}`;

export const partsOfKey = (key: string): readonly [what: string, route: string] => {
  const separatorIndex = key.indexOf(' ');
  return [key.slice(0, separatorIndex), key.slice(separatorIndex + 1)];
};

export const countIn = (counts: Counts, kind: string, route: string): number => counts[keyOf(kind, route)] ?? 0;

export const totalIn = (counts: Counts, matches: (kind: string, route: string) => boolean): number =>
  Object.entries(counts).reduce((sum, [key, count]) => (matches(...partsOfKey(key)) ? sum + count : sum), 0);

/** Sums one kind of count over all HTTP routes. */
export const totalOf = (counts: Counts, kind: string): number => totalIn(counts, (countKind) => countKind === kind);

export const routesIn = (counts: Counts): readonly string[] =>
  Object.keys(counts)
    .map(partsOfKey)
    .flatMap(([kind, route]) => (kind === REQUESTS ? [route] : []));

export const addCounts = (countsList: readonly Counts[]): Counts => {
  const sum: Record<string, number> = {};
  for (const counts of countsList)
    for (const [key, count] of Object.entries(counts)) sum[key] = (sum[key] ?? 0) + count;
  return sum;
};

export const scaleCounts = (counts: Counts, factor: number): Counts =>
  Object.fromEntries(Object.entries(counts).map(([key, count]) => [key, count * factor]));

export const slowerThan = (bound: number): string => `>${bound}`;

/** Returns the histogram bounds that occur in the counts, in ascending order. */
export const boundsIn = (counts: Counts): readonly number[] =>
  [
    ...new Set(Object.keys(counts).flatMap((key) => (key.startsWith('>') ? [Number.parseFloat(key.slice(1))] : []))),
  ].sort((a, b) => a - b);
