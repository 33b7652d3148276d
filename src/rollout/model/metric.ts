import type { Evidence } from '../../analysis/evidence.ts';
import type { Overdispersion } from '../../analysis/overdispersion.ts';
import type { Arm, Ms } from '../../util/units.ts';
import type { Counts, Reading } from './readings.ts';
import type { Cause } from './signals.ts';
import type { Tally } from './tally.ts';

/** Verdict of one metric on what it saw in a step. `pending`: too little to say. `held`: suspicious, the weight stands. */
export interface MetricVerdict {
  readonly kind: 'pass' | 'pending' | 'held' | 'failed' | 'ignored';
  /** Likelihood ratio against the canary where the test has one. */
  readonly odds: number | null;
  /** One sentence with the measured numbers. */
  readonly explanation: string;
  readonly cause?: Cause;
}

/** What is counted against one limit: failures, or requests slower than a bound. */
export interface Stream {
  /** In the histogram's unit; null: failures. */
  readonly bound: number | null;
  /** Increments that wait for the other arm: both count over the same time. null: this arm brought none yet. */
  readonly pending: Readonly<Record<Arm, Tally | null>>;
  /** Of the whole rollout. */
  readonly total: Readonly<Record<Arm, Tally>>;
  readonly evidence: Evidence;
  /** Absent: phi is the plan's. */
  readonly clumps?: Overdispersion;
}

/** A counter went down, and it is not known yet whether its pod began anew. */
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

/** Both arms' responses over the same time, in one step. */
export interface StepResponses {
  readonly step: number;
  /** For how long each of the canary's scrape targets was counted; the longest few. */
  readonly msByPod: Counts;
  readonly canary: Counts;
  readonly stable: Counts;
  /** Requests that the canary should have had, by the weight and stable's requests. */
  readonly due: number;
}

/** Requests that each arm answered in one step. */
export interface StepTraffic extends Readonly<Record<Arm, number>> {
  readonly step: number;
  readonly ms: Ms;
}

export interface TrafficCounts {
  /** All scrape targets are counted up to here. */
  readonly until: Ms;
  readonly steps: readonly StepTraffic[];
  /** Since the canary last answered users: for how long, how many requests were due, and stray ones that it counted. */
  readonly silence: { readonly ms: Ms; readonly due: number; readonly answered: number };
}

/** The subject's latency beside the reference's, route by route (judgement/slowdown.ts). */
export interface LatencyProfiles {
  /** The newest requests, fading with time, up to `at`. */
  readonly recent: Counts;
  readonly at: Ms;
  /** All requests since the short warm-up, and since the long one. */
  readonly started: Counts;
  readonly warm: Counts;
}

/** When the subject last got new pods, how many were ready then, and the requests that it has served since. */
export interface WarmUp {
  readonly since: Ms;
  readonly pods: number;
  readonly requests: number;
}

/** A reading of the subject that is not compared with all of the reference's scrape targets yet. */
export interface OpenReading extends Reading {
  readonly step: number;
  /** Which of `LatencyProfiles` it belongs to. */
  readonly warmth: 'cold' | 'started' | 'warm';
}

/** 5xx responses in the series of `requests` that the series of `failures` lack. */
export interface UncountedErrors {
  readonly errors: number;
  /** What `failures` counted meanwhile, where it is another metric. */
  readonly counted: number;
  /** The newest point that was read. */
  readonly until: Ms;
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

export interface MetricState {
  readonly name: string;
  readonly nextAt: Ms;
  /** Judged on evidence: one for failures, one for each bound of a latency. Measured: []. */
  readonly streams: readonly Stream[];
  /** Failures by canary pod, of the pods that had any. At most 50. */
  readonly failuresByPod: Readonly<Record<string, number>>;
  readonly doubts: readonly Doubt[];
  /** Evidence is about this arm. */
  readonly subject: Arm;
  /** Dry run: when it first would have rolled the release back, and why. */
  readonly wouldHave: { readonly at: Ms; readonly step: number; readonly explanation: string } | null;
  /** Counted: increments in this step and in the whole rollout. */
  readonly step: Readonly<Record<Arm, Tally>>;
  readonly total: Readonly<Record<Arm, Tally>>;
  /** Counted: requests between points that both lie after the weight was verified, and how many scrapes that covers. */
  readonly share: Readonly<Record<Arm, number>>;
  readonly shareScrapes: number;
  /** For how long each arm was counted: pods are scraped each in its own moment. Absent: an earlier release began the step. */
  readonly shareMs?: Readonly<Record<Arm, Ms>> | undefined;
  /** The same since counters of an arm are lower than they were: of the share once nothing is missing any more. Not saved. */
  readonly unshared: Unshared;
  /** Counted: scrapes in a row that saw no request on any canary pod, after the weight was verified. */
  readonly quietScrapes: number;
  /** When the last usable answer came. */
  readonly sampledAt: Ms | null;
  /** Of a store of buckets: the end of the newest one that was taken. */
  readonly toldUntil?: Readonly<Record<Arm, Ms>>;
  /** Measured: the last values, how many measurements this step had, and how many failed. */
  readonly value: Readonly<Record<Arm, number | null>>;
  readonly measurements: number;
  readonly failed: number;
  /** Measured: failed measurements of the whole rollout. */
  readonly failedInAll: number;
  /** Since when the canary has no usable data; null while it has. */
  readonly noDataSince: Ms | null;
  readonly noDataWhy: string | null;
  readonly verdict: MetricVerdict;
  /** Each arm's user requests until stable is updated, and the routes that are counted by name. */
  readonly counts?: Readonly<Record<Arm, Counts>>;
  readonly routes?: readonly string[];
  /** The oldest of the canary's newest scrapes. */
  readonly scrapedUntil?: Ms;
  /** Counters went down without a restart, so some requests were not counted. */
  readonly isPartial?: true;
  /** Of a user's own `requests` and `failures`, from the first such response on. */
  readonly uncounted?: Readonly<Record<Arm, UncountedErrors>>;
  /** Of a preset's failures. */
  readonly responses?: readonly StepResponses[] | undefined;
  readonly traffic?: TrafficCounts | undefined;
  /** Of a preset: both arms are far worse than stable was before the rollout, by the stream at `index`. */
  readonly degraded?:
    | { readonly since: Ms; readonly at: Ms; readonly index: number; readonly ratio: number }
    | undefined;
  /** Of a latency. */
  readonly latency?: LatencyProfiles | undefined;
  readonly warmUp?: WarmUp | undefined;
  /** Not saved: what counted provisionally is final after a resume. */
  readonly recent?: Recent | undefined;
  /** The last point taken of each series, by arm, side and series id. Not saved: after a resume the first sample is dropped again. */
  readonly cursors: Readonly<Record<string, readonly [at: Ms, value: number]>>;
  /** What tells that a pod's containers began anew, as it was when its counters were taken last; by arm and pod. Not saved either. */
  readonly lives: Readonly<Record<string, string>>;
}
