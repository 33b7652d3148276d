import { z } from 'zod';
import type { Ms, VersionRole } from '../util/units.ts';
import type { ScrapeReading } from './readings.ts';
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
import { PRESET_FAILURE_CAUSES } from './signals.ts';

// Types and schemas for the state of one metric's canary analysis.

// The saved state of the sequential test, which src/analysis updates. The "subject" is the version under test, normally
// the canary. The "reference" is the version that it is compared with.

const requestCountsSchema = z.object({ requests: countSchema, failures: countSchema });
/**
 * The requests and failures counted for one version. The counts are fractional where a counter's increase was split.
 */
export type RequestCounts = Infer<typeof requestCountsSchema>;

/**
 * The number of requests that stable served although the route sent it no traffic, and the length of the period in
 * which they were counted.
 */
export const bypassCountSchema = z.object({ requests: z.number().min(0), ms: elapsedSchema });

// A list of log-likelihood ratios. The limit leaves room for one set of them for each step that a plan may have.
const logRatiosSchema = z.array(z.number().finite()).max(10_000);

const riskDifferenceSchema = z.object({ weight: countSchema, sum: z.number().finite() });
/**
 * The difference in error rate between the version under test and the reference version, stored as `sum / weight`. The
 * weight is the effective sample size.
 */
export type RiskDifference = Infer<typeof riskDifferenceSchema>;

const evidenceStartSchema = z.object({
  /** The step from which this evidence was accumulated. */
  step: countSchema,
  /** The log-likelihood ratios, one for each regression size that the sequential test considers. */
  logs: logRatiosSchema,
  /** The requests and failures of the version under test since the start of `step`. */
  subject: requestCountsSchema,
  /** The requests and failures of the reference version since the start of `step`. */
  reference: requestCountsSchema,
  /**
   * The difference in error rate since the start of `step`, which the backstop test uses. Unset in a state that an
   * earlier version of the action saved.
   */
  difference: riskDifferenceSchema.exactOptional(),
});
/** The evidence for a regression that begins at a given step, accumulated from that step on. */
export type EvidenceStart = Infer<typeof evidenceStartSchema>;

export const evidenceSchema = z.object({
  /** The evidence for each step at which a regression may have begun. */
  starts: z.array(evidenceStartSchema).max(1000),
  /**
   * For each version, the log-likelihood ratios against the null hypothesis "the error rate is at most `ceiling`", in
   * the order of `starts`. They are empty if the metric has no ceiling.
   */
  ceiling: z.object({ subject: logRatiosSchema, reference: logRatiosSchema }),
  /**
   * The log-likelihood ratios against the null hypothesis "the error rate is at most `floor`", in the order of
   * `starts`. They are empty if the metric has no floor.
   */
  floor: logRatiosSchema,
  /**
   * The log-likelihood ratios against the hypothesis "the version under test fails at least N times as often", one for
   * each tested multiple N.
   */
  safe: logRatiosSchema,
  /** The total requests and failures of the version under test that the evidence is based on. */
  subject: requestCountsSchema,
  /** The total requests and failures of the reference version that the evidence is based on. */
  reference: requestCountsSchema,
});
/**
 * The evidence that the version under test (the subject) fails more often than the other version (the reference)
 * allows. It is a mixture of likelihood ratios on how the failures split between the versions, given the requests that
 * each served. It is valid at every poll, under any weights, and during incidents that affect both versions. See
 * docs/concepts/canary-analysis.md for the method and its numbers.
 */
export type Evidence = Infer<typeof evidenceSchema>;

const dispersionSumsSchema = z.object({
  failures: countSchema,
  /** The sum of the squared differences between the observed and the expected numbers of failures. */
  deviation: countSchema,
  /** The expected value of `deviation` if failures are independent. */
  expected: z.number(),
  /** The variance of `deviation` if failures are independent. */
  variance: z.number(),
});
/** The running sums from which overdispersion is estimated. */
export type DispersionSums = Infer<typeof dispersionSumsSchema>;

