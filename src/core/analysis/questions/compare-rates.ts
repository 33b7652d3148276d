import { LATENCY_SUM_KEY } from '../../../base/model/count-keys.ts';
import type { Evidence, EvidenceStream } from '../../../base/model/evidence.ts';
import type { MetricVerdict } from '../../../base/model/metric.ts';
import type { PlannedAnalysis } from '../../../base/model/plan.ts';
import type { PlannedCounter } from '../../../base/model/planned-metric.ts';
import type { Doubt, Symptom } from '../../../base/model/recheck.ts';
import { sumBy } from '../../../base/util/sums.ts';
import { getMetricCalibration } from '../counting/calibration.ts';
import { hasOnlyMeanLatency } from '../counting/histograms.ts';
import { toStreamCountName } from '../counting/service-counts.ts';
import { findEvidenceWithoutBurstAllowance } from '../service/dispersion-learning.ts';
import { findObviousFailure } from '../statistics/backstop.ts';
import {
  computeEvidenceOfExceedingCeiling,
  computeEvidenceScore,
  type EvidenceSettings,
  findStepWithStrongestEvidence,
  NO_EVIDENCE,
  ZERO_COUNTS,
} from '../statistics/evidence.ts';
import { buildEvidenceSettings, isUserLatencyBound } from '../windows/evidence-settings.ts';
import { computeMeanLatencyScore } from '../windows/latency-profiles.ts';
import { hasPodWarmedUp } from '../windows/pod-trend.ts';
import type { AnalysisContext, MetricInput, ScoredMetric, ScoredSignal, SymptomAssessment } from './scored-metric.ts';
import { listSignalWeights } from './signal-evidence.ts';
import { classifySlowdown, type SlowdownState } from './speed/slowdown.ts';
import {
  buildBothUnhealthyVerdict,
  buildFailedVerdict,
  buildHeldVerdict,
  buildObviousFailureVerdict,
  buildPassOrPendingVerdict,
  buildSlowPodsVerdict,
} from './verdict-text.ts';

/** The canary needs at least this many failed requests before it can be rolled back. */
export const MIN_FAILURES_FOR_ROLLBACK = 3;

/**
 * For each value of the `odds` input, the evidence scores at which the canary is rolled back and at which the next step
 * is delayed. docs/concepts/canary-analysis.md says what that proves about false positives, and what is only measured.
 */
export const ODDS_THRESHOLDS = {
  strict: { rollbackOdds: 100, holdOdds: 10 },
  balanced: { rollbackOdds: 30, holdOdds: 5 },
  fast: { rollbackOdds: 20, holdOdds: 5 },
} as const;

/**
 * Returns the verdict of each metric that uses the sequential test, in input order. The evidence scores of all metrics
 * except dry-run ones are combined by a weighted mean. That mean is itself a valid evidence score
 * (https://arxiv.org/abs/1912.06116). A `failed` or `held` verdict goes to the metric that contributes the most.
 */
export const analyseMetrics = (inputs: readonly MetricInput[], context: AnalysisContext): readonly MetricVerdict[] => {
  const scoredMetrics = inputs.map((input) => scoreMetricEvidence(input, context));
  const decidingMetrics = scoredMetrics.filter(({ spec }) => !spec.dryRun);
  return scoredMetrics.map((metric) => judgeMetric(metric, metric.spec.dryRun ? [metric] : decidingMetrics, context));
};

