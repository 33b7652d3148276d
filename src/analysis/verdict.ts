import type { Evidence } from '../rollout/model/metric.ts';
import type { Calibration, PlannedAnalysis } from '../rollout/model/plan.ts';
import type { MetricVerdict, Stream } from '../rollout/model/rollout.ts';
import { findObviousFailure } from './backstop.ts';
import { ceilingOdds, type EvidenceSettings, loudestStart, NO_EVIDENCE, NONE, oddsOf } from './evidence.ts';
import { unexcused } from './learning.ts';
import { type SlowdownState, slowdownOf } from './slowdown.ts';
import {
  type Bench,
  bothUnhealthy,
  type Case,
  type EvidenceSpec,
  failed,
  failedObviously,
  going,
  held,
  type Weighed,
} from './verdict-text.ts';

export type { Bench, Case, EvidenceSpec } from './verdict-text.ts';
export { formatOdds } from './verdict-text.ts';

/** The canary needs at least this many failed requests before it can be rolled back. */
export const MIN_FAILURES = 3;

/**
 * The rollback and hold thresholds for each value of the `odds` input. `strict` guarantees at most 1 false rollback in
 * 100, and `fast` 1 in 20.
 */
export const ODDS = {
  strict: { rollbackOdds: 100, holdOdds: 10 },
  balanced: { rollbackOdds: 30, holdOdds: 5 },
  fast: { rollbackOdds: 20, holdOdds: 5 },
} as const;

/**
 * Builds the settings of one sequential test, where a null `bound` means failed requests. For a latency, `ceiling` and
 * `floor` apply only to the user's own bound.
 */
export const settingsOf = (
  spec: EvidenceSpec,
  { phi, tolerance }: Calibration,
  steps: number,
  bound: number | null,
): EvidenceSettings => {
  const hasUserLimits = spec.kind === 'counted' || isUserLatencyBound(bound, spec);
  return {
    steps,
    tolerance,
    phi,
    ceiling: hasUserLimits ? spec.ceiling : null,
    floor: hasUserLimits ? spec.floor : null,
  };
};

const DEFAULT_CALIBRATION: Calibration = { phi: 1, tolerance: 1.1, bounds: [], part: 1, history: null };

export const calibrationOf = ({ metrics }: PlannedAnalysis, name: string): Calibration =>
  (Object.hasOwn(metrics, name) ? metrics[name] : undefined) ?? DEFAULT_CALIBRATION;

/**
 * Returns the verdict of each metric that uses the sequential test, in input order. The deciding metrics are combined
 * by a weighted mean, which is again valid evidence (https://arxiv.org/abs/1912.06116). A failure or hold is attributed
 * to the metric that contributes the most.
 */
export const judge = (inputs: readonly Case[], context: Bench): readonly MetricVerdict[] => {
  const scoredMetrics = inputs.map((input) => scoreMetricEvidence(input, context));
  const decidingMetrics = scoredMetrics.filter(({ spec }) => !spec.dryRun);
  const combineScores = (getScore: (metric: Weighed) => number): number =>
    decidingMetrics.reduce((sum, metric) => sum + metric.calibration.part * getScore(metric), 0);
  const combinedScores = { sure: combineScores(({ sure }) => sure), odds: combineScores(({ odds }) => odds) };
  const findStrongestMetric = (getScore: (metric: Weighed) => number): Weighed | undefined =>
    decidingMetrics.toSorted((a, b) => b.calibration.part * getScore(b) - a.calibration.part * getScore(a))[0];
  const { rollbackOdds, holdOdds } = context.judgement;
  const failingMetric = combinedScores.sure >= rollbackOdds ? findStrongestMetric(({ sure }) => sure) : undefined;
  const reliesOnAssumedBurstSize = ({ calibration, gross }: Weighed): boolean => calibration.part * gross >= holdOdds;
  const suspectMetric =
    combinedScores.odds >= holdOdds
      ? findStrongestMetric(({ odds }) => odds)
      : decidingMetrics.find(reliesOnAssumedBurstSize);
  return scoredMetrics.map((metric): MetricVerdict => {
    if (metric.streams.length === 0 && metric.spec.kind === 'latency') return NOT_ANALYSED_VERDICT;
    const otherMetricCount = metric.spec.dryRun ? 0 : decidingMetrics.length - 1;
    const { sure, odds } = metric.spec.dryRun ? metric : combinedScores;
    if (metric.spec.dryRun ? sure >= rollbackOdds : metric === failingMetric)
      return failed(metric, sure, otherMetricCount, context);
    const obviousFailure =
      metric.spec.kind === 'counted' ? findObviousFailure(metric.loudest.evidence, metric.spec.floor) : null;
    if (obviousFailure !== null) return failedObviously(metric, obviousFailure, context);
    if (context.isHeldLongEnough) return going(metric, otherMetricCount, context);
    if (metric.shared !== null) return bothUnhealthy(metric, metric.shared, context);
    const isSuspect = metric.spec.dryRun ? odds >= holdOdds : metric === suspectMetric && failingMetric === undefined;
    return isSuspect ? held(metric, odds, otherMetricCount, context) : going(metric, otherMetricCount, context);
  });
};

