import type { Unshared } from '../rollout/model/metric.ts';
import type { MetricState, Rollout, Stream, Tally } from '../rollout/model/rollout.ts';
import type { Sample } from '../rollout/model/sample.ts';
import type { MetricSpec } from '../rollout/model/spec.ts';
import type { Arm, Ms } from '../util/units.ts';
import { NO_EVIDENCE } from './evidence.ts';
import { calibrationOf } from './verdict.ts';

export const NOTHING: Tally = { requests: 0, failures: 0 };
export const NONE_UNSHARED: Unshared = { stable: 0, canary: 0, scrapes: 0 };
const BOTH_NOTHING: Readonly<Record<Arm, Tally>> = { stable: NOTHING, canary: NOTHING };

/** `bounds`: of a metric judged on evidence, null for failures; none for a measured one. */
export const newMetric = (name: string, bounds: readonly (number | null)[]): MetricState => ({
  name,
  nextAt: 0,
  streams: bounds.map((bound) => newStream(bound)),
  failuresByPod: {},
  doubts: [],
  subject: 'canary',
  wouldHave: null,
  step: BOTH_NOTHING,
  total: BOTH_NOTHING,
  share: { stable: 0, canary: 0 },
  shareScrapes: 0,
  shareMs: { stable: 0, canary: 0 },
  unshared: NONE_UNSHARED,
  quietScrapes: 0,
  sampledAt: null,
  value: { stable: null, canary: null },
  measurements: 0,
  failed: 0,
  failedInAll: 0,
  noDataSince: null,
  noDataWhy: null,
  verdict: { kind: 'pending', odds: null, explanation: 'not measured yet' },
  cursors: {},
  lives: {},
});

export const newStream = (bound: number | null): Stream => ({
  bound,
  pending: { stable: null, canary: null },
  total: BOTH_NOTHING,
  evidence: NO_EVIDENCE,
});

/** Without what spoke for or against a version. How the service's failures come stays known. */
const anew = ({ bound, total, clumps }: Stream): Stream => ({
  ...newStream(bound),
  total,
  ...(clumps !== undefined && { clumps: { ...clumps, failures: 0, bursts: 0 } }),
});

/** What a metric is counted against: failures, or the bounds of its latency. */
export const boundsOf = (spec: MetricSpec, judgement: Rollout['plan']['judgement']): readonly (number | null)[] => {
  if (spec.kind === 'measured') return [];
  return spec.kind === 'counted' ? [null] : calibrationOf(judgement, spec.name).bounds;
};

/** What a new weight forgets: the tallies and measurements of the step before. Evidence stays: it is about the version. */
export const newStep = (metric: MetricState, now: Ms): MetricState => ({
  ...metric,
  nextAt: now,
  step: BOTH_NOTHING,
  share: { stable: 0, canary: 0 },
  shareScrapes: 0,
  shareMs: { stable: 0, canary: 0 },
  unshared: NONE_UNSHARED,
  quietScrapes: 0,
  value: { stable: null, canary: null },
  measurements: 0,
  failed: 0,
  noDataSince: null,
  noDataWhy: null,
  verdict: { kind: 'pending', odds: null, explanation: 'not measured yet' },
});

/** What was compared beside the streams. */
export const NOT_COMPARED = {
  recent: undefined,
  responses: undefined,
  traffic: undefined,
  degraded: undefined,
  latency: undefined,
  warmUp: undefined,
} as const;

/** What a version did before somebody fixed it says nothing about it now. */
export const withoutEvidence = (metric: MetricState): MetricState => ({
  ...metric,
  failedInAll: 0,
  streams: metric.streams.map(anew),
  ...NOT_COMPARED,
});

/**
 * The arm under suspicion: the canary, until traffic returns to a stable that was just updated, when the canary is the
 * copy that is known to be good.
 */
export const subjectOf = (rollout: Rollout): Arm =>
  rollout.phase === 'promoting' && rollout.committedAt !== null ? 'stable' : 'canary';

export const other = (arm: Arm): Arm => (arm === 'stable' ? 'canary' : 'stable');

/** A scrape may bring it at any moment: half of the time between two is as long as it may lie there. */
const missingPace = ({ plan }: Rollout): Ms => Math.min(2_000, Math.max(500, plan.timings.minWindowMs / 8));

export type Answers = (arm: Arm) => Sample | undefined;

/** Data that is missing is asked for again soon: somebody waits for it. */
export const noData = (rollout: Rollout, metric: MetricState, why: string, now: Ms): MetricState => ({
  ...metric,
  nextAt: Math.min(metric.nextAt, now + missingPace(rollout)),
  noDataSince: metric.noDataSince ?? now,
  noDataWhy: why,
});

/** Why an answer cannot be used, in words; null when it can. */
export const unusable = (sample: Sample | undefined, arm: Arm): string | null => {
  if (sample === undefined) return `no query result for the ${arm}`;
  if (sample.kind === 'error') return sample.message;
  if (sample.kind !== 'no-data') return null;
  const words = {
    empty: 'no data',
    nan: 'NaN',
    stale: 'only stale data',
    several: 'several series instead of one',
  };
  return `${words[sample.why]} from the ${arm}`;
};