/** `group` holds the metrics whose scores are combined with this one's. A dry-run metric is alone in its group. */
const judgeMetric = (metric: ScoredMetric, group: readonly ScoredMetric[], context: AnalysisContext): MetricVerdict => {
  if (metric.streams.length === 0 && metric.spec.kind === 'latency') return NOT_ANALYSED_VERDICT;
  const { rollbackOdds, holdOdds } = context.analysis;
  const getWeight = ({ spec, calibration }: ScoredMetric): number => (spec.dryRun ? 1 : calibration.evidenceWeight);
  const combine = (name: 'rollbackScore' | 'evidenceScore') => ({
    score: sumBy(group, (each) => getWeight(each) * each[name]),
    strongest: group.toSorted((a, b) => getWeight(b) * b[name] - getWeight(a) * a[name])[0],
    isCombined: group.length > 1,
  });
  const [rollback, hold] = [combine('rollbackScore'), combine('evidenceScore')];
  const isGroupFailing = rollback.score >= rollbackOdds;
  const isUndecided = (each: ScoredMetric): boolean =>
    getWeight(each) * each.unadjustedScore >= holdOdds ||
    each.strongestSignal?.needsMoreTime === true ||
    (each.newPods?.areSlow === true && each.slowdown?.kind === 'warming' && !isExcusedAssessment(each.assessment));
  const suspect = hold.score >= holdOdds ? hold.strongest : group.find(isUndecided);

  if (isGroupFailing && metric === rollback.strongest) return buildFailedVerdict(metric, rollback, context);
  if (metric.obviousFailureStart) return buildObviousFailureVerdict(metric, metric.obviousFailureStart, context);
  if (!isGroupFailing && haveNewPodsStayedSlow(metric)) return buildSlowPodsVerdict(metric, context);
  if (context.hasReachedMaxHold) return buildPassOrPendingVerdict(metric, group.length - 1, context);
  if (metric.sharedCeilingStream) return buildBothUnhealthyVerdict(metric, metric.sharedCeilingStream, context);
  if (!isGroupFailing && metric === suspect) return buildHeldVerdict(metric, hold, context);
  return buildPassOrPendingVerdict(metric, group.length - 1, context);
};

const haveNewPodsStayedSlow = ({ newPods, slowdown, assessment }: ScoredMetric): boolean =>
  canFailRollout(assessment) &&
  (newPods?.repeatedSlowdown !== undefined || (newPods?.areSlow === true && slowdown?.kind === 'lasting'));

const NOT_ANALYSED_VERDICT: MetricVerdict = {
  kind: 'ignored',
  evidenceScore: null,
  explanation:
    "not analysed, because no histogram bucket separates fast from slow requests in stable's history. Set `bound`",
};

