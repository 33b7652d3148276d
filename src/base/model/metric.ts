import { z } from 'zod';
import type { Ms, VersionRole } from '../util/units.ts';
import type { CountQuality } from './count-quality.ts';
import { countQualitySchema, pickLowestQuality } from './count-quality.ts';
import { requestCountsSchema, sickPodSchema, streamSchema, userCountsSchema } from './evidence.ts';
import type { ScrapeReading } from './readings.ts';
import { doubtSchema } from './recheck.ts';
import type { Series } from './sample.ts';
import {
  buildPerVersionSchema,
  countSchema,
  elapsedSchema,
  flagSchema,
  type Infer,
  instantSchema,
  textSchema,
  widenSchemaType,
} from './schema.ts';
import type { ShareMeasurement } from './share.ts';
import { PRESET_FAILURE_CAUSES } from './signals.ts';
import { metricTimelineSchema } from './timeline.ts';
import { type PodHistory, podAgesSchema } from './warm-up.ts';

// Types and schemas for the state of one metric's canary analysis.

/** The requests that stable served although the route sent it no traffic, and how long they were counted for. */
export const bypassCountSchema = z.object({ requests: z.number().min(0), ms: elapsedSchema });

export const verdictSchema = z.object({
  /**
   * The metric's verdict. `pending` means that there is too little data. `held` means that the weight does not rise,
   * because the canary looks worse or both versions are unhealthy. `ignored` means that the metric is not analysed, as
   * in a step with too little traffic.
   */
  kind: z.enum(['pass', 'pending', 'held', 'failed', 'ignored']),
  /**
   * The likelihood ratio against the version under test. With `held` or `failed`, it can be the combined score of all
   * metrics. Null with `pending` or `ignored`, and if the test that decided does not compute one.
   */
  evidenceScore: z.number().nullable(),
  /** A short explanation of the verdict, with the measured numbers. */
  explanation: textSchema,
  /**
   * The additional check of a metrics preset, such as `client-errors` or `per-route`, that failed the metric. Unset for
   * any other verdict, including a `held` from such a check.
   */
  cause: z.enum(PRESET_FAILURE_CAUSES).exactOptional(),
  /** True if the explanation has the figures of the worst route. */
  namesRoute: flagSchema,
  /** Set if a `failed` verdict may have another cause than the new version. It is then rechecked before a rollback. */
  recheckCause: doubtSchema.exactOptional(),
});
/** One metric's verdict on the data of a step. */
export type MetricVerdict = Infer<typeof verdictSchema>;

/** Records that a counter decreased, while it is still unknown whether the pod restarted. */
export interface SuspectedCounterReset {
  readonly version: VersionRole;
  readonly pod: string;
  readonly since: Ms;
}

/**
 * Each version's requests that have been counted, but are not yet included in the canary's measured share of the
 * traffic.
 */
export interface PendingShareCounts extends Readonly<Record<VersionRole, number>> {
  readonly scrapes: number;
  /** The length of the period in which each version's requests were counted, averaged over its pods. */
  readonly durationMs?: Readonly<Record<VersionRole, Ms>>;
}

// Negative values are allowed, because a sum of prorated counts can fall a rounding error below zero.
const routeCountsSchema = z.record(z.string().max(300), z.number().finite());
const indexSchema = z.number().int().min(0);

const degradationSchema = z.object({
  /** When the degradation began, or when it reached the canary. */
  since: instantSchema,
  /** The time of the newest scrape. */
  at: instantSchema,
  /** The affected error rate or latency threshold, as an index of the metric's `streams`. */
  index: indexSchema,
  /** The highest share of failed or slow requests so far. */
  ratio: countSchema,
  /** How the canary compares with stable's history. */
  canary: z.enum(['degraded', 'healthy', 'unknown']),
  /** True once the failures have continued in a recheck, so that the canary's traffic does not cause them. */
  wasRechecked: flagSchema,
});
/** A stable that fails or is slow far more often than before the rollout. */
export type Degradation = Infer<typeof degradationSchema>;

const stepResponsesSchema = z.object({
  stepIndex: indexSchema,
  canary: routeCountsSchema,
  stable: routeCountsSchema,
  /** The requests that the canary should have received, given its weight and stable's count. It is 0 at full load. */
  expectedRequests: countSchema,
});
/** The responses of both versions over the same period of one step. */
export type StepResponses = Infer<typeof stepResponsesSchema>;

const stepTrafficSchema = z.object({
  step: indexSchema,
  ms: elapsedSchema,
  canary: countSchema,
  stable: countSchema,
  /** The time in `ms`, summed over the canary's pods. It is 0 if the series do not name those pods. */
  canaryPodMs: countSchema,
});
/**
 * The estimated number of requests that each version served in `ms` of one step. A scrape that spans two steps is
 * divided between them.
 */