const dispersionViewSchema = z.object({
  /** The sums over the time blocks that have ended. */
  split: dispersionSumsSchema,
  /**
   * The index of the current time block, and its counts so far by pod or by shorter block (`open`). These counts are
   * added to `split` before the state is saved.
   */
  block: z.number(),
  open: widenSchemaType<readonly (readonly [key: string, tally: RequestCounts])[]>(z.tuple([])),
});
export type DispersionView = Infer<typeof dispersionViewSchema>;

const overdispersionSchema = z.object({
  /** The current dispersion factor, by which the log-likelihood ratios are divided. */
  phi: z.number().min(1),
  /**
   * The reference version's failures, grouped in several ways (by pod or by time, in short or long blocks) to estimate
   * the dispersion.
   */
  views: z.array(dispersionViewSchema).max(10),
  /** The failures of the version under test, and the number of pod scrapes (`bursts`) that contained any. */
  failures: countSchema,
  bursts: countSchema,
});
/**
 * An estimate of how bursty failures are. It is learnt during the steps if stable's history is too short. See
 * test/bench/judgement.md for the method and its numbers.
 */
export type Overdispersion = Infer<typeof overdispersionSchema>;

export const verdictSchema = z.object({
  /**
   * The metric's verdict. `pending` means that there is too little data. `held` means that the canary looks worse, so
   * the weight does not rise.
   */
  kind: z.enum(['pass', 'pending', 'held', 'failed', 'ignored']),
  /** The likelihood ratio against the canary, or null if the metric's test does not compute one. */
  odds: z.number().nullable(),
  /** A one-sentence explanation of the verdict, with the measured numbers. */
  explanation: textSchema,
  /** The preset's signal that caused the verdict. Unset if the overall error rate or latency decided it. */
  cause: z.enum(PRESET_FAILURE_CAUSES).exactOptional(),
});
/** One metric's verdict on the data of a step. */
export type MetricVerdict = Infer<typeof verdictSchema>;

const streamSchema = z.object({
  /** The latency bound in the histogram's unit, or null for the stream that counts failed requests. */
  bound: z.number().finite().nullable(),
  /**
   * Counter increases that wait for data from the other version, so that both are compared over the same period. A
   * value is null until that version has reported an increase.
   */
  pending: buildPerVersionSchema(requestCountsSchema.nullable()),
  /** Each version's requests and failures over the whole rollout. */
  total: buildPerVersionSchema(requestCountsSchema),
  /** The state of the sequential test for this stream. */
  evidence: evidenceSchema,
  /**
   * The burstiness of failures, as learnt during the rollout. If unset, the dispersion factor from the plan applies.
   */
  clumps: overdispersionSchema.exactOptional(),
});
/**
 * The counts and evidence for one kind of bad request: either failed requests, or requests slower than one latency
 * bound.
 */
export type EvidenceStream = Infer<typeof streamSchema>;

/** Records that a counter decreased, while it is still unknown whether the pod restarted. */
export interface SuspectedCounterReset {
  readonly arm: VersionRole;
  readonly pod: string;
  readonly since: Ms;
}

/** Each version's requests that have not been added to the observed traffic share yet. */
export interface PendingShareCounts extends Readonly<Record<VersionRole, number>> {
  readonly scrapes: number;
  /** For how long each version's pods were counted, averaged over the pods. */
  readonly ms?: Readonly<Record<VersionRole, Ms>>;
}

// Negative values are allowed, because a sum of prorated counts can fall a rounding error below zero.
const routeCountsSchema = z.record(z.string().max(300), z.number().finite());
const indexSchema = z.number().int().min(0);

const stepResponsesSchema = z.object({
  step: indexSchema,
  /** For how long each of the canary's scrape targets was counted. Only the few longest are kept. */
  msByPod: routeCountsSchema,
  canary: routeCountsSchema,
  stable: routeCountsSchema,
  /** The number of requests that the canary should have received, given its weight and stable's request count. */
  due: countSchema,
});
/** The responses of both versions over the same period of one step. */
export type StepResponses = Infer<typeof stepResponsesSchema>;

