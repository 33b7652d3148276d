import { z } from 'zod';
import type { Arm, Ms } from '../../util/units.ts';
import type { Reading } from './readings.ts';
import { count, elapsed, flag, type Infer, instant, perArm, text, widened } from './schema.ts';
import { CAUSES } from './signals.ts';

// The state of one metric's analysis.

// The saved state of the sequential test. src/analysis updates it.

const tally = z.object({ requests: count, failures: count });
/** What was counted of one arm. Not whole numbers where a counter has parts. */
export type Tally = Infer<typeof tally>;

/** Requests that stable answered although the route led none of them to it, and in what time. */
export const outsideTally = z.object({ requests: z.number().min(0), ms: elapsed });

// Start after start: of as many steps as a plan may have.
const logs = z.array(z.number().finite()).max(10_000);

const riskDifference = z.object({ weight: count, sum: z.number().finite() });
/** The subject's error rate minus the reference's is `sum / weight`. The weight is the effective sample size. */
export type RiskDifference = Infer<typeof riskDifference>;

const start = z.object({
  step: count,
  /** Logarithms of likelihood ratios, one for each of RATIOS. */
  logs,
  /** Everything that went into it since that step began. */
  subject: tally,
  reference: tally,
  /** The input of the backstop. Absent in a state that an earlier release saved. */
  difference: riskDifference.exactOptional(),
});
/** Evidence that is counted from a step on. */
export type Start = Infer<typeof start>;

export const evidenceSchema = z.object({
  starts: z.array(start).max(1000),
  /** The same against "the failure ratio is at most the ceiling", of each arm, start after start; [] without a ceiling. */
  ceiling: z.object({ subject: logs, reference: logs }),
  /** Against "the failure ratio is at most the floor", start after start; [] without a floor. */
  floor: logs,
  /** Logarithms of evidence against "the subject is at least so many times worse", one for each of MULTIPLES. */
  safe: logs,
  /** Everything that went into it. */
  subject: tally,
  reference: tally,
});
/**
 * Evidence that one arm, the subject, fails more than the other, the reference, allows: a mixture of likelihood ratios on
 * how failures split between the arms, given the requests that each had. Valid at every poll, under any weights and
 * whatever shared trouble comes and goes. Method and numbers: docs/concepts/canary-analysis.md.
 */
export type Evidence = Infer<typeof evidenceSchema>;

const split = z.object({ failures: count, deviation: count, expected: z.number(), variance: z.number() });
/** The sums that an estimate of overdispersion is made of. */
export type Split = Infer<typeof split>;

const view = z.object({
  /** Of the blocks of time that are over. */
  split,
  /** The block that is not, and its cells. It is closed before a save. */
  block: z.number(),
  open: widened<readonly (readonly [key: string, tally: Tally])[]>(z.tuple([])),
});
export type View = Infer<typeof view>;

const overdispersionSchema = z.object({
  /** What the evidence is divided by now. */
  phi: z.number().min(1),
  /** Of the reference, one for each of VIEWS. */
  views: z.array(view).max(10),
  /** Of the subject: its failures, and in how many readings of a pod they came. */
  failures: count,
  bursts: count,
});
/** How bursty failures are, learnt during the steps where stable's history is too short. Method and numbers: bench/judgement.md. */
export type Overdispersion = Infer<typeof overdispersionSchema>;

export const verdictSchema = z.object({
  /** `pending`: too little to say. `held`: suspicious, the weight is held. */
  kind: z.enum(['pass', 'pending', 'held', 'failed', 'ignored']),
  /** Likelihood ratio against the canary where the test has one. */
  odds: z.number().nullable(),
  /** One sentence with the measured numbers. */
  explanation: text,
  cause: z.enum(CAUSES).exactOptional(),
});
/** Verdict of one metric on what it saw in a step. */
export type MetricVerdict = Infer<typeof verdictSchema>;

const stream = z.object({
  /** In the histogram's unit; null: failures. */
  bound: z.number().finite().nullable(),
  /** Increments that wait for the other arm: both count over the same time. null: this arm brought none yet. */
  pending: perArm(tally.nullable()),
  /** Of the whole rollout. */
  total: perArm(tally),
  evidence: evidenceSchema,
  /** Absent: phi is the plan's. */
  clumps: overdispersionSchema.exactOptional(),
});
/** What is counted against one limit: failures, or requests slower than a bound. */
export type Stream = Infer<typeof stream>;

/** A counter went down, and it is not known yet whether its pod restarted. */
export interface Doubt {
  readonly arm: Arm;
  readonly pod: string;
  readonly since: Ms;
}

export interface Unshared extends Readonly<Record<Arm, number>> {
  readonly scrapes: number;
  /** For how long each arm's pods were counted, on average. */
  readonly ms?: Readonly<Record<Arm, Ms>>;
}

// Sums of parts of readings may be a rounding error below zero.
const counts = z.record(z.string().max(300), z.number().finite());
const index = z.number().int().min(0);

const stepResponses = z.object({
  step: index,
  /** For how long each of the canary's scrape targets was counted; the longest few. */
  msByPod: counts,
  canary: counts,
  stable: counts,
  /** Requests that the canary should have had, by the weight and stable's requests. */
  due: count,
});
/** Both arms' responses over the same time, in one step. */
export type StepResponses = Infer<typeof stepResponses>;

const stepTraffic = z.object({ step: index, ms: elapsed, canary: count, stable: count });
/** Requests that each arm answered in one step. */
export type StepTraffic = Infer<typeof stepTraffic>;