export type StepTraffic = Infer<typeof stepTrafficSchema>;

const trafficCountsSchema = z.object({
  countedUntil: instantSchema,
  countsByStep: z.array(stepTrafficSchema).max(100),
  /**
   * The period since the canary last served users. `ms` is its length. `expectedRequests` is the number of requests
   * that the canary should have received at its weight. `answered` counts the stray requests, such as probes, that it
   * did serve.
   */
  silence: z.object({ ms: elapsedSchema, expectedRequests: countSchema, answered: countSchema }),
});
export type TrafficCounts = Infer<typeof trafficCountsSchema>;

const latencyProfilesSchema = z.object({
  /**
   * The request counts by latency, with exponential decay so that recent requests count more. They were last updated at
   * `updatedAt`.
   */
  decayedCounts: routeCountsSchema,
  updatedAt: instantSchema,
  /** The request counts by latency of all analysed requests. */
  allCounts: routeCountsSchema,
  /** The request counts by latency since the pods last got faster. They decay slowly. */
  settledCounts: routeCountsSchema,
  /** For each HTTP route, the logarithm of the evidence score that the mean latency is higher. */
  meanLatencyLogEvidence: routeCountsSchema,
});
/**
 * The latency of both versions: request counts and latency sums by HTTP route, and slow requests by bucket boundary. It
 * is used to detect a slowdown.
 */
export type LatencyProfiles = Infer<typeof latencyProfilesSchema>;

const uncountedErrorsSchema = z.object({
  /**
   * The number of 5xx responses in the `requests` series that the `failures` selector neither matches nor excludes on
   * purpose. If that selector reads a different Prometheus metric, all 5xx responses are counted.
   */
  errors: countSchema,
  /**
   * The failures that the metric's `failures` selector counted while the 5xx responses in `errors` were counted. It
   * applies if that selector reads a different Prometheus metric than `requests`.
   */
  countedFailures: countSchema,
  /** The timestamp of the newest sample that was read. */
  until: instantSchema,
});
/** The 5xx responses that appear in a metric's `requests` series, but that its `failures` series do not count. */
export type UncountedErrors = Infer<typeof uncountedErrorsSchema>;

const queryWindowSchema = z.object({
  /** The requests that the query's value is computed from, oldest first. */
  slots: z.array(
    z.object({
      readAt: instantSchema,
      counts: buildPerVersionSchema(routeCountsSchema),
      /** True if these requests have failed a measurement, so that they cannot fail a second one. */
      hasFailed: flagSchema,
    }),
  ),
  /** The requests that have left the window, except for those of a tolerated failure. */
  earlierCounts: buildPerVersionSchema(routeCountsSchema),
  /** When a measurement last failed. */
  failedAt: instantSchema.exactOptional(),
  /** Set while the value is beyond a threshold. It holds the weight, and ends the rollout once it is final. */
  breach: z.object({ since: instantSchema, why: textSchema, isFinal: z.boolean() }).optional(),
});
/** The counted requests behind the value of a recognised query. */
export type QueryWindow = Infer<typeof queryWindowSchema>;