const scoreMetricEvidence = (input: MetricInput, context: AnalysisContext): ScoredMetric => {
  const { analysis, stepCount } = context;
  const calibration = getMetricCalibration(analysis, input.spec.name);
  const { streams } = input.state;
  const getFullSettings = ({ latencyBound }: EvidenceStream): EvidenceSettings =>
    buildEvidenceSettings(input.spec, calibration, stepCount, latencyBound);
  const isSharedCeilingBreach = (stream: EvidenceStream): boolean =>
    !isCanaryStillFailingEverything(stream, context) &&
    areBothVersionsAboveCeiling(stream.evidence, getFullSettings(stream), context);
  const sharedCeilingStream = streams.find(isSharedCeilingBreach) ?? null;
  // While stable also exceeds the ceiling, exceeding it is no evidence against the new version.
  const getStreamSettings = (stream: EvidenceStream): EvidenceSettings =>
    sharedCeilingStream === null ? getFullSettings(stream) : { ...getFullSettings(stream), ceiling: null };
  const computeStreamScore = (stream: EvidenceStream): number =>
    computeEvidenceScore(stream.evidence, getStreamSettings(stream));
  const computeRollbackScore = (stream: EvidenceStream): number =>
    stream.evidence.subject.failures >= analysis.minFailures
      ? computeStreamScore(stream)
      : Math.min(1, computeStreamScore(stream));
  const computeUnadjustedScore = (stream: EvidenceStream): number => {
    const evidence = findEvidenceWithoutBurstAllowance(stream, calibration);
    return evidence === null ? 0 : computeEvidenceScore(evidence, getStreamSettings(stream));
  };
  const weights = computeLatencyBoundWeights(input);
  // A latency metric without any analysed bound has the neutral evidence score of 1.
  const computeWeightedMean = (getScore: (stream: EvidenceStream) => number): number =>
    streams.length === 0
      ? 1
      : streams.reduce((sum, stream, index) => sum + (weights[index] ?? 0) * getScore(stream), 0);
  const findTopStream = (rank: (stream: EvidenceStream) => number): EvidenceStream =>
    streams.toSorted((a, b) => rank(b) - rank(a))[0] ?? EMPTY_STREAM;
  const strongestStream = findTopStream(computeStreamScore);
  const mostInformativeStream = findTopStream((stream) => rankLatencyBoundBySlowRequests(stream, input.spec));
  const slowdown = classifyMetricSlowdown(input, context);
  const meanScore =
    input.state.latencyProfiles === undefined ? 1 : computeMeanLatencyScore(input.state.latencyProfiles);
  const meanWeight = getMeanLatencyWeight(input);
  const addMeanScore = (score: number): number => (1 - meanWeight) * score + meanWeight * meanScore;
  const streamsScore = computeWeightedMean(computeStreamScore);
  const obviousFailure =
    input.spec.kind === 'counted' ? findObviousFailure(strongestStream.evidence, input.spec.floor) : null;
  const isMeanLatencyStrongest = meanWeight * meanScore > (1 - meanWeight) * streamsScore;
  const suspectIndexes = streams.flatMap((stream, index) => {
    const isSuspect = obviousFailure !== null || computeStreamScore(stream) >= analysis.holdOdds;
    return isSuspect ? [index] : [];
  });
  const areNewPodsSlow = input.newPods?.areSlow === true || input.newPods?.repeatedSlowdown !== undefined;
  const isMeanSuspect = (meanWeight > 0 && meanScore >= analysis.holdOdds) || areNewPodsSlow;
  const symptoms = listMainSymptoms(input, suspectIndexes, isMeanSuspect, slowdown);
  // The user's `ceiling` is an absolute limit, which applies whatever the cause.
  const isAboveCeiling =
    getStreamSettings(strongestStream).ceiling !== null &&
    computeEvidenceOfExceedingCeiling(strongestStream.evidence, stepCount) >= analysis.rollbackOdds;
  const assessment = isAboveCeiling ? CERTAIN : assessSymptoms(input, symptoms);
  const isExcused = isExcusedAssessment(assessment);

  // A slowdown that is too small to matter is not evidence. A slowdown of cold pods can only delay the next step.
  const capHoldScore = (odds: number): number => (isExcused || slowdown?.kind === 'none' ? Math.min(1, odds) : odds);
  const capRollbackScore = (odds: number): number =>
    canFailRollout(assessment) && (slowdown === null || slowdown.kind === 'lasting') ? odds : Math.min(1, odds);
  const signals = scoreSignals(input, analysis);
  const mainWeight = 1 - sumBy(signals, ({ scoreWeight }) => scoreWeight);
  const mainScore = mainWeight * capHoldScore(addMeanScore(streamsScore));
  const mainRollbackScore = mainWeight * capRollbackScore(addMeanScore(computeWeightedMean(computeRollbackScore)));
  const strongestSignal = signals.toSorted(
    (a, b) => b.scoreWeight * b.evidenceScore - a.scoreWeight * a.evidenceScore,
  )[0];
  const isSignalStrongest =
    strongestSignal !== undefined &&
    strongestSignal.evidenceScore >= analysis.holdOdds &&
    (mainScore <= 1 || strongestSignal.scoreWeight * strongestSignal.evidenceScore > mainScore);
  const isErrorRateSuspect = mainScore >= analysis.holdOdds || obviousFailure !== null;
  const undecidedSignal = isErrorRateSuspect ? undefined : signals.find(({ needsMoreTime }) => needsMoreTime);
  return {
    ...input,
    calibration,
    evidenceSettings: getStreamSettings(strongestStream),
    streams,
    strongestStream,
    mostInformativeStream,
    evidenceScore: mainScore + sumBy(signals, (signal) => signal.scoreWeight * signal.evidenceScore),
    rollbackScore: mainRollbackScore + sumBy(signals, (signal) => signal.scoreWeight * signal.rollbackScore),
    unadjustedScore: mainWeight * capHoldScore(computeWeightedMean(computeUnadjustedScore)),
    obviousFailureStart: canFailRollout(assessment) ? obviousFailure : null,
    assessment,
    isMeanLatencyStrongest,
    strongestSignal: isSignalStrongest ? strongestSignal : (undecidedSignal ?? null),
    sharedCeilingStream,
    slowdown,
  };
};

