import type { Ms } from '../../util/units.ts';

/**
 * Counts by `WHAT ROUTE`. WHAT is REQUESTS, FAILED, an HTTP status, SUM (of latencies) or `>BOUND` (requests slower than a
 * histogram's bound). ROUTE is untrusted text, and '' where the series name no routes.
 */
export type Counts = Readonly<Record<string, number>>;

export const REQUESTS = 'requests';
export const FAILED = 'failed';
export const SUM = 'sum';

/** What one scrape target counted between two scrapes. */
export interface Reading {
  readonly pod: string | null;
  readonly from: Ms;
  readonly to: Ms;
  readonly requests: number;
  /** By stream: failed requests, or those slower than its bound. */
  readonly failures: readonly number[];
  readonly counts: Counts;
}

export const keyOf = (what: string, route: string): string => `${what} ${route}`;

export const partsOfKey = (key: string): readonly [what: string, route: string] => {
  const at = key.indexOf(' ');
  return [key.slice(0, at), key.slice(at + 1)];
};

export const countIn = (counts: Counts, what: string, route: string): number => counts[keyOf(what, route)] ?? 0;

export const totalIn = (counts: Counts, matches: (what: string, route: string) => boolean): number =>
  Object.entries(counts).reduce((sum, [key, count]) => (matches(...partsOfKey(key)) ? sum + count : sum), 0);

/** Over all routes. */
export const totalOf = (counts: Counts, what: string): number => totalIn(counts, (one) => one === what);

export const routesIn = (counts: Counts): readonly string[] =>
  Object.keys(counts)
    .map(partsOfKey)
    .flatMap(([what, route]) => (what === REQUESTS ? [route] : []));

export const addCounts = (all: readonly Counts[]): Counts => {
  const sum: Record<string, number> = {};
  for (const counts of all) for (const [key, count] of Object.entries(counts)) sum[key] = (sum[key] ?? 0) + count;
  return sum;
};

export const scaleCounts = (counts: Counts, factor: number): Counts =>
  Object.fromEntries(Object.entries(counts).map(([key, count]) => [key, count * factor]));

export const slowerThan = (bound: number): string => `>${bound}`;

/** The histogram bounds that the counts have, rising. */
export const boundsIn = (counts: Counts): readonly number[] =>
  [
    ...new Set(Object.keys(counts).flatMap((key) => (key.startsWith('>') ? [Number.parseFloat(key.slice(1))] : []))),
  ].sort((a, b) => a - b);
