import type { Labels } from '../counters.ts';

/** `null` marks the end of a series: its target was gone at that scrape. */
export type Point = readonly [atMs: number, value: number | null];

export interface StoredSeries {
  readonly labels: Labels;
  readonly points: Point[];
}

export type Samples = Map<string, StoredSeries>;

const textOf = (labels: Labels): string =>
  Object.keys(labels)
    .sort()
    .map((name) => `${name}=${JSON.stringify(labels[name])}`)
    .join(',');

const known = new WeakMap<Labels, string>();

/** Labels never change, and come again with every scrape. */
export const seriesKey = (labels: Labels): string => {
  const key = known.get(labels) ?? textOf(labels);
  known.set(labels, key);
  return key;
};

export const append = (samples: Samples, labels: Labels, atMs: number, value: number | null): void => {
  const key = seriesKey(labels);
  const series = samples.get(key) ?? { labels, points: [] };
  samples.set(key, series);
  series.points.push([atMs, value]);
};

export interface Matcher {
  readonly name: string;
  readonly op: '=' | '!=' | '=~' | '!~';
  readonly value: string;
}

type Test = (labels: Labels) => boolean;

const testOf = ({ name, op, value }: Matcher): Test => {
  if (op === '=') return (labels) => (labels[name] ?? '') === value;
  if (op === '!=') return (labels) => (labels[name] ?? '') !== value;
  const pattern = new RegExp(`^(?:${value})$`, 's');
  return (labels) => pattern.test(labels[name] ?? '') === (op === '=~');
};

export const select = (samples: Samples, matchers: readonly Matcher[]): StoredSeries[] => {
  const tests = matchers.map(testOf);
  return [...samples.values()].filter(({ labels }) => tests.every((test) => test(labels)));
};

const LOOKBACK_MS = 300_000;

/** The newest value at `atMs`, at most five minutes old; null where there is none or the series had ended. */
export const valueAt = ({ points }: StoredSeries, atMs: number): number | null => {
  const last = points.findLast(([at]) => at <= atMs);
  return last === undefined || last[0] <= atMs - LOOKBACK_MS ? null : last[1];
};

/** Raw points with `from < at <= to`. They lie in the order of time, and mostly the newest are asked for. */
export const pointsIn = ({ points }: StoredSeries, fromMs: number, toMs: number): (readonly [number, number])[] =>
  points
    .slice(points.findLastIndex(([at]) => at <= fromMs) + 1)
    .flatMap(([at, value]) => (at <= toMs && value !== null ? [[at, value] as const] : []));
