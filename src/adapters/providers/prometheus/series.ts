// Converts raw Prometheus series into counters and histogram buckets, merging replicas and chunks of history.

import type { BucketSeries, Series } from '../../../base/model/sample.ts';
import type { LabelledSeries } from '../../../base/promql/selectors.ts';
import type { Ms } from '../../../base/util/units.ts';
import { parsePrometheusNumber } from './response.ts';

type Labels = LabelledSeries['labels'];
type Points = LabelledSeries['points'];

/**
 * Parses a histogram bucket's `le` label, which is Infinity for the bucket of all requests. Returns null if the series
 * is not a classic histogram bucket.
 */
export const parseBucketUpperBound = (labels: Labels): number | null => {
  const bound = parsePrometheusNumber(labels['le'] ?? '');
  return Number.isNaN(bound) || bound === Number.NEGATIVE_INFINITY ? null : bound;
};

/**
 * Converts raw Prometheus series to counter series. Series that differ only in `replicaLabels`, or that are time chunks
 * of the same series, are merged.
 */
export const toCounterSeries = (
  rawSeries: readonly LabelledSeries[],
  replicaLabels: readonly string[],
  isNamed = false,
): readonly Series[] => {
  const validSeries = dropInvalidCounterPoints(rawSeries);
  const getSeriesId = createSeriesIdFunction(validSeries, replicaLabels, isNamed);
  return groupSeriesByKey(validSeries, ({ labels }) => getSeriesId(labels)).map(([first, ...rest]) => ({
    id: getSeriesId(first.labels),
    pod: first.labels['pod'] ?? null,
    points: mergeReplicaPoints([first, ...rest]),
  }));
};

/** Merges the replicas and chunks of each histogram bucket. Series without a valid `le` label are dropped. */
export const toHistogramBucketSeries = (
  rawSeries: readonly LabelledSeries[],
  replicaLabels: readonly string[],
): readonly BucketSeries[] => {
  const validSeries = dropInvalidCounterPoints(rawSeries);
  const getSeriesId = createSeriesIdFunction(validSeries, [...replicaLabels, 'le']);
  const getBucketKey = ({ labels }: LabelledSeries): string =>
    JSON.stringify([getSeriesId(labels), String(parseBucketUpperBound(labels))]);
  const buckets: BucketSeries[] = [];
  for (const group of groupSeriesByKey(validSeries, getBucketKey)) {
    const [{ labels }] = group;
    const bound = parseBucketUpperBound(labels);
    if (bound === null) continue;
    buckets.push({ id: getSeriesId(labels), pod: labels['pod'] ?? null, bound, points: mergeReplicaPoints(group) });
  }
  return buckets;
};

/**
 * Keeps one series from each set that differs only in `replicaLabels`, preferring the first replica that has a finite
 * value.
 */
export const deduplicateReplicaSeries = (
  allSeries: readonly LabelledSeries[],
  replicaLabels: readonly string[],
): readonly LabelledSeries[] => {
  const getSeriesId = createSeriesIdFunction(allSeries, replicaLabels);
  return groupSeriesByKey(allSeries, ({ labels }) => getSeriesId(labels)).map(
    ([first, ...rest]) => [first, ...rest].find(({ points }) => Number.isFinite(points[0]?.[1])) ?? first,
  );
};

export const serializeLabels = (labels: Labels, omittedLabels?: ReadonlySet<string>): string =>
  JSON.stringify(
    Object.entries(labels)
      .filter(([name]) => !omittedLabels?.has(name))
      .sort(([a], [b]) => (a < b ? -1 : 1)),
  );

/**
 * Creates a function that builds a series ID from its labels. The metric name is included only if `isNamed` is set, or
 * if the selector matches several metrics, whose series would otherwise collide.
 */
const createSeriesIdFunction = (
  allSeries: readonly LabelledSeries[],
  ignoredLabels: readonly string[],
  isNamed = false,
): ((labels: Labels) => string) => {
  const names = new Set(allSeries.map(({ labels }) => labels['__name__']));
  const omittedLabels = new Set(isNamed || names.size > 1 ? ignoredLabels : [...ignoredLabels, '__name__']);
  const idCache = new Map<Labels, string>();
  return (labels) => {
    const id = idCache.get(labels) ?? serializeLabels(labels, omittedLabels);
    idCache.set(labels, id);
    return id;
  };
};

type ReplicaGroup = readonly [LabelledSeries, ...LabelledSeries[]];

/**
 * Groups series by a key. Each group is sorted by labels, so that the same Prometheus replica comes first on every
 * poll.
 */
const groupSeriesByKey = (
  allSeries: readonly LabelledSeries[],
  getKey: (series: LabelledSeries) => string,
): readonly ReplicaGroup[] => {
  const groups = new Map<string, [LabelledSeries, ...LabelledSeries[]]>();
  for (const series of allSeries) {
    const key = getKey(series);
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [series]);
    else group.push(series);
  }
  const compareStrings = (a: string, b: string): number => Number(a > b) - Number(a < b);
  return [...groups]
    .sort(([a], [b]) => compareStrings(a, b))
    .map(([, group]) => group.sort((a, b) => compareStrings(serializeLabels(a.labels), serializeLabels(b.labels))));
};

/** Merges the points from all Prometheus replicas in time order. On equal timestamps, the first replica wins. */
const mergeReplicaPoints = ([first, ...rest]: ReplicaGroup): Points => {
  if (rest.length === 0) return first.points;
  const byTime = new Map<Ms, number>();
  for (const [at, value] of [first, ...rest].flatMap(({ points }) => points)) {
    if (!byTime.has(at)) byTime.set(at, value);
  }
  return [...byTime].sort(([a], [b]) => a - b);
};

/**
 * Drops points that are negative or not finite, since a counter cannot have such values. A series with no points left
 * is dropped too.
 */
const dropInvalidCounterPoints = (allSeries: readonly LabelledSeries[]): readonly LabelledSeries[] =>
  allSeries
    .map(({ labels, points }) => ({
      labels,
      points: points.filter(([, value]) => Number.isFinite(value) && value >= 0),
    }))
    .filter(({ points }) => points.length > 0);
