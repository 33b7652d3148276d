// Scores a metric's error rate or latency, whatever may have caused it. A stream is one sequential test: an error
// metric has one, and a latency metric has one for each histogram bound. A stream's score mixes one `start` for each of
// the `stepCount` steps, which counts the requests from that step on, to detect a fault that begins late.

import type { Evidence, EvidenceStart, EvidenceStream } from '../../../base/model/evidence.ts';
import type { PlannedCounter } from '../../../base/model/planned-metric.ts';
import { sumBy } from '../../../base/util/sums.ts';
import { getMetricCalibration } from '../counting/calibration.ts';
import { hasOnlyMeanLatency } from '../counting/histograms.ts';
import { createSequentialTestState } from '../counting/metric-state.ts';
import { findEvidenceWithoutBurstAllowance } from '../service/dispersion-learning.ts';
import { findObviousFailure } from '../statistics/backstop.ts';
import {
  computeEvidenceOfExceedingCeiling,
  computeEvidenceScore,
  type EvidenceSettings,
  findStepWithStrongestEvidence,
} from '../statistics/evidence.ts';
import { buildEvidenceSettings, isUserLatencyBound } from '../windows/evidence-settings.ts';
import { computeMeanLatencyScore } from '../windows/latency-profiles.ts';
import type { AnalysisContext, MetricInput, ScoredMetric } from './scored-metric.ts';

/** The parts of an error rate or a latency that look worse than they should. */
export interface RateFindings {
  readonly suspectStreamIndexes: readonly number[];
  readonly isMeanLatencySuspect: boolean;
  readonly isAboveCeiling: boolean;
  readonly obviousFailureStart: EvidenceStart | null;
}

/** The evidence score, the same with `minFailures` applied, and the same without the allowance for bursts. */
export type Scores = Pick<ScoredMetric, 'evidenceScore' | 'rollbackScore' | 'unadjustedScore'>;
type FieldAfterExcuses = keyof Scores | 'obviousFailureStart' | 'assessment' | 'strongestSignal' | 'slowdown';

interface ScoredRate {
  readonly scores: Scores;
  readonly findings: RateFindings;
  /** The streams and settings that a verdict's text needs. No excuse changes them. */
  readonly details: Omit<ScoredMetric, keyof MetricInput | FieldAfterExcuses>;
}

interface ScoredStream extends Scores {
  readonly stream: EvidenceStream;
  readonly settings: EvidenceSettings;
}

/** Evidence that does not count is capped at the neutral score of 1. */
export const countScoreOnlyIf = (counts: boolean, score: number): number => (counts ? score : Math.min(1, score));

/** Scores each stream, combines the scores, and notes which parts look worse. No excuse is applied yet. */
export const scoreRate = (input: MetricInput, context: AnalysisContext): ScoredRate => {
  const { spec, state } = input;
  const sharedCeilingStream = findSharedCeilingBreach(input, context);
  // While stable also exceeds the ceiling, exceeding it is no evidence against the new version.
  const testedSpec = sharedCeilingStream === null ? spec : { ...spec, ceiling: null };
  const scored = state.streams.map((stream) => scoreStream(stream, testedSpec, context));
  const strongestFirst = scored.toSorted((a, b) => b.evidenceScore - a.evidenceScore);
  const strongest = strongestFirst[0] ?? scoreStream(EMPTY_STREAM, testedSpec, context);
  const { scores, isMeanLatencyStrongest } = combineStreamsAndMean(input, scored);
  const details = {
    calibration: getMetricCalibration(context.analysis, spec.name),
    evidenceSettings: strongest.settings,
    streams: state.streams,
    strongestStream: strongest.stream,
    mostInformativeStream: findMostInformativeStream(input),
    sharedCeilingStream,
    isMeanLatencyStrongest,
  };
  return { scores, findings: collectFindings(input, scored, strongest.stream, context), details };
};

