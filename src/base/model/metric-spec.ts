// The entries of the `metrics` input, which pre-flight resolves into the metrics of planned-metric.ts.

import { z } from 'zod';
import { plannedProviderSchema } from './buckets.ts';
import { metricEndpointSchema } from './endpoint.ts';
import { queryGateSchema, querySchema, recognisedGateSchema } from './query-gate.ts';
import { flagSchema, type Infer, textSchema } from './schema.ts';
import { type Signal, signalsSchema } from './signals.ts';

export type MetricSpec = CountedSpec | LatencySpec | MeasuredSpec;

/** An entry of `metrics`. Presets are expanded once the cluster and the metrics provider are known. */
export type ConfiguredMetric = MetricSpec | PresetSpec;

interface ConfiguredChecks {
  /** The checks that the user turned off, such as `unanswered`. Unset if all are on. It is not saved with the plan. */
  readonly disabledChecks?: readonly Signal[];
}

/**
 * Where a metric's counts or values come from.
 * - `router`: a proxy's counters, which include the requests that the app never answered.
 * - `app`: the app's counters, from `prometheus` or `scrape`.
 * - `pods`: the app's counters, from a metrics endpoint that the action found on its pods.
 * - `access-log`: the request lines in the pods' logs.
 * - `prometheus`: any other series from `prometheus` or `scrape`.
 * - `vendor`: the `store`.
 * - `endpoint`: a `url`, or the External Metrics API.
 */
export const METRIC_SOURCES = ['router', 'app', 'pods', 'access-log', 'prometheus', 'vendor', 'endpoint'] as const;
export type MetricSource = (typeof METRIC_SOURCES)[number];

const commonMetricSchema = z.object({
  name: textSchema,
  /** A preset knows its source. That of the team's own selectors is unset until stable's series show it. */
  source: z.enum(METRIC_SOURCES).exactOptional(),
  /**
   * What happens if the metric has no data. `wait` fails the rollout after `no-data-timeout`, and `fail` does so after
   * four scrape intervals. With `ignore`, the step ends without the metric.
   */
  onNoData: z.enum(['wait', 'fail', 'ignore']),
  /** True if the metric is analysed and reported, but can never hold or fail the rollout. */
  dryRun: z.boolean(),
  /** The labels that distinguish copies of the same series when several Prometheus replicas scrape the same pods. */
  replicaLabels: z.array(textSchema).max(100),
  /** The endpoint from which the metric is read directly. Unset if a metrics provider evaluates it. */
  metricEndpoint: metricEndpointSchema.exactOptional(),
  /**
   * The metrics provider that evaluates this metric in its own query language, and reports it in fixed time buckets, as
   * CloudWatch does. Unset for all other metrics.
   */
  provider: plannedProviderSchema.exactOptional(),
});

/** A ratio that is used as a threshold. It excludes 0 and 1, at which the log-likelihood ratio would be infinite. */
const ratioLimitSchema = z.number().gt(0).lt(1);

/**
 * The common fields of the metrics that use the sequential test. They count requests, of which some fail or are too
 * slow.
 */
const evidenceMetricSchema = commonMetricSchema.extend({
  /**
   * A canary above this failure ratio is rolled back if stable is below it, or if the canary is also worse than stable.
   * While both versions are above it, the weight is held, for at most `no-data-timeout` in total.
   */
  ceiling: ratioLimitSchema.nullable(),
  /** The failure ratio below which the canary is never rolled back. */
  floor: ratioLimitSchema.nullable(),
  /**
   * The SLO from which the metric's maximum failure ratio (`ceiling`) is derived. The ceiling is `burnRate` times the
   * error budget. The error budget is 1 minus the `objective`, such as 0.999.
   */
  slo: z.object({ objective: ratioLimitSchema, burnRate: z.number().positive().finite() }).nullable(),
});

export const countedMetricSchema = evidenceMetricSchema.extend({
  kind: z.literal('counted'),
  /** The selector of the counter for all requests. */
  requests: querySchema,
  /** The selector of the counter for failed requests. */
  failures: querySchema,
  /** Separate selectors for the canary, if its series have different labels than stable's. */
  canarySelectors: z.object({ requests: querySchema, failures: querySchema }).exactOptional(),
  /**
   * How to read the series, such as which label holds the HTTP status. Unset unless they count the service's incoming
   * requests.
   */
  signals: signalsSchema.exactOptional(),
  /** Set if the selectors come from a recognised `query`, whose thresholds then decide. */
  gate: recognisedGateSchema.exactOptional(),
});
/** An error metric, defined by two selectors of cumulative counters that may contain placeholders. */
export interface CountedSpec extends Infer<typeof countedMetricSchema>, ConfiguredChecks {}

