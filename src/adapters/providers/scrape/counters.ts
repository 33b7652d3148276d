import type { BoundQuery, BucketSeries, Sample, Series } from '../../../base/model/sample.ts';
import { type CompiledSelector, compileSelector, toHistogramSumSelector } from '../../../base/promql/selectors.ts';
import { type Ms, ok, problem, type Result } from '../../../base/util/units.ts';
import type { ExpositionSample } from '../exposition.ts';
import { createInvalidMetricSample, createNoDataSample } from '../samples.ts';
import type { PodMetricsEndpoint } from './endpoint.ts';
import type { PodScrape } from './rounds.ts';

/** A query that a direct scrape can serve: request and failure counters, or a latency histogram. */
export type CounterQuery = BoundQuery & { readonly kind: 'counted' | 'latency' };

/**
 * Turns pod scrapes into samples. It remembers which series each pod had, so that a new counter is known to have
 * started at zero.
 */
export interface ScrapedCounterTracker {
  /** Builds a query's sample from scrapes of either the canary's or stable's pods. */
  buildSample(query: CounterQuery, readings: readonly PodScrape[]): Sample;
}

/**
 * A scraped series, with the labels that Prometheus would store. The metric name is kept separately from the labels.
 */
export interface ScrapedSeries {
  readonly name: string;
  readonly labels: ReadonlyMap<string, string>;
  readonly value: number;
}

const MAX_MATCHED_SERIES = 20_000;
const MAX_CACHED_SELECTORS = 200;
const MAX_REMEMBERED_PODS = 2_000;

/** Compiles a PromQL selector, and caches the result by its text. */
export type SelectorCompiler = (text: string) => Result<CompiledSelector, string>;

export const createCachingSelectorCompiler = (): SelectorCompiler => {
  const cache = new Map<string, Result<CompiledSelector, string>>();
  return (text) => {
    const selector = cache.get(text) ?? compileSelector(text);
    // The selector cache is cleared when full, because selectors contain pod names, which keep changing.
    if (cache.size >= MAX_CACHED_SELECTORS) cache.clear();
    cache.set(text, selector);
    return selector;
  };
};

/** Returns a latency query's selector for the text format, which shows a native histogram as `_count` and `_sum`. */
export const getExposedLatencySelector = ({ histogram, form }: CounterQuery & { readonly kind: 'latency' }): string =>
  form === 'native' ? histogram.replace('{', '_count{') : histogram;

export const createScrapedCounterTracker = (compile: SelectorCompiler): ScrapedCounterTracker => {
  const memory: SeriesMemory = new Map();
  const collectSeries = <Kind extends Series>(
    converter: SeriesConverter<Kind>,
    text: string,
    readings: readonly PodScrape[],
  ): Result<readonly Kind[], string> => {
    const selector = compile(text);
    if (!selector.ok) return problem(`invalid query: ${selector.problem}`);
    const series = readings.flatMap((reading) => extractLatestPoints(memory, converter, selector.value, reading));
    return series.length <= MAX_MATCHED_SERIES
      ? ok(series)
      : problem(`the query matches more than ${MAX_MATCHED_SERIES} series`);
  };
  return {
    buildSample: (query, readings) => {
      const { metric, version } = query;
      const buildKey = (name: string): string => JSON.stringify([metric, version, name]);
      if (query.kind === 'latency') {
        const histogram = getExposedLatencySelector(query);
        const buckets = collectSeries(
          { key: buildKey('histogram'), toSeries: query.form === undefined ? toBucketSeries : toInfinityBucketSeries },
          histogram,
          readings,
        );
        if (!buckets.ok) return createInvalidMetricSample(query, buckets.problem);
        const sumSelector = toHistogramSumSelector(histogram);
        const sums =
          sumSelector === null
            ? null
            : collectSeries({ key: buildKey('sum'), toSeries: toCounterSeries }, sumSelector, readings);
        if (buckets.value.length === 0) return { ...createNoDataSample(query, 'empty'), isEmptyOnPods: true };
        const sumsField = sums?.ok === true && sums.value.length > 0 ? { sums: sums.value } : {};
        return { metric, version, kind: 'buckets', buckets: buckets.value, ...sumsField };
      }
      const requests = collectSeries(
        { key: buildKey('requests'), toSeries: toCounterSeries },
        query.requests,
        readings,
      );
      if (!requests.ok) return createInvalidMetricSample(query, requests.problem);
      const failures = collectSeries(
        { key: buildKey('failures'), toSeries: toCounterSeries },
        query.failures,
        readings,
      );
      if (!failures.ok) return createInvalidMetricSample(query, failures.problem);
      if (requests.value.length === 0) return { ...createNoDataSample(query, 'empty'), isEmptyOnPods: true };
      return { metric, version, kind: 'counters', requests: requests.value, failures: failures.value };
    },
  };
};

/**
 * Lists the series in one pod scrape that match a selector, after adding the `namespace`, `pod` and `container` labels.
 */