const trafficCounts = z.object({
  /** All scrape targets are counted up to here. */
  until: instant,
  steps: z.array(stepTraffic).max(100),
  /** Since the canary last answered users: for how long, how many requests were due, and stray ones that it counted. */
  silence: z.object({ ms: elapsed, due: count, answered: count }),
});
export type TrafficCounts = Infer<typeof trafficCounts>;

const latencyProfiles = z.object({
  /** The newest requests, fading with time, up to `at`. */
  recent: counts,
  at: instant,
  /** All requests since the short warm-up, and since the long one. */
  started: counts,
  warm: counts,
});
/** The subject's latency and the reference's, route by route (analysis/slowdown.ts). */
export type LatencyProfiles = Infer<typeof latencyProfiles>;

const warmUp = z.object({ since: instant, pods: count, requests: count });
/** When the subject last got new pods, how many were ready then, and the requests that it has served since. */
export type WarmUp = Infer<typeof warmUp>;

const uncountedErrors = z.object({
  errors: count,
  /** What `failures` counted meanwhile, where it is another metric. */
  counted: count,
  /** The newest point that was read. */
  until: instant,
});
/** 5xx responses in the series of `requests` that the series of `failures` lack. */
export type UncountedErrors = Infer<typeof uncountedErrors>;

export const metricStateSchema = z.object({
  name: text,
  nextAt: instant,
  /** Analysed on evidence: one for failures, one for each bound of a latency. Measured: []. */
  streams: z.array(stream).max(50),
  /** Failures by canary pod, of the pods that had any. At most 50. */
  failuresByPod: z.record(z.string().max(253), count),
  doubts: widened<readonly Doubt[]>(z.tuple([])),
  /** Evidence is about this arm. */
  subject: z.enum(['stable', 'canary']),
  /** Dry run: when it first would have rolled the release back, and why. */
  wouldHave: z.object({ at: instant, step: z.number().int().min(-1), explanation: text }).nullable(),
  /** Counted: increments in this step and in the whole rollout. */
  step: perArm(tally),
  total: perArm(tally),
  /** Counted: requests between points that both lie after the weight was verified, and how many scrapes that covers. */
  share: perArm(count),
  shareScrapes: count,
  /** For how long each arm was counted: pods are scraped each in its own moment. Absent: an earlier release began the step. */
  shareMs: perArm(elapsed).optional(),
  /** The same since counters of an arm are lower than they were: of the share once nothing is missing any more. Not saved. */
  unshared: widened<Unshared>(z.object({ stable: z.literal(0), canary: z.literal(0), scrapes: z.literal(0) })),
  /** Counted: scrapes in a row that saw no request on any canary pod, after the weight was verified. */
  quietScrapes: count,
  /** When the last usable answer came. */
  sampledAt: instant.nullable(),
  /** Of a provider with time buckets: the end of the newest one that was taken. */
  toldUntil: perArm(instant).exactOptional(),
  /** Measured: the last values, how many measurements this step had, and how many failed. */
  value: perArm(z.number().nullable()),
  measurements: count,
  failed: count,
  /** Measured: failed measurements of the whole rollout. */
  failedInAll: count,
  /** Since when the canary has no usable data; null while it has. */
  noDataSince: instant.nullable(),
  noDataWhy: text.nullable(),
  verdict: verdictSchema,
  /** Each arm's user requests until stable is updated, and the routes that are counted by name. */
  counts: perArm(counts).exactOptional(),
  routes: z.array(text).max(100).exactOptional(),
  /** The oldest of the canary's newest scrapes. */
  scrapedUntil: instant.exactOptional(),
  /** Counters went down without a restart, so some requests were not counted. */
  isPartial: flag,
  /** Of a user's own `requests` and `failures`, from the first such response on. */
  uncounted: perArm(uncountedErrors).exactOptional(),
  /** Of a preset's failures. */
  responses: z.array(stepResponses).max(100).optional(),
  traffic: trafficCounts.optional(),
  /** Of a preset: both arms are far worse than stable was before the rollout, by the stream at `index`. */
  degraded: z.object({ since: instant, at: instant, index, ratio: count }).optional(),
  /** Of a latency. */
  latency: latencyProfiles.optional(),
  warmUp: warmUp.optional(),
  /** The last point taken of each series, by arm, side and series id. Not saved: after a resume the first sample is dropped again. */
  cursors: z.record(z.string(), z.tuple([instant, z.number()])),
  /** `ArmStatus.lives` when a pod's counters were taken last; by arm and pod. Not saved either. */
  lives: z.record(z.string(), z.string()),
});

export interface MetricState extends Infer<typeof metricStateSchema> {
  /** Not saved: what counted provisionally is final after a resume. */
  readonly recent?: Recent | undefined;
}

/** A reading of the subject that is not compared with all of the reference's scrape targets yet. */
export interface OpenReading extends Reading {
  readonly step: number;
  /** Which of `LatencyProfiles` it belongs to. */
  readonly warmth: 'cold' | 'started' | 'warm';
}

/** The part of a metric's state that comparing readings adds to. */
export type Compared = Pick<MetricState, 'streams' | 'responses' | 'latency'>;

export interface Recent {
  /** The last minutes of both arms. */
  readonly readings: Readonly<Record<Arm, readonly Reading[]>>;
  readonly open: readonly OpenReading[];
  /** Those of `open` that no scrape of the reference covers yet. */
  readonly uncovered: readonly Reading[];
  /** Without the open readings, which count provisionally; null: they add nothing yet. */
  readonly settled: Compared | null;
}