export const latencyMetricSchema = evidenceMetricSchema.extend({
  kind: z.literal('latency'),
  histogram: querySchema,
  /** A separate histogram selector for the canary, if its series have different labels than stable's. */
  canaryHistogram: querySchema.exactOptional(),
  /**
   * Set if a preset found no classic buckets, so that only the request count and the total duration are read. With
   * `summary`, `histogram` selects the `_count` series. With `native`, it selects a native histogram.
   */
  form: z.enum(['summary', 'native']).exactOptional(),
  /**
   * How to read the series, such as which labels hold the HTTP route. Unset unless they count the service's incoming
   * requests.
   */
  signals: signalsSchema.exactOptional(),
  /**
   * The latency above which a request counts as slow, in the histogram's unit. It must be one of the histogram's bucket
   * boundaries. If null, suitable boundaries are chosen from stable's latencies before the rollout. Such boundaries are
   * also added if stable routinely exceeds this one.
   */
  bound: z.number().finite().nullable(),
  unit: textSchema.nullable(),
  /** Set if the selector comes from a recognised `query`, whose thresholds then decide. */
  gate: recognisedGateSchema.exactOptional(),
});
/**
 * A latency metric, defined by a selector for the `_bucket` series of a classic histogram. Requests slower than a bound
 * count as failures. A metric with `form` has no bounds, and only a mean latency.
 */
export interface LatencySpec extends Infer<typeof latencyMetricSchema>, ConfiguredChecks {}

export const measuredMetricSchema = commonMetricSchema.extend({
  kind: z.literal('measured'),
  ...queryGateSchema.shape,
  /** True if the same query runs for both versions, so that its value is not the canary's. */
  isSameForBothVersions: flagSchema,
  /** True if such a query reads a value that belongs to neither version, such as an alert or a queue's lag. */
  isSharedValue: flagSchema,
  /**
   * PromQL that shows whether such a query reads the canary. It returns 1 if it does, 0 if the canary has series that
   * only the corrected query reads, and otherwise nothing.
   */
  scopeQuery: querySchema.exactOptional(),
  /** True if such a query reads no other service's pods. `replacement` can then compute a service-wide value too. */
  readsOnlyOwnPods: flagSchema,
  /** The metric that takes this one's place if the canary's first series show that the query leaves them out. */
  replacement: z.discriminatedUnion('kind', [countedMetricSchema, latencyMetricSchema]).exactOptional(),
});

/**
 * A `metrics` entry with `auto` or the name of a preset. It expands into the metrics `NAME: failures` and `NAME:
 * latency`. If there is no latency histogram, it expands into one error metric named `NAME`.
 */
export interface PresetSpec extends Infer<typeof evidenceMetricSchema>, ConfiguredChecks {
  readonly kind: 'preset';
  readonly preset: string;
  /** The latency limit for the preset, in `boundUnit` if that is set, and otherwise in the histogram's unit. */
  readonly bound: number | null;
  readonly boundUnit?: 's';
}

/** A `query` metric: a PromQL expression with placeholders that returns one number. At least one threshold is set. */
export interface MeasuredSpec extends Infer<typeof measuredMetricSchema>, ConfiguredChecks {
  /**
   * Suspected mistakes in the query or its thresholds, which only stable's data can confirm. Pre-flight tests them
   * against that data, and then removes this field.
   */
  readonly suspectedMistakes?: readonly StableCheck[];
}

/** True if the query has a threshold relative to stable. */
export const hasRelativeThreshold = ({
  maxIncrease,
  maxDecrease,
}: Pick<MeasuredSpec, 'maxIncrease' | 'maxDecrease'>): boolean => maxIncrease !== null || maxDecrease !== undefined;

/** A possible mistake in a query or its thresholds, which only stable's data can confirm. */
export interface StableCheck {
  /**
   * The condition that confirms a suspected mistake in a query. Either stable's value lies between `above` and `upTo`,
   * or the query in `isEmpty` returns no data.
   */
  readonly when: { readonly above: number; readonly upTo: number | null } | { readonly isEmpty: string };
  readonly severity: 'error' | 'warning';
  readonly message: string;
  readonly advice: string | null;
}

/** A metric whose requests are counted, and whose versions can be compared by the sequential test. */
export type EvidenceSpec = CountedSpec | LatencySpec;

export const isPromqlMetric = ({ provider, metricEndpoint, source }: MetricSpec): boolean =>
  provider === undefined && metricEndpoint === undefined && source !== 'access-log';

/** The labels that Prometheus Operator, Thanos and Mimir use to identify a Prometheus replica. */
export const DEFAULT_REPLICA_LABELS: readonly string[] = ['prometheus_replica', 'replica'];
