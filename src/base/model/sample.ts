import type { ListRef } from '../kube/refs.ts';
import type { Ms, VersionRole } from '../util/units.ts';
import type { PlannedProvider } from './buckets.ts';
import type { MetricEndpoint } from './endpoint.ts';
import type { GeneratedRequest } from './load.ts';
import type { LatencySpec, MetricSource } from './metric-spec.ts';
import type { QueryGate } from './query-gate.ts';
import type { ReasonCode } from './reason.ts';
import type { Placeholder } from './spec.ts';

/**
 * The series of one cumulative counter. Its points are counter values, never rates. They are ordered oldest first, with
 * timestamps in epoch ms. For a provider that reports counts in time buckets, the values are running totals that the
 * action adds up.
 */
export interface Series {
  /**
   * A unique id that stays the same over time. It consists of the series' labels, without replica labels. The metric
   * name is left out, unless the query sets `named` or its selector covers several metrics.
   */
  readonly id: string;
  /**
   * The value of the `pod` label, or null if the series has none. For a preset, the analysis replaces it with the value
   * of the label that `Signals.podLabel` names.
   */
  readonly pod: string | null;
  readonly points: readonly (readonly [at: Ms, value: number])[];
}

/**
 * A histogram bucket's series, which counts the requests that took at most `bound` in the histogram's unit. A bound of
 * Infinity counts all requests. `id` omits the `le` label, so all buckets of a histogram share it.
 */
export interface BucketSeries extends Series {
  readonly bound: number;
}

/**
 * Parses the labels from a series' id. A series from a provider that reports in time buckets has at most a `pod` label.
 * An id that is not a JSON list of label pairs yields no labels.
 */
export const parseSeriesLabels = (id: string): ReadonlyMap<string, string> =>
  new Map(id.startsWith('[[') ? (JSON.parse(id) as [string, string][]) : []);

/** A metrics provider's response for one metric and one version in one poll. */
export type Sample = {
  readonly metric: string;
  readonly version: VersionRole;
  /**
   * True if the provider's sample is merged with a direct scrape of the pods. Every poll then returns new data, without
   * waiting for a scrape interval. Unset once the pods have failed to respond for several polls.
   */
  readonly hasDirectScrape?: true;
  /** True if the pods answered a direct scrape, and had none of the metric's series. */
  readonly isEmptyOnPods?: true;
  /** True if the series are sums of a large service's series, which a direct scrape of the pods cannot extend. */
  readonly isAggregated?: true;
  /** True if a limit cut the read off, so that the counts are a sample of the version's requests. */
  readonly isPartial?: true;
  /**
   * The recent generated requests, which the sample's counters may include. A provider that leaves them out sets an
   * empty list. Otherwise it is unset if the plan has no `load`.
   */
  readonly generatedRequests?: readonly GeneratedRequest[];
} & (
  | { readonly kind: 'counters'; readonly requests: readonly Series[]; readonly failures: readonly Series[] }
  /**
   * The buckets of a latency histogram. `sums` has the histogram's `_sum` series, if the provider has them. A summary
   * or a native histogram has only the `+Inf` bucket.
   */
  | { readonly kind: 'buckets'; readonly buckets: readonly BucketSeries[]; readonly sums?: readonly Series[] }
  | {
      readonly kind: 'value';
      readonly value: number;
      readonly at: Ms;
      /**
       * A clause that explains an assumption behind the value, such as that a missing failure series counts as zero
       * failures. Unset if no assumption was needed.
       */
      readonly assumption?: string;
      /**
       * The result of the same query with its PromQL ranges shortened to exclude data from before the analysed period.
       * Unset if no range was shortened, or if there was no earlier data to exclude.
       */
      readonly shortenedRangeSample?: Sample;
    }
  | { readonly kind: 'no-data'; readonly why: 'empty' | 'nan' | 'stale' | 'several' }
  | { readonly kind: 'error'; readonly code: ReasonCode; readonly message: string; readonly retryAfterMs: Ms | null }
);