const stepTrafficSchema = z.object({ step: indexSchema, ms: elapsedSchema, canary: countSchema, stable: countSchema });
/** The number of requests that each version served in one step. */
export type StepTraffic = Infer<typeof stepTrafficSchema>;

const trafficCountsSchema = z.object({
  /** The time up to which all scrape targets have been counted. */
  until: instantSchema,
  steps: z.array(stepTrafficSchema).max(100),
  /**
   * The period since the canary last served users: its length, the requests expected in it (`due`), and the stray
   * requests that the canary did count (`answered`).
   */
  silence: z.object({ ms: elapsedSchema, due: countSchema, answered: countSchema }),
});
export type TrafficCounts = Infer<typeof trafficCountsSchema>;

const latencyProfilesSchema = z.object({
  /** The latency counts of the most recent requests up to `at`. Older requests decay over time. */
  recent: routeCountsSchema,
  at: instantSchema,
  /** The latency counts of all requests since the short warm-up ended. */
  started: routeCountsSchema,
  /** The latency counts of all requests since the long warm-up ended. */
  warm: routeCountsSchema,
});
/** The latency of both versions, by HTTP route. It is used to detect a slowdown. */
export type LatencyProfiles = Infer<typeof latencyProfilesSchema>;

const warmUpSchema = z.object({ since: instantSchema, pods: countSchema, requests: countSchema });
/**
 * When the version under test last got new pods, how many pods were ready then, and how many requests it has served
 * since.
 */
export type WarmUp = Infer<typeof warmUpSchema>;

const uncountedErrorsSchema = z.object({
  /** The number of 5xx responses in the `requests` series. */
  errors: countSchema,
  /** The number of failures that the `failures` selector counted in the same period, if it reads a different metric. */
  counted: countSchema,
  /** The timestamp of the newest sample that was read. */
  until: instantSchema,
});
/** The 5xx responses that appear in a metric's `requests` series, but that its `failures` series do not count. */
export type UncountedErrors = Infer<typeof uncountedErrorsSchema>;

