// The entries of the `metrics` input, and the schemas with which a plan saves them.

import { z } from 'zod';
import { plannedProviderSchema } from './buckets.ts';
import { metricEndpointSchema } from './endpoint.ts';
import { type QueryGate, queryGateSchema, querySchema, recognisedGateSchema } from './query-gate.ts';
import { flagSchema, type Infer, textSchema, widenSchemaType } from './schema.ts';
import { isPresetCheckEnabled, type Signal, signalsSchema } from './signals.ts';

export type MetricSpec = CountedSpec | LatencySpec | MeasuredSpec;

/** An entry of `metrics`. Presets are expanded once the cluster and the metrics provider are known. */
export type ConfiguredMetric = MetricSpec | PresetSpec;

interface ConfiguredChecks {
  /** The checks that the user turned off, such as `unanswered`. Unset if all are on. It is not saved with the plan. */
  readonly disabledChecks?: readonly Signal[];
}

const commonMetricSchema = z.object({
  name: textSchema,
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
  /**
   * What the user's own selectors count: the service's incoming requests, a worker's jobs, or something else. It is set
   * on the one metric whose counts are compared with the weight, unless a metric with `signals` has that task.
   */
  countedWork: z.enum(['requests', 'jobs', 'other']).exactOptional(),
});

const countedMetricSchema = evidenceMetricSchema.extend({
  kind: z.literal('counted'),
  /** The selector of the counter for all requests. */
  requests: querySchema,
  /** The selector of the counter for failed requests. */
  failures: querySchema,
  /** Separate selectors for the canary, if its series have different labels than stable's. */
  canarySelectors: z.object({ requests: querySchema, failures: querySchema }).exactOptional(),
  /**
   * How the preset that defined this metric interprets its series, such as which label holds the HTTP status. Unset if
   * the user wrote the selectors.
   */
  signals: signalsSchema.exactOptional(),
  /** Set if the selectors come from a recognised `query`, whose thresholds then decide. */
  gate: recognisedGateSchema.exactOptional(),
});
/** An error metric, defined by two selectors of cumulative counters that may contain placeholders. */
export interface CountedSpec extends Infer<typeof countedMetricSchema>, ConfiguredChecks {}

const latencyMetricSchema = evidenceMetricSchema.extend({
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
   * How the preset that defined this metric interprets its series, such as which labels hold the HTTP route. Unset if
   * the user wrote the selector.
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

const measuredMetricSchema = commonMetricSchema.extend({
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

export const metricSpecSchema = widenSchemaType<MetricSpec>(
  z.discriminatedUnion('kind', [countedMetricSchema, latencyMetricSchema, measuredMetricSchema]),
);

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

/** Returns the `query` and thresholds that the user wrote for a metric, or null for a preset or plain counters. */
export const findQueryGate = (spec: MetricSpec | undefined): QueryGate | null =>
  spec?.kind === 'measured' ? spec : (spec?.gate ?? null);

/** True for the metric that watches the router for hangs. Unless it fails, no step waits for it and no report shows it. */
export const isRouterWatch = (spec: MetricSpec | undefined): boolean =>
  spec?.kind === 'counted' && spec.gate?.isRouterWatch === true;

/** True if a metric's responses are compared with the weight. A preset's latency leaves that to its error rate. */
export const isCountingResponses = ({ kind, signals, gate, countedWork }: CountedSpec | LatencySpec): boolean =>
  countedWork !== undefined || (signals !== undefined && (kind === 'counted' || gate !== undefined));

/** True if a canary that does too little work fails this metric. */
export const isCheckingWork = (spec: CountedSpec | LatencySpec): boolean =>
  spec.countedWork !== undefined || (isCountingResponses(spec) && isPresetCheckEnabled(spec.signals, 'unanswered'));

/** True if responses that are missing from the service's total count as hangs. Only incoming requests must add up. */
export const isDetectingHangs = (spec: CountedSpec | LatencySpec): boolean =>
  isCheckingWork(spec) && (spec.countedWork ?? 'requests') === 'requests';

/** True if the sequential test compares canary and stable on this metric. Otherwise only thresholds apply. */
export const isComparedWithStable = (spec: MetricSpec): boolean =>
  spec.kind !== 'measured' && (spec.gate === undefined || spec.gate.flaw !== undefined);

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

export const isPromqlMetric = ({ provider, metricEndpoint }: MetricSpec): boolean =>
  provider === undefined && metricEndpoint === undefined;
