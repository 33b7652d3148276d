import type { Labels } from '../counters.ts';

/** A null value is a staleness marker, which means that the series was missing from that scrape. */
export type Point = readonly [atMs: number, value: number | null];

export interface StoredSeries {
  readonly labels: Labels;
  readonly points: Point[];
}

export type SeriesStore = Map<string, StoredSeries>;

const formatSortedLabels = (labels: Labels): string =>
  Object.keys(labels)
    .sort()
    .map((name) => `${name}=${JSON.stringify(labels[name])}`)
    .join(',');

const seriesKeyCache = new WeakMap<Labels, string>();

/** Caches the key by object identity. A labels object never changes, and is reused at every scrape. */
export const getCachedSeriesKey = (labels: Labels): string => {
  const key = seriesKeyCache.get(labels) ?? formatSortedLabels(labels);
  seriesKeyCache.set(labels, key);
  return key;
};

export const appendSample = (samples: SeriesStore, labels: Labels, atMs: number, value: number | null): void => {
  const key = getCachedSeriesKey(labels);
  const series = samples.get(key) ?? { labels, points: [] };
  samples.set(key, series);
  series.points.push([atMs, value]);
};

export interface Matcher {
  readonly name: string;
  readonly op: '=' | '!=' | '=~' | '!~';
  readonly value: string;
}

type LabelPredicate = (labels: Labels) => boolean;

const compileMatcher = ({ name, op, value }: Matcher): LabelPredicate => {
  if (op === '=') return (labels) => (labels[name] ?? '') === value;
  if (op === '!=') return (labels) => (labels[name] ?? '') !== value;
  const pattern = new RegExp(`^(?:${value})$`, 's');
  return (labels) => pattern.test(labels[name] ?? '') === (op === '=~');
};

export const selectStoredSeries = (samples: SeriesStore, matchers: readonly Matcher[]): StoredSeries[] => {
  const predicates = matchers.map(compileMatcher);
  return [...samples.values()].filter(({ labels }) => predicates.every((predicate) => predicate(labels)));
};

const LOOKBACK_MS = 300_000;

/**
 * Returns the newest point of the five minutes up to `atMs`. Returns null if there is none, or if the series is stale.
 */
export const findLatestPoint = ({ points }: StoredSeries, atMs: number): readonly [number, number] | null => {
  const last = points.findLast(([at]) => at <= atMs);
  return last === undefined || last[0] <= atMs - LOOKBACK_MS || last[1] === null ? null : [last[0], last[1]];
};

/**
 * Returns the raw points with `fromMs < at <= toMs`. It searches from the end, because most queries read the newest
 * points.
 */
export const listPointsInRange = (
  { points }: StoredSeries,
  fromMs: number,
  toMs: number,
): (readonly [number, number])[] =>
  points
    .slice(points.findLastIndex(([at]) => at <= fromMs) + 1)
    .filter((point): point is readonly [number, number] => point[0] <= toMs && point[1] !== null);
