import type { CountsByVersion, EvidenceStream } from '../../../base/model/evidence.ts';
import type { MetricState, PendingShareCounts } from '../../../base/model/metric.ts';
import type { PlannedAnalysis } from '../../../base/model/plan.ts';
import type { PlannedMetric } from '../../../base/model/planned-metric.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import type { Sample } from '../../../base/model/sample.ts';
import type { Ms, VersionRole } from '../../../base/util/units.ts';
import { NO_EVIDENCE, ZERO_COUNTS } from '../statistics/evidence.ts';
import { getMetricCalibration } from './calibration.ts';
import { emptyQueryWindow } from './sliding-window.ts';

export const NO_PENDING_SHARE: PendingShareCounts = { stable: 0, canary: 0, scrapes: 0 };
const ZERO_COUNTS_BY_VERSION: CountsByVersion = { stable: ZERO_COUNTS, canary: ZERO_COUNTS };

/** The part of a metric's state that starts again with each weight. */
const NEW_STEP_STATE = {
  step: ZERO_COUNTS_BY_VERSION,
  share: { stable: 0, canary: 0 },
  shareScrapes: 0,
  shareMs: { stable: 0, canary: 0 },
  pendingShare: NO_PENDING_SHARE,
  idleScrapes: 0,
  lastValues: { stable: null, canary: null },
  measurementsInStep: 0,
  noDataSince: null,
  noDataReason: null,
  verdict: { kind: 'pending', evidenceScore: null, explanation: 'not measured yet' },
} as const;

/** Creates a metric's initial state, with one sequential test for each bound that `listAnalysedBounds` returns. */
export const createMetricState = (name: string, bounds: readonly (number | null)[]): MetricState => ({
  name,
  nextQueryAt: 0,
  streams: bounds.map((bound) => createSequentialTestState(bound)),
  failuresByPod: {},
  suspectedResets: [],
  versionUnderTest: 'canary',
  dryRunFailure: null,
  ...NEW_STEP_STATE,
  total: ZERO_COUNTS_BY_VERSION,
  quality: { stable: 'complete', canary: 'complete' },
  sampledAt: null,
  failedInStep: 0,
  failedInRollout: 0,
  cursors: {},
  restartFingerprints: {},
});

export const createSequentialTestState = (latencyBound: number | null): EvidenceStream => ({
  latencyBound,
  pending: { stable: null, canary: null },
  total: ZERO_COUNTS_BY_VERSION,
  totalsBeforeStep: [],
  evidence: NO_EVIDENCE,
});

/**
 * Clears the evidence of one error or latency test, and the bursts of the version that it tested. The request totals
 * and the dispersion that was learned from the reference are kept.
 */
const resetSequentialTestEvidence = ({ latencyBound, total, overdispersion }: EvidenceStream): EvidenceStream => ({
  ...createSequentialTestState(latencyBound),
  total,
  ...(overdispersion !== undefined && { overdispersion: { ...overdispersion, testedFailures: 0, testedBursts: 0 } }),
});

/**
 * Lists the latency bounds at which a metric is tested. An error metric has the single entry null, and so has a
 * latency metric without buckets, whose means are compared. A threshold metric has none.
 */
export const listAnalysedBounds = (spec: PlannedMetric, analysis: PlannedAnalysis): readonly (number | null)[] => {
  if (spec.kind === 'measured') return [];
  const { latencyBounds } = getMetricCalibration(analysis, spec.name);
  return spec.kind === 'counted' || latencyBounds.length === 0 ? [null] : latencyBounds;
};

/** Clears a step's counts when the weight changes. The evidence is about the version, so it is kept. */
export const resetMetricForNewStep = (metric: MetricState, now: Ms): MetricState => ({
  ...metric,
  ...NEW_STEP_STATE,
  nextQueryAt: now,
  shareMeasurement: undefined,
  queryWindow: metric.queryWindow && emptyQueryWindow(metric.queryWindow),
  stepHistogram: undefined,
  // Flagger and Argo Rollouts raise the weight while a failing metric is `held`. That must not renew `failure-limit`.
  failedInStep: metric.verdict.kind === 'held' ? metric.failedInStep : 0,
});

/** Empty values for the state that is derived from comparing the versions. */
export const NO_COMPARISON_STATE = {
  recentScrapes: undefined,
  responsesByStep: undefined,
  traffic: undefined,
  degraded: undefined,
  latencyProfiles: undefined,
  podAges: undefined,
  podHistory: undefined,
  queryWindow: undefined,
} as const;

/** Clears a metric's evidence, because a version's behaviour before a fix or an update does not apply afterwards. */
export const withoutEvidence = (metric: MetricState): MetricState => ({
  ...metric,
  // A threshold metric's failed measurements are its evidence. `failedInStep` is cleared with the step instead.
  failedInRollout: 0,
  streams: metric.streams.map(resetSequentialTestEvidence),
  ...NO_COMPARISON_STATE,
});

/** Returns the canary until stable is updated. From then on stable is tested, and the canary is the reference. */
export const getVersionUnderTest = (rollout: Rollout): VersionRole =>
  rollout.phase === 'promoting' && rollout.promotion.committedAt !== null ? 'stable' : 'canary';

/**
 * Returns half a scrape interval, limited to between 0.5s and 2s, because missing data can arrive with any scrape.
 * `minWindowMs` is four scrape intervals.
 */
const getNoDataRetryMs = ({ plan }: Rollout): Ms => Math.min(2_000, Math.max(500, plan.timings.minWindowMs / 8));

export type SampleLookup = (version: VersionRole) => Sample | undefined;

/** Records that a metric has no data, and schedules an early retry because the rollout is waiting for it. */
export const markMetricWithoutData = (rollout: Rollout, metric: MetricState, reason: string, now: Ms): MetricState => ({
  ...metric,
  nextQueryAt: Math.min(metric.nextQueryAt, now + getNoDataRetryMs(rollout)),
  noDataSince: metric.noDataSince ?? now,
  noDataReason: reason,
});

/** Says why a sample cannot be used, such as "only stale data from the canary", or returns null if it can. */
export const describeUnusableSample = (sample: Sample | undefined, version: VersionRole): string | null => {
  if (sample === undefined) return `no query result for the ${version}`;
  if (sample.kind === 'error') return sample.message;
  if (sample.kind !== 'no-data') return null;
  const descriptions = {
    empty: 'no data',
    nan: 'NaN',
    stale: 'only stale data',
    several: 'several series instead of one',
  };
  return `${descriptions[sample.why]} from the ${version}`;
};
