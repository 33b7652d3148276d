// The saved state of the sequential test, which core/analysis/ updates. The "subject" is the version under test,
// normally the canary. The "reference" is the version that it is compared with.

import { z } from 'zod';
import type { VersionRole } from '../util/units.ts';
import { buildPerVersionSchema, countSchema, type Infer, textSchema, widenSchemaType } from './schema.ts';

export const requestCountsSchema = z.object({ requests: countSchema, failures: countSchema });
/**
 * The requests and failures counted for one version. The counts can be fractional, because a counter's increase between
 * two scrapes may be prorated.
 */
export type RequestCounts = Infer<typeof requestCountsSchema>;

export const userCountsSchema = requestCountsSchema.extend({
  /** The requests that were subtracted as probes, although they may have been users. */
  assumedProbes: requestCountsSchema.exactOptional(),
});
export type UserCounts = Infer<typeof userCountsSchema>;

export type CountsByVersion = Readonly<Record<VersionRole, RequestCounts>>;

// A list of log-likelihood ratios. The maximum length is high because the list can hold a separate set of ratios for
// every step of a plan.
const logRatiosSchema = z.array(z.number().finite()).max(10_000);

const riskDifferenceSchema = z.object({ weight: countSchema, sum: z.number().finite() });
/**
 * The difference in error rate between the version under test (normally the canary) and the other version. The
 * difference is `sum / weight`, where `weight` is the effective sample size.
 */
export type RiskDifference = Infer<typeof riskDifferenceSchema>;

const evidenceStartSchema = z.object({
  /** The index of the step since which this statistical evidence of a regression has been accumulated. */
  startStep: countSchema,
  /** The log-likelihood ratios, one for each regression size that the sequential test considers. */
  logRatios: logRatiosSchema,
  /** The requests and failures of the version under test (normally the canary) since the start of `startStep`. */
  testedCounts: requestCountsSchema,
  /** The requests and failures of the reference version (normally stable) since the start of `startStep`. */
  referenceCounts: requestCountsSchema,
  /**
   * The difference between the versions' error rates since the start of `startStep`. A fallback test uses it to roll
   * back obvious failures from the raw counts alone.
   */
  riskDifference: riskDifferenceSchema,
});
/** The statistical evidence that a regression began at a given step, accumulated from that step on. */
export type EvidenceStart = Infer<typeof evidenceStartSchema>;

export const evidenceSchema = z.object({
  /**
   * The statistical evidence of a regression, accumulated separately from each step at which the regression may have
   * begun.
   */
  starts: z.array(evidenceStartSchema).max(1000),
  /**
   * The log-likelihood ratios for the hypothesis that the error rate exceeds the metric's `ceiling`, one set for each
   * entry of `starts`. Empty if no ceiling applies. For a latency metric, it applies only at the user's `bound`.
   */
  ceilingLogRatios: logRatiosSchema,
  /**
   * The log-likelihood ratios for the hypothesis that the error rate exceeds the metric's `floor`, one set for each
   * entry of `starts`. Empty if no floor applies. For a latency metric, it applies only at the user's `bound`.
   */
  floorLogRatios: logRatiosSchema,
  /**
   * The log-likelihood ratios against the hypothesis "the version under test fails at least N times as often", one for
   * each tested multiple N.
   */
  upperBoundLogRatios: logRatiosSchema,
  /**
   * The total requests and failures of the version under test (normally the canary) that the statistical test has
   * counted.
   */
  subject: requestCountsSchema,
  /**
   * The total requests and failures of the reference version (normally stable) that the statistical test has counted.
   */
  reference: requestCountsSchema,
});
/**
 * The statistical evidence that the version under test (`subject`, normally the canary) fails more often than the other
 * version (`reference`).
 *
 * The test compares each version's share of the failures with its share of the requests, as a mixture of likelihood
 * ratios. The result is valid at every poll, under any weights, and during incidents that affect both versions. See
 * docs/concepts/canary-analysis.md for the method and its numbers.
 */