export const metricStateSchema = z.object({
  name: textSchema,
  /** The earliest time at which the metric is queried again. */
  nextAt: instantSchema,
  /**
   * The streams of the sequential test: one for an error metric, and one for each bound of a latency metric. A `query`
   * metric has none.
   */
  streams: z.array(streamSchema).max(50),
  /** The number of failures of each canary pod that had any, for at most 50 pods. */
  failuresByPod: z.record(z.string().max(253), countSchema),
  /**
   * The pods whose counters decreased, until a poll of the pods shows whether they restarted. The list is always saved
   * empty.
   */
  doubts: widenSchemaType<readonly SuspectedCounterReset[]>(z.tuple([])),
  /** The version that the evidence is about. */
  subject: z.enum(['stable', 'canary']),
  /** For a dry-run metric, when it would first have rolled the release back, and why. */
  wouldHave: z.object({ at: instantSchema, step: z.number().int().min(-1), explanation: textSchema }).nullable(),
  /** Each version's requests and failures in the current step. A `query` metric does not use them. */
  step: buildPerVersionSchema(requestCountsSchema),
  /** Each version's requests and failures in the whole rollout. A `query` metric does not use them. */
  total: buildPerVersionSchema(requestCountsSchema),
  /**
   * Each version's requests between scrapes taken after the weight was verified. The observed traffic share is computed
   * from them.
   */
  share: buildPerVersionSchema(countSchema),
  /** The number of scrapes that `share` was counted from. */
  shareScrapes: countSchema,
  /**
   * For how long each version's requests in `share` were counted. The periods differ, because each pod is scraped at
   * its own time. Unset if an earlier version of the action began the step.
   */
  shareMs: buildPerVersionSchema(elapsedSchema).optional(),
  /**
   * Requests that are held back from `share` while one version's counters are lower than before. They are added once no
   * counts are missing. This field is not saved.
   */
  unshared: widenSchemaType<PendingShareCounts>(
    z.object({ stable: z.literal(0), canary: z.literal(0), scrapes: z.literal(0) }),
  ),
  /** The number of consecutive scrapes, since the weight was verified, that showed no request on any canary pod. */
  quietScrapes: countSchema,
  /** When the metrics provider last returned usable data for this metric. */
  sampledAt: instantSchema.nullable(),
  /** For a provider with time buckets, the end of the newest bucket that was read for each version. */
  toldUntil: buildPerVersionSchema(instantSchema).exactOptional(),
  /** For a `query` metric, each version's last value. */
  value: buildPerVersionSchema(z.number().nullable()),
  /** For a `query` metric, the number of measurements in this step. */
  measurements: countSchema,
  /** For a `query` metric, the number of failed measurements in this step. */
  failed: countSchema,
  /** For a `query` metric, the number of failed measurements in the whole rollout. */
  failedInAll: countSchema,
  /** Since when the metric has had no usable data for the canary, or null if it has data. */
  noDataSince: instantSchema.nullable(),
  /** Why the metric has no usable data, or null if it has data. */
  noDataWhy: textSchema.nullable(),
  /** The metric's latest verdict. */
  verdict: verdictSchema,
  /** Each version's user requests by HTTP route, until stable is updated. */
  counts: buildPerVersionSchema(routeCountsSchema).exactOptional(),
  /** The HTTP routes that `counts` lists individually. */
  routes: z.array(textSchema).max(100).exactOptional(),
  /** The time up to which every canary pod has been scraped. */
  scrapedUntil: instantSchema.exactOptional(),
  /** True if counters decreased without a restart, so that some requests were not counted. */
  isPartial: flagSchema,
  /** The 5xx responses that a user-written `failures` selector misses, counted from the first such response on. */
  uncounted: buildPerVersionSchema(uncountedErrorsSchema).exactOptional(),
  /** The responses of both versions in each step. Only a preset's error metric records them. */
  responses: z.array(stepResponsesSchema).max(100).optional(),
  /** The requests that each version served in each step, and the period for which the canary has served no users. */
  traffic: trafficCountsSchema.optional(),
  /**
   * Set for a preset if both versions are far worse than stable was before the rollout. `index` is the stream that
   * shows it.
   */
  degraded: z.object({ since: instantSchema, at: instantSchema, index: indexSchema, ratio: countSchema }).optional(),
  /** The latency of both versions by HTTP route. Only a latency metric records it. */
  latency: latencyProfilesSchema.optional(),
  /** How far the version under test has warmed up since it last got new pods. */
  warmUp: warmUpSchema.optional(),
  /**
   * The last sample read from each series, keyed by version, selector and series id. Cursors are not saved, so a
   * resumed rollout drops each series' first sample again.
   */
  cursors: z.record(z.string(), z.tuple([instantSchema, z.number()])),
  /**
   * Each pod's restart fingerprint (`VersionStatus.lives`) when its counters were last read, keyed by version and pod.
   * This field is not saved.
   */
  lives: z.record(z.string(), z.string()),
});

export interface MetricState extends Infer<typeof metricStateSchema> {
  /**
   * The recent scrapes, some of which count only provisionally. They are not saved, so provisional counts become final
   * when a rollout is resumed.
   */
  readonly recent?: RecentReadings | undefined;
}

/**
 * A scrape of the version under test that has not yet been compared with all scrape targets of the reference version.
 */
export interface OpenReading extends ScrapeReading {
  readonly step: number;
  /** How warm the pod was, which decides the latency profiles that this scrape is added to. */
  readonly warmth: 'cold' | 'started' | 'warm';
}

/** The part of a metric's state that changes when the scrapes of both versions are compared. */
export type ComparisonState = Pick<MetricState, 'streams' | 'responses' | 'latency'>;

export interface RecentReadings {
  /** Both versions' scrapes from the last few minutes. */
  readonly readings: Readonly<Record<VersionRole, readonly ScrapeReading[]>>;
  readonly open: readonly OpenReading[];
  /** The scrapes in `open` whose period no scrape of the reference version covers yet. */
  readonly uncovered: readonly ScrapeReading[];
  /** The comparison without the provisional scrapes in `open`. It is null while those scrapes contribute nothing. */
  readonly settled: ComparisonState | null;
}
