import type { Labels } from '../counters.ts';
import { getCachedSeriesKey } from './samples.ts';
import type { PromqlValue, RangeSeries, VectorSample } from './values.ts';
import { dropLabels, withoutMetricName } from './values.ts';

type ValueKind = PromqlValue['kind'];

export interface PromFunction {
  readonly takes: readonly ValueKind[];
  /** The number of arguments that can be omitted. */
  readonly optional?: number;
  readonly call: (args: readonly PromqlValue[], atMs: number, absentLabels: Labels) => PromqlValue;
}

const asVectorSamples = (value: PromqlValue | undefined): readonly VectorSample[] =>
  value?.kind === 'vector' ? value.samples : [];
const asScalarNumber = (value: PromqlValue | undefined): number =>
  value?.kind === 'scalar' ? value.value : Number.NaN;
const toVector = (samples: readonly VectorSample[]): PromqlValue => ({ kind: 'vector', samples });

const computeRawIncrease = (points: RangeSeries['points']): number =>
  points.reduce((total, [, value], index) => {
    const before = points[index - 1]?.[1];
    if (before === undefined) return total;
    return total + (value < before ? value : value - before);
  }, 0);

/** Extrapolates the increase to the ends of the window, like `extrapolatedRate` in Prometheus' promql/functions.go. */
const computeExtrapolatedIncrease = ({ points, fromMs, toMs }: RangeSeries): number | null => {
  const [first, last] = [points[0], points.at(-1)];
  if (first === undefined || last === undefined || points.length < 2) return null;
  const increase = computeRawIncrease(points);
  const sampledMs = last[0] - first[0];
  const averageMs = sampledMs / (points.length - 1);
  const limitExtrapolation = (gapMs: number): number => (gapMs >= averageMs * 1.1 ? averageMs / 2 : gapMs);
  const toZeroMs = increase > 0 && first[1] >= 0 ? sampledMs * (first[1] / increase) : Number.POSITIVE_INFINITY;
  const extendedMs =
    sampledMs + Math.min(limitExtrapolation(first[0] - fromMs), toZeroMs) + limitExtrapolation(toMs - last[0]);
  return increase * (extendedMs / sampledMs);
};

const defineRangeFunction = (compute: (series: RangeSeries) => number | null): PromFunction => ({
  takes: ['matrix'],
  call: ([range]) =>
    toVector(
      (range?.kind === 'matrix' ? range.series : []).flatMap((series) => {
        const value = compute(series);
        return value === null ? [] : [{ labels: withoutMetricName(series.labels), value }];
      }),
    ),
});

const computeRate = (series: RangeSeries): number | null => {
  const increase = computeExtrapolatedIncrease(series);
  return increase === null ? null : increase / ((series.toMs - series.fromMs) / 1000);
};

const computeInstantRate = ({ points }: RangeSeries): number | null => {
  const [before, last] = points.slice(-2);
  if (before === undefined || last === undefined) return null;
  return (last[1] < before[1] ? last[1] : last[1] - before[1]) / ((last[0] - before[0]) / 1000);
};

const getPointValues = ({ points }: RangeSeries): number[] => points.map(([, value]) => value);
const sumNumbers = (numbers: readonly number[]): number => numbers.reduce((sum, value) => sum + value, 0);

const defineElementwiseFunction = (
  takes: readonly ValueKind[],
  compute: (value: number, rest: readonly number[]) => number,
): PromFunction => ({
  takes,
  call: ([samples, ...rest]) =>
    toVector(
      asVectorSamples(samples).map(({ labels, value }) => ({
        labels: withoutMetricName(labels),
        value: compute(value, rest.map(asScalarNumber)),
      })),
    ),
});

const parseBucketBound = (text: string | undefined): number =>
  text === '+Inf' ? Number.POSITIVE_INFINITY : Number(text);

/** Interpolates a quantile from cumulative buckets, like `bucketQuantile` in Prometheus' promql/quantile.go. */
const computeBucketQuantile = (q: number, buckets: readonly (readonly [number, number])[]): number => {
  const last = buckets.at(-1);
  if (Number.isNaN(q) || last === undefined || last[0] !== Number.POSITIVE_INFINITY || buckets.length < 2)
    return Number.NaN;
  if (q < 0) return Number.NEGATIVE_INFINITY;
  if (q > 1) return Number.POSITIVE_INFINITY;
  if (last[1] === 0) return Number.NaN;
  const rank = q * last[1];
  const index = buckets.findIndex(([, count]) => count >= rank);
  const [upper, count] = buckets[index] ?? last;
  const [lower, below] = buckets[index - 1] ?? [0, 0];
  if (index === buckets.length - 1) return lower;
  return lower + (upper - lower) * ((rank - below) / (count - below));
};