export type Evidence = Infer<typeof evidenceSchema>;

const dispersionSumsSchema = z.object({
  failures: countSchema,
  /** The sum of the squared differences between the observed and the expected numbers of failures. */
  squaredDeviation: countSchema,
  /** The expected value of `squaredDeviation` if failures are independent. */
  expectedDeviation: z.number(),
  /** The variance of `squaredDeviation` if failures are independent. */
  variance: z.number(),
});
/** The running sums from which the analysis estimates overdispersion, which is how much failures cluster in bursts. */
export type DispersionSums = Infer<typeof dispersionSumsSchema>;

const dispersionViewSchema = z.object({
  /** The sums for estimating how bursty failures are. They cover the fixed-length time windows that have ended. */
  sums: dispersionSumsSchema,
  /**
   * Failures are counted in fixed-length time windows, and `windowIndex` is the index of the current one.
   * `currentWindow` holds that window's requests and failures so far, by pod or by shorter window. These counts are
   * added to `sums` before the state is saved.
   */
  windowIndex: z.number(),
  currentWindow: widenSchemaType<readonly (readonly [key: string, tally: RequestCounts])[]>(z.tuple([])),
});
export type DispersionView = Infer<typeof dispersionViewSchema>;

const overdispersionSchema = z.object({
  /**
   * The current dispersion factor. The log-likelihood ratios are divided by it, to allow for failures that come in
   * bursts.
   */
  dispersion: z.number().min(1),
  /**
   * The failures of the reference version (normally stable), grouped in several ways to estimate how bursty they are.
   * They are grouped by pod or by time, in short or long time windows.
   */
  groupings: z.array(dispersionViewSchema).max(10),
  /**
   * `testedFailures` counts the failed requests of the version under test (normally the canary). `testedBursts` counts
   * the pod scrapes that showed at least one failure. Their ratio is the mean burst size.
   */
  testedFailures: countSchema,
  testedBursts: countSchema,
});
/**
 * An estimate of how bursty a metric's failures are. If stable has too little data from before the rollout, the
 * estimate is made during the steps. See test/bench/analysis.md for the method and its numbers.
 */
export type Overdispersion = Infer<typeof overdispersionSchema>;

export const streamSchema = z.object({
  /**
   * The latency above which a request counts as slow, in the histogram's unit. It is null if failed requests are
   * counted instead of slow ones, and for a latency metric without buckets.
   */
  latencyBound: z.number().finite().nullable(),
  /**
   * Each version's counter increases that are not analysed yet, because the other version has no data for the same
   * period. A value is null until that version has reported an increase.
   */
  pending: buildPerVersionSchema(requestCountsSchema.nullable()),
  /**
   * Each version's analysed requests and failures, which leave out the `ignore-first` period. They start again from
   * zero after a mirroring or `match` step.
   */
  total: buildPerVersionSchema(userCountsSchema),
  /** The value of `total` before each step of the current evidence. */
  totalsBeforeStep: z.array(z.object({ step: countSchema, total: buildPerVersionSchema(userCountsSchema) })).max(1000),
  /** The state of the sequential test that compares how often the two versions' requests fail or are too slow. */
  evidence: evidenceSchema,
  /**
   * The burstiness of failures, as learnt during the rollout. If unset, the dispersion factor from the plan applies.
   */
  overdispersion: overdispersionSchema.exactOptional(),
});
/**
 * The counts and statistical evidence for one kind of bad request: failed requests, or requests slower than one latency
 * threshold.
 */
export type EvidenceStream = Infer<typeof streamSchema>;

export const sickPodSchema = z.object({
  name: textSchema,
  symptom: z.enum(['errors', 'slowness']),
  level: z.number().min(0),
  othersLevel: z.number().min(0),
});
/**
 * A pod of stable that keeps failing or stays slow while the others do not. It is left out of the comparison with the
 * canary. A level is an error rate, or a mean latency in the histogram's unit.
 */
export type SickPod = Infer<typeof sickPodSchema>;