const CERTAIN: SymptomAssessment = { kind: 'certain' };

const assessFinding = ({ assessSymptom }: MetricInput, symptom: Symptom | Doubt): SymptomAssessment => {
  if ('healthyLevel' in symptom) return { kind: 'doubtful', doubt: symptom };
  return assessSymptom?.(symptom) ?? CERTAIN;
};

/** Assesses the symptoms of one finding. It is excused only if all are, and is rechecked by the first that can be. */
const assessSymptoms = (input: MetricInput, symptoms: readonly Symptom[]): SymptomAssessment => {
  const assessments = symptoms.map((symptom) => assessFinding(input, symptom));
  const findKind = (kind: SymptomAssessment['kind']) => assessments.find((assessment) => assessment.kind === kind);
  return findKind('doubtful') ?? findKind('certain') ?? findKind('unmeasured') ?? assessments[0] ?? CERTAIN;
};

const isExcusedAssessment = ({ kind }: SymptomAssessment): boolean => kind === 'explained' || kind === 'too-small';

const canFailRollout = ({ kind }: SymptomAssessment): boolean => kind === 'certain' || kind === 'doubtful';

/** Scores a preset's further signals. One without evidence, or with an excuse, has at most the neutral score of 1. */
const scoreSignals = (input: MetricInput, { minFailures }: PlannedAnalysis): readonly ScoredSignal[] =>
  listSignalWeights(input.spec).map(([cause, scoreWeight]) => {
    const evidence = input.signalEvidence?.find((signal) => signal.signal === cause);
    const assessment =
      evidence === undefined || evidence.evidenceScore <= 1 ? CERTAIN : assessFinding(input, evidence.symptom);
    const evidenceScore = evidence === undefined || isExcusedAssessment(assessment) ? 1 : evidence.evidenceScore;
    const rollbackScore =
      canFailRollout(assessment) && (evidence?.failures ?? 0) >= minFailures
        ? evidenceScore
        : Math.min(1, evidenceScore);
    const { explanation = '', needsMoreTime = false } = evidence ?? {};
    return { signal: cause, scoreWeight, evidenceScore, rollbackScore, assessment, explanation, needsMoreTime };
  });

/** The part of a latency metric's weight that the test of the mean gets. The histogram's bounds share the rest. */
const MEAN_LATENCY_WEIGHT = 0.2;

/** With the user's `bound`, only requests above it count. Without buckets, the mean is the only test. */
const getMeanLatencyWeight = ({ spec, state }: MetricInput): number => {
  if (spec.kind !== 'latency' || spec.bound !== null) return 0;
  return hasOnlyMeanLatency(spec, state) ? 1 : MEAN_LATENCY_WEIGHT;
};

/**
 * Lists the symptoms by which a recheck could observe the error rate or latency. Higher latency bounds come first,
 * because few requests exceed them normally, so that a change stands out.
 */