const collectFindings = (
  input: MetricInput,
  scored: readonly ScoredStream[],
  strongest: EvidenceStream,
  context: AnalysisContext,
): RateFindings => {
  const { spec } = input;
  const { holdOdds } = context.analysis;
  const obviousFailureStart = spec.kind === 'counted' ? findObviousFailure(strongest.evidence, spec.floor) : null;
  // An obvious failure makes an error metric's only stream suspect at any score.
  const suspects = scored.filter(({ evidenceScore }) => obviousFailureStart !== null || evidenceScore >= holdOdds);
  // A stream has no ceiling while the breach is shared, nor at another latency bound than the user's.
  const withCeiling = scored.filter(({ settings }) => settings.ceiling !== null);
  return {
    suspectStreamIndexes: suspects.map((suspect) => scored.indexOf(suspect)),
    isMeanLatencySuspect: getMeanLatencyWeight(input) > 0 && scoreMeanLatency(input) >= holdOdds,
    isAboveCeiling: withCeiling.some(({ stream }) => isClearlyAboveCeiling(stream.evidence, context)),
    obviousFailureStart,
  };
};

const isClearlyAboveCeiling = (evidence: Evidence, { analysis, stepCount }: AnalysisContext): boolean =>
  computeEvidenceOfExceedingCeiling(evidence, stepCount) >= analysis.rollbackOdds;

/** An error metric or a backtest has no mean latencies, and gets the neutral score of 1. */
const scoreMeanLatency = ({ state: { latencyProfiles } }: MetricInput): number =>
  latencyProfiles === undefined ? 1 : computeMeanLatencyScore(latencyProfiles);

/** Stands in for the streams of a latency metric without any analysed bound. */
const EMPTY_STREAM = createSequentialTestState(null);

/**
 * Returns a stream's three scores. `unadjustedScore` only serves to hold a subject that fails a large share of its
 * requests. For any other it is 0, and not the neutral 1, so the stream adds nothing towards that hold.
 */
const scoreStream = (stream: EvidenceStream, spec: PlannedCounter, context: AnalysisContext): ScoredStream => {
  const { analysis, stepCount } = context;
  const calibration = getMetricCalibration(analysis, spec.name);
  const settings = buildEvidenceSettings(spec, calibration, stepCount, stream.latencyBound);
  const evidenceScore = computeEvidenceScore(stream.evidence, settings);
  const rollbackScore = countScoreOnlyIf(stream.evidence.subject.failures >= analysis.minFailures, evidenceScore);
  const unadjustedEvidence = findEvidenceWithoutBurstAllowance(stream, calibration);
  const unadjustedScore = unadjustedEvidence === null ? 0 : computeEvidenceScore(unadjustedEvidence, settings);
  return { stream, settings, evidenceScore, rollbackScore, unadjustedScore };
};

/**
 * Returns weighted means of the streams' scores and the mean latency's score. All of them test the same requests, so
 * they are averaged. The test of the mean counts no failures, so `minFailures` and bursts do not apply to it. It thus
 * counts in full for `rollbackScore`, and leaves the whole weight of `unadjustedScore` to the streams.
 */
const combineStreamsAndMean = (input: MetricInput, scored: readonly ScoredStream[]) => {
  // A latency metric without any analysed bound has the neutral evidence score of 1.
  const averageStreams = (scoreName: keyof Scores): number =>
    scored.length === 0 ? 1 : sumBy(scored, (each) => getStreamWeight(each.stream, input) * each[scoreName]);
  const meanWeight = getMeanLatencyWeight(input);
  const fromMean = meanWeight * scoreMeanLatency(input);
  const fromStreams = (1 - meanWeight) * averageStreams('evidenceScore');
  const scores: Scores = {
    evidenceScore: fromStreams + fromMean,
    rollbackScore: (1 - meanWeight) * averageStreams('rollbackScore') + fromMean,
    unadjustedScore: averageStreams('unadjustedScore'),
  };
  return { scores, isMeanLatencyStrongest: fromMean > fromStreams };
};

/** Returns a stream's part of the streams' weight. The parts are equal, except that the user's `bound` gets half. */
const getStreamWeight = (stream: EvidenceStream, { spec, state: { streams } }: MetricInput): number => {
  const hasUserBound = streams.some(({ latencyBound }) => isUserLatencyBound(latencyBound, spec));
  if (!hasUserBound || streams.length === 1) return 1 / streams.length;
  return isUserLatencyBound(stream.latencyBound, spec) ? 0.5 : 0.5 / (streams.length - 1);
};