const NOT_ANALYSED_VERDICT: MetricVerdict = {
  kind: 'ignored',
  odds: null,
  explanation:
    "not analysed, because no histogram bucket separates fast from slow requests in stable's history. Set `bound`",
};

const scoreMetricEvidence = (input: Case, context: Bench): Weighed => {
  const { judgement, steps } = context;
  const calibration = calibrationOf(judgement, input.spec.name);
  const { streams } = input.state;
  const getFullSettings = ({ bound }: Stream): EvidenceSettings => settingsOf(input.spec, calibration, steps, bound);
  const isSharedCeilingBreach = (stream: Stream): boolean =>
    !isCanaryStillFailingEverything(stream, context) &&
    areBothVersionsAboveCeiling(stream.evidence, getFullSettings(stream), context);
  const sharedCeilingStream = streams.find(isSharedCeilingBreach) ?? null;
  // While stable also exceeds the ceiling, exceeding it is no evidence against the new version.
  const getStreamSettings = (stream: Stream): EvidenceSettings =>
    sharedCeilingStream === null ? getFullSettings(stream) : { ...getFullSettings(stream), ceiling: null };
  const computeStreamScore = (stream: Stream): number => oddsOf(stream.evidence, getStreamSettings(stream));
  const computeRollbackScore = (stream: Stream): number =>
    stream.evidence.subject.failures >= judgement.minFailures
      ? computeStreamScore(stream)
      : Math.min(1, computeStreamScore(stream));
  const computeUnadjustedScore = (stream: Stream): number => {
    const evidence = unexcused(stream, calibration);
    return evidence === null ? 0 : oddsOf(evidence, getStreamSettings(stream));
  };
  const weights = computeLatencyBoundWeights(input);
  // A latency metric without any analysed bound has the neutral evidence score of 1.
  const computeWeightedMean = (getScore: (stream: Stream) => number): number =>
    streams.length === 0
      ? 1
      : streams.reduce((sum, stream, index) => sum + (weights[index] ?? 0) * getScore(stream), 0);
  const strongestStream = streams.toSorted((a, b) => computeStreamScore(b) - computeStreamScore(a))[0] ?? EMPTY_STREAM;
  const mostInformativeStream =
    streams.toSorted((a, b) => scoreAmountOfFailureData(b, input.spec) - scoreAmountOfFailureData(a, input.spec))[0] ??
    EMPTY_STREAM;
  const slowdown = classifyMetricSlowdown(input, context);
  // A slowdown that is too small to matter is not evidence, and a slowdown of cold pods can only hold the weight.
  const capHoldScore = (odds: number): number => (slowdown?.kind === 'none' ? Math.min(1, odds) : odds);
  const capRollbackScore = (odds: number): number =>
    slowdown === null || slowdown.kind === 'lasting' ? odds : Math.min(1, odds);
  return {
    ...input,
    calibration,
    settings: getStreamSettings(strongestStream),
    streams,
    loudest: strongestStream,
    telling: mostInformativeStream,
    odds: capHoldScore(computeWeightedMean(computeStreamScore)),
    sure: capRollbackScore(computeWeightedMean(computeRollbackScore)),
    gross: capHoldScore(computeWeightedMean(computeUnadjustedScore)),
    shared: sharedCeilingStream,
    slowdown,
  };
};