const listMainSymptoms = (
  { spec }: MetricInput,
  streamIndexes: readonly number[],
  isMeanSuspect: boolean,
  slowdown: SlowdownState | null,
): readonly Symptom[] => {
  const signal = spec.kind === 'counted' ? 'errors' : 'slowness';
  const symptoms = streamIndexes
    .toReversed()
    .map((index): Symptom => ({ signal, countKind: toStreamCountName(index), route: null }));
  if (!isMeanSuspect) return symptoms;
  const finding = slowdown === null || slowdown.kind === 'none' ? null : slowdown.slowdown;
  const route = finding?.kind === 'mean' && finding.route !== '' ? finding.route : null;
  return [...symptoms, { signal, countKind: LATENCY_SUM_KEY, route }];
};

const classifyMetricSlowdown = (
  { spec, state, repairedShares, newPods, warmUp }: MetricInput,
  { hasReachedMaxHold }: AnalysisContext,
): SlowdownState | null => {
  if (spec.kind !== 'latency' || state.latencyProfiles === undefined) return null;
  return classifySlowdown(spec, state.latencyProfiles, {
    latencyBounds: state.streams.map(({ latencyBound }) => latencyBound),
    mayStillWarmUp: newPods?.mayWarmUp === true,
    hasPodWarmedUp: hasPodWarmedUp(state),
    hasReachedMaxHold,
    repairedShares,
    routeFactors: warmUp?.routeFactors,
  });
};

/**
 * True if both versions exceed the user's `ceiling`. The version under test must be significantly above it, and the
 * other version above it over the same time.
 *
 * With little traffic, the other version may stay below the ceiling by chance. Until the maximum hold time has elapsed,
 * the breach therefore also counts as shared unless the version under test is clearly worse. Without this rule, a
 * shared incident (8 times the failures for 60s at 10 requests/s) rolled back one of nine good releases.
 */
const areBothVersionsAboveCeiling = (
  evidence: Evidence,
  settings: EvidenceSettings,
  context: AnalysisContext,
): boolean => {
  const { ceiling } = settings;
  const { analysis, stepCount, hasReachedMaxHold } = context;
  if (ceiling === null || computeEvidenceOfExceedingCeiling(evidence, stepCount) < analysis.rollbackOdds) return false;
  const start = findStepWithStrongestEvidence(evidence, stepCount, 'ceiling');
  if (start === null || start.referenceCounts.requests === 0) return false;
  if (start.referenceCounts.failures > ceiling * start.referenceCounts.requests) return true;
  const relativeScore = computeEvidenceScore(
    { ...evidence, starts: [start] },
    { ...settings, stepCount: 1, ceiling: null, floor: null },
  );
  return !hasReachedMaxHold && relativeScore < analysis.holdOdds;
};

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
): boolean =>
  context.hasReachedMaxHold &&
  context.versionUnderTest === 'canary' &&
  latencyBound === null &&
  subject.failures >= TOTAL_FAILURE_RATIO * subject.requests;

const EMPTY_STREAM: EvidenceStream = {
  latencyBound: null,
  pending: { stable: null, canary: null },
  total: { stable: ZERO_COUNTS, canary: ZERO_COUNTS },
  totalsBeforeStep: [],
  evidence: NO_EVIDENCE,
};

/** The user's `bound` gets half of a latency metric's weight, and the other bounds share the rest. */
const computeLatencyBoundWeights = ({ spec, state }: MetricInput): readonly number[] => {
  const count = state.streams.length;
  const hasUserBound = state.streams.some(({ latencyBound }) => isUserLatencyBound(latencyBound, spec));
  if (!hasUserBound || count === 1) return state.streams.map(() => 1 / count);
  return state.streams.map(({ latencyBound }) => (isUserLatencyBound(latencyBound, spec) ? 0.5 : 0.5 / (count - 1)));
};

/**
 * Ranks a latency bound by how many requests of both versions exceeded it, because rare events reveal little. The
 * user's `bound` always ranks first.
 */
const rankLatencyBoundBySlowRequests = ({ latencyBound, evidence }: EvidenceStream, spec: PlannedCounter): number =>
  isUserLatencyBound(latencyBound, spec)
    ? Number.POSITIVE_INFINITY
    : evidence.subject.failures + evidence.reference.failures;