const computeHistogramQuantile = (q: number, samples: readonly VectorSample[]): VectorSample[] => {
  const groups = new Map<string, { labels: Labels; buckets: [number, number][] }>();
  for (const { labels, value } of samples) {
    if (labels['le'] === undefined) continue;
    const rest = dropLabels(labels, ['le']);
    const group = groups.get(getCachedSeriesKey(rest)) ?? { labels: rest, buckets: [] };
    groups.set(getCachedSeriesKey(rest), group);
    group.buckets.push([parseBucketBound(labels['le']), value]);
  }
  return [...groups.values()].map(({ labels, buckets }) => ({
    labels,
    value: computeBucketQuantile(
      q,
      [...buckets].sort(([left], [right]) => left - right),
    ),
  }));
};

export const PROMQL_FUNCTIONS: Readonly<Record<string, PromFunction>> = {
  rate: defineRangeFunction(computeRate),
  increase: defineRangeFunction(computeExtrapolatedIncrease),
  irate: defineRangeFunction(computeInstantRate),
  avg_over_time: defineRangeFunction((series) => sumNumbers(getPointValues(series)) / series.points.length),
  sum_over_time: defineRangeFunction((series) => sumNumbers(getPointValues(series))),
  max_over_time: defineRangeFunction((series) => Math.max(...getPointValues(series))),
  min_over_time: defineRangeFunction((series) => Math.min(...getPointValues(series))),
  count_over_time: defineRangeFunction((series) => series.points.length),
  last_over_time: defineRangeFunction((series) => series.points.at(-1)?.[1] ?? null),
  clamp_min: defineElementwiseFunction(['vector', 'scalar'], (value, [low = Number.NaN]) => Math.max(value, low)),
  clamp_max: defineElementwiseFunction(['vector', 'scalar'], (value, [high = Number.NaN]) => Math.min(value, high)),
  abs: defineElementwiseFunction(['vector'], Math.abs),
  ceil: defineElementwiseFunction(['vector'], Math.ceil),
  floor: defineElementwiseFunction(['vector'], Math.floor),
  histogram_quantile: {
    takes: ['scalar', 'vector'],
    call: ([q, buckets]) => toVector(computeHistogramQuantile(asScalarNumber(q), asVectorSamples(buckets))),
  },
  // The sandbox stores no native histograms, and these functions ignore all other samples.
  histogram_count: { takes: ['vector'], call: () => toVector([]) },
  histogram_sum: { takes: ['vector'], call: () => toVector([]) },
  timestamp: {
    takes: ['vector'],
    call: ([samples], now) =>
      toVector(
        asVectorSamples(samples).map(({ labels, atMs = now }) => ({
          labels: withoutMetricName(labels),
          value: atMs / 1000,
        })),
      ),
  },
  label_replace: {
    takes: ['vector', 'string', 'string', 'string', 'string'],
    call: ([samples, ...rest]) => {
      const [target = '', replacement = '', source = '', regex = ''] = rest.map((text) =>
        text.kind === 'string' ? text.value : '',
      );
      const pattern = new RegExp(`^(?:${regex})$`, 's');
      return toVector(
        asVectorSamples(samples).map(({ labels, value }) => {
          const text = labels[source] ?? '';
          if (!pattern.test(text)) return { labels, value };
          const { [target]: _replaced, ...otherLabels } = labels;
          const result = text.replace(pattern, replacement);
          return { labels: result === '' ? otherLabels : { ...otherLabels, [target]: result }, value };
        }),
      );
    },
  },
  vector: { takes: ['scalar'], call: ([value]) => toVector([{ labels: {}, value: asScalarNumber(value) }]) },
  scalar: {
    takes: ['vector'],
    call: ([value]) => {
      const [only, ...more] = asVectorSamples(value);
      return { kind: 'scalar', value: only === undefined || more.length > 0 ? Number.NaN : only.value };
    },
  },
  absent: {
    takes: ['vector'],
    call: ([value], _atMs, absentLabels) =>
      toVector(asVectorSamples(value).length > 0 ? [] : [{ labels: absentLabels, value: 1 }]),
  },
  time: { takes: [], call: (_args, atMs) => ({ kind: 'scalar', value: atMs / 1000 }) },
};