/** The part of a latency metric's weight that the test of the mean gets. The histogram's bounds share the rest. */
const MEAN_LATENCY_WEIGHT = 0.2;

/** Returns the mean's part of the weight. With the user's `bound` it has none, because only slower requests count. */
const getMeanLatencyWeight = ({ spec, state }: MetricInput): number => {
  if (spec.kind !== 'latency' || spec.bound !== null) return 0;
  return hasOnlyMeanLatency(spec, state) ? 1 : MEAN_LATENCY_WEIGHT;
};

/** Returns the stream of the user's `bound`, or else the one with most failures, because rare events reveal little. */
const findMostInformativeStream = ({ spec, state: { streams } }: MetricInput): EvidenceStream => {
  const countFailures = ({ evidence }: EvidenceStream) => evidence.subject.failures + evidence.reference.failures;
  const atUserBound = streams.find(({ latencyBound }) => isUserLatencyBound(latencyBound, spec));
  return atUserBound ?? streams.toSorted((a, b) => countFailures(b) - countFailures(a))[0] ?? EMPTY_STREAM;
};

/**
 * Returns the first stream in which both versions may exceed the user's `ceiling`, so that the new version is not to
 * blame, or null. A canary that keeps failing nearly every request does not get this excuse.
 */
const findSharedCeilingBreach = ({ spec, state }: MetricInput, context: AnalysisContext): EvidenceStream | null => {
  const calibration = getMetricCalibration(context.analysis, spec.name);
  for (const stream of state.streams) {
    if (isCanaryStillFailingEverything(stream, context)) continue;
    const settings = buildEvidenceSettings(spec, calibration, context.stepCount, stream.latencyBound);
    if (mayShareCeilingBreach(stream.evidence, settings, context)) return stream;
  }
  return null;
};

/**
 * True if the subject clearly exceeds the user's `ceiling`, and the reference may have done so since the breach began.
 * With little traffic, the reference can stay below it by chance, so until the maximum hold time it is enough that the
 * subject is not clearly worse. Without that, a shared incident (8 times the failures for 60s at 10 requests/s) rolled
 * back one of nine good releases.
 */
const mayShareCeilingBreach = (evidence: Evidence, settings: EvidenceSettings, context: AnalysisContext): boolean => {
  const { ceiling } = settings;
  if (ceiling === null || !isClearlyAboveCeiling(evidence, context)) return false;
  const breachStart = findStepWithStrongestEvidence(evidence, context.stepCount, 'ceiling');
  // A reference without requests since then, as at a weight of 100%, cannot show that it shares the breach.
  if (breachStart === null || breachStart.referenceCounts.requests === 0) return false;
  if (breachStart.referenceCounts.failures > ceiling * breachStart.referenceCounts.requests) return true;
  return !context.hasReachedMaxHold && compareSince(breachStart, evidence, settings) < context.analysis.holdOdds;
};

/** Returns the evidence score that the subject is worse than the reference from `start` on, without any limits. */
const compareSince = (start: EvidenceStart, evidence: Evidence, settings: EvidenceSettings): number =>
  computeEvidenceScore({ ...evidence, starts: [start] }, { ...settings, stepCount: 1, ceiling: null, floor: null });

/** If stable fails this share of its requests, no canary can be shown to be worse by comparison. */
const TOTAL_FAILURE_RATIO = 0.9;

/**
 * True if the canary still fails nearly every request after the maximum hold time. The `ceiling` then applies to the
 * canary even if stable exceeds it too. When stable also fails every request, only the ceiling can show that the canary
 * is no fix.
 */
const isCanaryStillFailingEverything = (
  { latencyBound, evidence: { subject } }: EvidenceStream,
  context: AnalysisContext,
): boolean => {
  const countsErrors = latencyBound === null;
  const failsEverything = countsErrors && subject.failures >= TOTAL_FAILURE_RATIO * subject.requests;
  return context.hasReachedMaxHold && context.versionUnderTest === 'canary' && failsEverything;
};