export const metricStateSchema = z.object({
  name: textSchema,
  /** The earliest time at which the metric is queried again. */
  nextQueryAt: instantSchema,
  /**
   * The sequential tests that run for this metric, each with its counts. An error metric has one, and a latency metric
   * has one for each analysed histogram bucket boundary. A `query` metric has none.
   */
  streams: z.array(streamSchema).max(50),
  /** The number of failures of each canary pod that had any, for at most 50 pods. Only an error metric records them. */
  failuresByPod: z.record(z.string().max(253), countSchema),
  /**
   * The pods whose counters decreased. Each stays here until a poll of the pods shows whether it restarted. The list is
   * always saved empty.
   */
  suspectedResets: widenSchemaType<readonly SuspectedCounterReset[]>(z.tuple([])),
  /**
   * The version under test. It is the canary until automatic rollback is no longer available, and then the updated
   * stable. The field changes at the metric's next query. For a `query` metric it stays `canary`.
   */
  versionUnderTest: z.enum(['stable', 'canary']),
  /**
   * When the metric would first have rolled the release back, and why. It is recorded for a dry-run metric, and for
   * every metric if the whole analysis is a dry run. Null if there was no such failure.
   */
  dryRunFailure: z.object({ at: instantSchema, step: z.number().int().min(-1), explanation: textSchema }).nullable(),
  /**
   * Each version's requests and failures in the current step. For a latency metric, failures are the requests slower
   * than its first bound. A `query` metric does not use them.
   */
  step: buildPerVersionSchema(userCountsSchema),
  /**
   * Each version's requests and failures in the whole rollout, except for a mirroring step. For a latency metric,
   * failures are the requests slower than its first bound. A `query` metric does not use them.
   */
  total: buildPerVersionSchema(userCountsSchema),
  /**
   * The number of requests that each version served since the weight was verified, counted only between scrapes after
   * that time. They check the weight and estimate the request rate. The reports use `shareMeasurement` instead.
   */
  share: buildPerVersionSchema(countSchema),
  /** The number of scrapes that the canary's measured share of the traffic (`share`) is based on. */
  shareScrapes: countSchema,
  /**
   * For each version, how long the requests in `share` were counted for. The two durations differ, because each pod is
   * scraped at its own time.
   */
  shareMs: buildPerVersionSchema(elapsedSchema),
  /**
   * Requests that are not yet included in the measured traffic share (`share`), because one version has no data or its
   * counters have dropped. They are added once both versions are counted over the same period, and discarded if the gap
   * cannot be filled. This field is not saved.
   */
  pendingShare: widenSchemaType<PendingShareCounts>(
    z.object({ stable: z.literal(0), canary: z.literal(0), scrapes: z.literal(0) }),
  ),
  /**
   * The number of consecutive scrapes, since the weight was verified, that showed no request on any canary pod. A
   * `query` metric sets it only during the drain: to the number that confirms the drain, or to 0.
   */
  idleScrapes: countSchema,
  /**
   * When the metrics provider last returned usable data for this metric, or null if it never has. With a provider that
   * reports in time buckets, it is also set while the first bucket at a weight is incomplete.
   */
  sampledAt: instantSchema.nullable(),
  /**
   * For a metrics provider that reports in fixed time buckets, the end of the newest bucket that was read for each
   * version.
   */
  bucketsReadUntil: buildPerVersionSchema(instantSchema).exactOptional(),
  /** Only a `query` metric has values and measurements. */
  lastValues: buildPerVersionSchema(z.number().nullable()),
  measurementsInStep: countSchema,
  /** True once a query that is the same for both versions has been seen to read a series of the canary. */
  readsCanary: flagSchema,
  queryWindow: queryWindowSchema.optional(),
  /** A latency metric's histogram in the current step, for the report. */
  stepHistogram: buildPerVersionSchema(routeCountsSchema).optional(),
  /** For a `query` metric, the number of failed measurements in this step. */
  failedInStep: countSchema,
  /**
   * For a `query` metric, the number of failed measurements over all steps. It is reset after a mirroring or `match`
   * step, and when `promote` retries stable's update.
   */
  failedInRollout: countSchema,
  /**
   * Since when the metric has had no usable data, or null if it has data. Missing data of the reference version also
   * counts if the metric needs it. A new weight clears the field.
   */
  noDataSince: instantSchema.nullable(),
  /** Why the metric has no usable data, or null if it has data. */
  noDataReason: textSchema.nullable(),
  verdict: verdictSchema,
  /**
   * Each version's user requests by HTTP route, with their failures, statuses, slow requests and latency sums. Counting
   * stops when stable is updated. The field is not saved if the state would be too large.
   */
  counts: buildPerVersionSchema(routeCountsSchema).exactOptional(),
  /** The requests that were subtracted from `counts` as probes, although they may have been users. */
  assumedProbeCounts: buildPerVersionSchema(routeCountsSchema).exactOptional(),
  /**
   * Both versions' values over time, for the report's charts. The field is not saved if the state would be too large.
   */
  timeline: metricTimelineSchema.exactOptional(),
  /** The HTTP routes that `counts` lists individually. */
  listedRoutes: z.array(textSchema).max(100).exactOptional(),
  /** The time up to which every canary pod has been scraped. */
  scrapedUntil: instantSchema.exactOptional(),
  /** The quality of each version's counts so far. */
  quality: buildPerVersionSchema(countQualitySchema),
  /** True once the rollout has warned that stable's failures come in bursts. */
  hasWarnedOfBursts: flagSchema,
  /** True if the canary's user requests were subtracted as probes or scrapes that the app does not count. */
  hasOverSubtracted: flagSchema,
  /** The canary's requests that were subtracted as scrapes or probes, without proof that the app counts those. */
  assumedScrapes: countSchema.exactOptional(),
  /** True if the new version lacks one of the latency bounds, so that some of its slow requests are not counted. */
  lacksLatencyBound: flagSchema,
  /**
   * For each version, the start of a period without a job whose requests have not been counted yet, or null. Unset if
   * the rollout was never reopened.
   */
  uncountedSince: buildPerVersionSchema(instantSchema.nullable()).exactOptional(),
  /** True if the metrics provider had no history for a period without a job, as when pods are only scraped directly. */
  lacksHistoryBetweenJobs: flagSchema,
  /**
   * The sums of each pod's counters at its last direct scrape, which Prometheus may not have caught up with. The key is
   * the version and pod.
   */
  directScrapeSums: z.record(z.string().max(300), requestCountsSchema).exactOptional(),
  /** The 5xx responses that a user-written `failures` selector misses, counted from the first such response on. */
  uncountedErrors: buildPerVersionSchema(uncountedErrorsSchema).exactOptional(),
  /**
   * The responses of both versions in each of the last 10 steps, and at full load. Only a preset's error
   * metric records them. The field is not saved if the state would be too large.
   */
  responsesByStep: z.array(stepResponsesSchema).max(100).optional(),
  /**
   * The requests that each version served in each step, and the period for which the canary has served no users. They
   * are recorded at weights between 0% and 100%, if `isCountingResponses` holds. Unset under Flagger or Argo Rollouts.
   */
  traffic: trafficCountsSchema.optional(),
  /** Set while stable is doing far worse than it did before the rollout. */
  degraded: degradationSchema.optional(),
  /**
   * The latency of both versions by HTTP route. Only a latency metric records it. The field is not saved if the state
   * would be too large.
   */
  latencyProfiles: latencyProfilesSchema.optional(),
  sickPod: sickPodSchema.exactOptional(),
  /** How many requests the pods of the version under test (normally the canary) have served. */
  podAges: podAgesSchema.optional(),
  /**
   * The last sample of each counter series, from which the next increase is computed. Its key is the counter's role
   * (such as `requests`), the version and the series id. Other keys hold times, such as when a pod was first seen
   * (`pod|`) and since when a counter has been below its maximum (`low|`). This field is not saved, so a resumed
   * rollout counts from its first new sample.
   */
  cursors: z.record(z.string(), z.tuple([instantSchema, z.number()])),
  /**
   * For each pod, a fingerprint that changes when a container restarts (`VersionStatus.restartFingerprints`). It dates
   * from the first read of the pod's counters, or from their last confirmed reset. The key is the version and pod. This
   * field is not saved.
   */
  restartFingerprints: z.record(z.string(), z.string()),
});