export const listMatchingScrapedSeries = (
  selector: Omit<CompiledSelector, 'text' | 'labels'>,
  { endpoint, series }: Pick<PodScrape, 'endpoint' | 'series'>,
): readonly ScrapedSeries[] => {
  const matchingSeries: ScrapedSeries[] = [];
  for (const sample of series) {
    if (!selector.matchesName(sample.name)) continue;
    const labels = withPrometheusTargetLabels(sample.labels, endpoint);
    if (selector.matchesLabels(labels)) matchingSeries.push({ name: sample.name, labels, value: sample.value });
  }
  return matchingSeries;
};

/**
 * Adds target labels as Prometheus does without `honor_labels`. They take precedence, and a conflicting exposed label
 * gets the prefix `exported_`.
 */
const withPrometheusTargetLabels = (
  exposedLabels: ExpositionSample['labels'],
  { namespace, pod, container }: PodMetricsEndpoint,
): ReadonlyMap<string, string> => {
  const targetLabels = Object.entries({ namespace, pod, container }).filter(([, value]) => value !== '');
  const labels = new Map([...exposedLabels].filter(([, value]) => value !== ''));
  for (const [label, value] of targetLabels) {
    const exposedValue = labels.get(label);
    labels.set(label, value);
    if (exposedValue === undefined) continue;
    let exportedLabel = `exported_${label}`;
    while (labels.has(exportedLabel)) exportedLabel = `exported_${exportedLabel}`;
    labels.set(exportedLabel, exposedValue);
  }
  return labels;
};

/** For each selector and pod, the time of the last scrape and the IDs of all series seen up to then. */
type SeriesMemory = Map<string, { readonly at: Ms; readonly ids: Set<string> }>;

/**
 * Identifies one selector of a query, and converts its matches into series. `toSeries` returns null to skip a match.
 */
interface SeriesConverter<Kind> {
  readonly key: string;
  readonly toSeries: (labels: ScrapedSeries['labels'], name: string | null, rest: Omit<Series, 'id'>) => Kind | null;
}

/**
 * Returns the newest point of each series in a pod scrape. A series that was absent from earlier scrapes also gets a
 * zero at the previous scrape's time. Otherwise the pod's very first failures would not be counted.
 */
const extractLatestPoints = <Kind extends Series>(
  memory: SeriesMemory,
  { key, toSeries }: SeriesConverter<Kind>,
  selector: CompiledSelector,
  { endpoint, scrapedAt, series }: PodScrape,
): readonly Kind[] => {
  const podKey = `${key}|${endpoint.podUid}`;
  const previousScrape = memory.get(podKey);
  const ids = previousScrape?.ids ?? new Set<string>();
  const seriesByKey = new Map<string, Kind>();
  for (const { name, labels, value } of listMatchingScrapedSeries(selector, { endpoint, series })) {
    // A counter's value is finite and at least 0, so any other value is skipped.
    if (!Number.isFinite(value) || value < 0) continue;
    const converted = toSeries(labels, selector.metric === null ? name : null, {
      pod: endpoint.pod,
      points: [[scrapedAt, value]],
    });
    if (converted === null) continue;
    const seriesKey = getSeriesKey(converted);
    if (seriesByKey.has(seriesKey)) continue;
    const isNew = previousScrape !== undefined && previousScrape.at < scrapedAt && !ids.has(seriesKey);
    seriesByKey.set(
      seriesKey,
      isNew ? { ...converted, points: [[previousScrape.at, 0], ...converted.points] } : converted,
    );
  }
  for (const seriesKey of seriesByKey.keys()) ids.add(seriesKey);
  memory.delete(podKey);
  memory.set(podKey, { at: scrapedAt, ids });
  for (const oldest of memory.keys()) if (memory.size > MAX_REMEMBERED_PODS) memory.delete(oldest);
  return [...seriesByKey.values()];
};

const getSeriesKey = (series: Series | BucketSeries): string =>
  'bound' in series ? `${series.bound} ${series.id}` : series.id;

const toCounterSeries: SeriesConverter<Series>['toSeries'] = (labels, name, rest) => ({
  id: buildSeriesId(labels, name),
  ...rest,
});

const toInfinityBucketSeries: SeriesConverter<BucketSeries>['toSeries'] = (labels, name, rest) => ({
  id: buildSeriesId(labels, name),
  bound: Number.POSITIVE_INFINITY,
  ...rest,
});

const toBucketSeries: SeriesConverter<BucketSeries>['toSeries'] = (labels, name, rest) => {
  const le = labels.get('le') ?? '';
  if (le === '') return null;
  const bound = /^\+?inf$/i.test(le) ? Number.POSITIVE_INFINITY : Number(le);
  const labelsWithoutLe = new Map([...labels].filter(([label]) => label !== 'le'));
  return Number.isNaN(bound) ? null : { id: buildSeriesId(labelsWithoutLe, name), bound, ...rest };
};

/**
 * Builds the ID of a scraped series from its labels. The metric name is included only if the selector can match several
 * metrics. Replica labels are kept, because in a direct scrape they come from the pod and distinguish its counters.
 */
const buildSeriesId = (labels: ScrapedSeries['labels'], name: string | null): string => {
  const entries = [...labels];
  if (name !== null) entries.push(['__name__', name]);
  return JSON.stringify(entries.sort(([a], [b]) => (a < b ? -1 : 1)));
};