const classifyMetricSlowdown = ({ spec, state }: Case, { subject, isHeldLongEnough }: Bench): SlowdownState | null =>
  spec.kind !== 'latency' || state.latency === undefined
    ? null
    : slowdownOf(spec, state.latency, {
        bounds: state.streams.map(({ bound }) => bound),
        isSameImage: subject === 'stable',
        isHeldLongEnough,
      });

/**
 * True if the version under test is significantly above the ceiling, and the reference version was above it over the
 * same time. A reference with little traffic may be below it by chance. So until the maximum hold time has elapsed,
 * this is also true while the version under test is not clearly worse than the reference. Without that, a shared
 * incident (8 times the failures for 60s at 10 requests/s) rolled back one of nine good releases.
 */
const areBothVersionsAboveCeiling = (evidence: Evidence, settings: EvidenceSettings, context: Bench): boolean => {
  const { ceiling } = settings;
  const { judgement, steps, isHeldLongEnough } = context;
  if (ceiling === null || ceilingOdds(evidence, 'subject', steps) < judgement.rollbackOdds) return false;
  const start = loudestStart(evidence, steps, 'ceiling');
  if (start === null || start.reference.requests === 0) return false;
  if (start.reference.failures > ceiling * start.reference.requests) return true;
  const relativeScore = oddsOf({ ...evidence, starts: [start] }, { ...settings, steps: 1, ceiling: null, floor: null });
  return !isHeldLongEnough && relativeScore < judgement.holdOdds;
};

/** If stable's failure ratio is this high, no version can be shown to be worse. */
const TOTAL_FAILURE_RATIO = 0.9;

/**
 * If stable fails every request, only the ceiling can show whether the canary fixes it. A shared incident only excuses
 * the canary until the maximum hold time has elapsed.
 */
const isCanaryStillFailingEverything = ({ bound, evidence: { subject } }: Stream, context: Bench): boolean =>
  context.isHeldLongEnough &&
  context.subject === 'canary' &&
  bound === null &&
  subject.failures >= TOTAL_FAILURE_RATIO * subject.requests;

const EMPTY_STREAM: Stream = {
  bound: null,
  pending: { stable: null, canary: null },
  total: { stable: NONE, canary: NONE },
  evidence: NO_EVIDENCE,
};

/** The user's `bound` gets half of a latency metric's weight, and the other bounds share the rest. */
const computeLatencyBoundWeights = ({ spec, state }: Case): readonly number[] => {
  const count = state.streams.length;
  const hasUserBound = state.streams.some(({ bound }) => isUserLatencyBound(bound, spec)) && count > 1;
  return state.streams.map(({ bound }) =>
    hasUserBound ? (isUserLatencyBound(bound, spec) ? 0.5 : 0.5 / (count - 1)) : 1 / count,
  );
};

const isUserLatencyBound = (bound: number | null, spec: EvidenceSpec): boolean =>
  spec.kind === 'latency' && bound === spec.bound;

/**
 * Ranks a latency bound by how many requests of both versions exceeded it, because rare events reveal little. The
 * user's `bound` always ranks first.
 */
const scoreAmountOfFailureData = ({ bound, evidence }: Stream, spec: EvidenceSpec): number =>
  isUserLatencyBound(bound, spec) ? Number.POSITIVE_INFINITY : evidence.subject.failures + evidence.reference.failures;