/**
 * A PromQL query whose ranges were shortened so that none starts before `periodStart`, where the analysed period
 * begins. `cutOffSelectors` has range selectors for the part that was cut off, to check whether that part held any
 * data.
 */
export interface ShortenedQuery {
  readonly query: string;
  readonly periodStart: Ms;
  readonly cutOffSelectors: readonly string[];
}

/**
 * A metric's query for one version, with its placeholders filled in, ready for a metrics provider. `podList` specifies
 * how to list the version's pods.
 */
export type BoundQuery = {
  readonly metric: string;
  readonly version: VersionRole;
  /** Selects the reader of the sources that no input names, which are `pods` and `access-log`. */
  readonly source?: MetricSource;
  readonly replicaLabels: readonly string[];
  readonly podList: ListRef;
  /** The version's pods during a rollout. A provider that has scrapes of them all knows when the next one is due. */
  readonly podNames?: readonly string[];
  readonly metricEndpoint?: MetricEndpoint;
  /**
   * Set for a preset's metric, which is analysed by route. It lists the paths of the kubelet's probes, which must keep
   * their names if the provider merges routes.
   */
  readonly probePaths?: readonly string[];
  /**
   * Set if the query is for a metrics provider that reports counts in fixed time buckets, such as CloudWatch. The
   * placeholders are then still unfilled, and the provider's adapter inserts `values` by the rules of its query
   * language.
   */
  readonly provider?: PlannedProvider & { readonly values: Readonly<Record<Placeholder, string>> };
} /** With `named`, the ids of the `requests` series are their label pairs as JSON, including `__name__`. */ & (
  | { readonly kind: 'counted'; readonly requests: string; readonly failures: string; readonly named?: true }
  /** A latency query. `bound` is a bucket boundary that the histogram should have, in the histogram's unit. */
  | {
      readonly kind: 'latency';
      readonly histogram: string;
      readonly bound?: number | null;
      readonly form?: LatencySpec['form'];
    }
  /**
   * A metric with a user-written `query`. By default, the provider returns the query's value. With `readsRawCounters`,
   * it returns the raw counters that the query reads instead. With `readsScrapeTimes`, it returns the raw samples of
   * every series that the query reads.
   */
  | {
      readonly kind: 'measured';
      readonly query: string;
      readonly readsRawCounters?: true;
      readonly readsScrapeTimes?: true;
      readonly shortenedQuery?: ShortenedQuery;
      /**
       * PromQL selectors whose sample timestamps show when this version's pods are scraped, in order of preference.
       * They are used if the query's own selectors return no series.
       */
      readonly scrapeTimeSelectors?: readonly string[];
      /**
       * True if the query counts as having no data until one of `scrapeTimeSelectors` has been scraped twice. Otherwise
       * a fallback such as `or vector(0)` would report a value for new pods that Prometheus has not scraped yet.
       */
      readonly needsScrapedTarget?: true;
      /**
       * True during a rollout if the query's `min` threshold is above 0. A success ratio whose numerator has no series
       * then counts as 0 and fails, instead of counting as missing data.
       */
      readonly hasPositiveMin?: true;
      /** The thresholds that will apply to the canary. They are set for the pre-flight validation of the query. */
      readonly thresholds?: Pick<QueryGate, 'min' | 'max'> & Partial<QueryGate>;
    }
);

/** The metrics to query in one poll, with the query window and the start of the time range. */
export interface SampleRequest {
  readonly metrics: readonly string[];
  readonly windowMs: Ms;
  readonly from: Ms;
  /** True if the poll reads the pods' scrape times instead of the metrics' values. */
  readonly readsScrapeTimes?: true;
}

/** Names the sample of a metric's `scopeQuery`. A user's metric name cannot contain a line break. */
export const toScopeSampleName = (metric: string): string => `${metric}\nscope`;