export interface MetricState extends Infer<typeof metricStateSchema> {
  /**
   * The recent scrapes of both versions. Some are counted only provisionally, until the other version's scrapes for the
   * same period arrive. This field is not saved, so provisional counts become final when a rollout is resumed.
   */
  readonly recentScrapes?: RecentReadings | undefined;
  /**
   * The recent points of each pod's busiest series, by version and pod. They are kept once a counter has fallen, to tell
   * shared counters from a restart. This field is not saved.
   */
  readonly busiestPoints?: Readonly<Record<string, Series['points']>> | undefined;
  /** How each pod of the version under test has fared as it got older. This field is not saved. */
  readonly podHistory?: PodHistory | undefined;
  /** The requests from which the reports take the canary's share at the current weight. This field is not saved. */
  readonly shareMeasurement?: ShareMeasurement | undefined;
}

/** Returns the quality of a comparison, which is that of the version with the worse counts. */
export const getCountQuality = ({ quality }: Pick<MetricState, 'quality'>): CountQuality =>
  pickLowestQuality(quality.canary, quality.stable);

export const areCountsComplete = (metric: Pick<MetricState, 'quality'>): boolean =>
  getCountQuality(metric) === 'complete';

/**
 * A scrape of the version under test (normally the canary) that is compared only provisionally. Some of the other
 * version's scrape targets have not reported data for the same period yet.
 */
export interface OpenReading extends ScrapeReading {
  readonly stepIndex: number;
}

/** The part of a metric's state that changes when the scrapes of both versions are compared. */
export type ComparisonState = Pick<MetricState, 'streams' | 'responsesByStep' | 'latencyProfiles'>;

export interface RecentReadings {
  /**
   * Both versions' scrapes from the last 45 seconds, or the last four `counterIntervalMs` if that is longer. Older
   * scrapes are kept while an entry of `openReadings` needs them.
   */
  readonly readings: Readonly<Record<VersionRole, readonly ScrapeReading[]>>;
  readonly openReadings: readonly OpenReading[];
  /**
   * The scrapes of the version under test (normally the canary) for whose period the other version has no scrape yet.
   * They are a subset of `openReadings`.
   */
  readonly uncoveredReadings: readonly ScrapeReading[];
  /**
   * The comparison of canary and stable without the provisional scrapes in `openReadings`, which still await the other
   * version's data. Null while those scrapes contribute nothing.
   */
  readonly settled: ComparisonState | null;
}
