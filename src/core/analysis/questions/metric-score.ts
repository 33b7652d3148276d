// Decides how much of a metric's evidence counts against the new version, after the excuses for it.

import { LATENCY_SUM_KEY } from '../../../base/model/count-keys.ts';
import type { Doubt, Symptom } from '../../../base/model/recheck.ts';
import { sumBy } from '../../../base/util/sums.ts';
import { toStreamCountName } from '../counting/service-counts.ts';
import { hasPodWarmedUp } from '../windows/pod-trend.ts';
import { countScoreOnlyIf, type RateFindings, type Scores, scoreRate } from './rate-score.ts';
import type { AnalysisContext, MetricInput, ScoredMetric, ScoredSignal, SymptomAssessment } from './scored-metric.ts';
import { listSignalWeights } from './signal-evidence.ts';
import { classifySlowdown, getSlowedRoute, type SlowdownState } from './speed/slowdown.ts';

/**
 * Returns the metric with three scores, in which only evidence without an excuse counts. `evidenceScore` can hold the
 * weight, and `rollbackScore` can fail the rollout. Both are weighted means of the rate (of errors or slow requests)
 * and a preset's signals. `unadjustedScore` is the rate's part without the allowance for bursts, and can only hold.
 */
export const scoreMetric = (input: MetricInput, context: AnalysisContext): ScoredMetric => {
  const { minFailures, holdOdds } = context.analysis;
  const rate = scoreRate(input, context);
  const slowdown = classifyMetricSlowdown(input, context);
  const symptoms = listRateSymptoms(input, rate.findings, slowdown);
  // The user's `ceiling` is an absolute limit, which applies whatever the cause.
  const assessment = rate.findings.isAboveCeiling ? CERTAIN : assessSymptoms(input, symptoms);

  const signals = scoreSignals(input, minFailures);
  const rateWeight = 1 - sumBy(signals, ({ scoreWeight }) => scoreWeight);
  const { evidenceScore, rollbackScore, unadjustedScore } = applyExcuses(rate.scores, assessment, slowdown);
  return {
    ...input,
    ...rate.details,
    evidenceScore: rateWeight * evidenceScore + sumBy(signals, weighSignal),
    rollbackScore: rateWeight * rollbackScore + sumBy(signals, (signal) => signal.scoreWeight * signal.rollbackScore),
    unadjustedScore: rateWeight * unadjustedScore,
    obviousFailureStart: canFailRollout(assessment) ? rate.findings.obviousFailureStart : null,
    strongestSignal: findSignalStrongerThanRate(signals, rateWeight * evidenceScore, holdOdds),
    assessment,
    slowdown,
  };
};

/** Returns the rate's scores, each capped at the neutral 1 if its evidence may not hold the weight or roll back. */
const applyExcuses = (scores: Scores, assessment: SymptomAssessment, slowdown: SlowdownState | null): Scores => {
  // An error metric, or a latency without means, has no `slowdown`, and thus neither of these excuses.
  const isSlowdownTooSmall = slowdown?.kind === 'none';
  const mayBeWarmUp = slowdown?.kind === 'warming';
  const canHold = !isExcused(assessment) && !isSlowdownTooSmall;
  const canRollBack = canFailRollout(assessment) && !isSlowdownTooSmall && !mayBeWarmUp;
  return {
    evidenceScore: countScoreOnlyIf(canHold, scores.evidenceScore),
    rollbackScore: countScoreOnlyIf(canRollBack, scores.rollbackScore),
    unadjustedScore: countScoreOnlyIf(canHold, scores.unadjustedScore),
  };
};

/** Returns whether a latency metric has a slowdown that matters. Returns null for errors, or without mean latencies. */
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
 * Lists the symptoms by which a recheck could observe the error rate or latency: each suspect stream over all routes,
 * and then the mean latency. Higher bounds come first, because few requests exceed them, so that a change stands out.
 */
const listRateSymptoms = (
  { spec, newPods }: MetricInput,
  { suspectStreamIndexes, isMeanLatencySuspect }: RateFindings,
  slowdown: SlowdownState | null,
): readonly Symptom[] => {
  const signal = spec.kind === 'counted' ? 'errors' : 'slowness';
  const symptoms: Symptom[] = [];
  for (const index of suspectStreamIndexes.toReversed())
    symptoms.push({ signal, countKind: toStreamCountName(index), route: null });
  const areNewPodsSlow = newPods?.areSlow === true || newPods?.repeatedSlowdown !== undefined;
  // Slow new pods count at any score, so they need a symptom too. The mean is measured as the sum of latencies.
  if (isMeanLatencySuspect || areNewPodsSlow)
    symptoms.push({ signal, countKind: LATENCY_SUM_KEY, route: getSlowedRoute(slowdown) });
  return symptoms;
};

const CERTAIN: SymptomAssessment = { kind: 'certain' };

/** Returns whether a symptom may have another cause. A forecast has no `assessSymptom`, so there it is certain. */
const assessFinding = ({ assessSymptom }: MetricInput, symptom: Symptom | Doubt): SymptomAssessment => {
  const isDoubt = 'healthyLevel' in symptom;
  if (isDoubt) return { kind: 'doubtful', doubt: symptom };
  return assessSymptom?.(symptom) ?? CERTAIN;
};

/**
 * Returns one assessment for all symptoms of a finding. It is that of the first symptom that a recheck can test, else
 * of one that can fail the rollout, else of one that can hold the weight. So a finding is excused only if all of its
 * symptoms are. Without any symptom there is no excuse, and the evidence decides.
 */
const assessSymptoms = (input: MetricInput, symptoms: readonly Symptom[]): SymptomAssessment => {
  const assessments = symptoms.map((symptom) => assessFinding(input, symptom));
  const findKind = (kind: SymptomAssessment['kind']) => assessments.find((assessment) => assessment.kind === kind);
  return findKind('doubtful') ?? findKind('certain') ?? findKind('unmeasured') ?? assessments[0] ?? CERTAIN;
};

/** True if a finding can neither hold the weight nor fail the rollout. */
export const isExcused = ({ kind }: SymptomAssessment): boolean =>
  kind === 'explained' || kind === 'ended' || kind === 'too-small';

/** True if a finding can fail the rollout, at once or after a recheck. An `unmeasured` one can only delay it. */
export const canFailRollout = ({ kind }: SymptomAssessment): boolean => kind === 'certain' || kind === 'doubtful';

const NO_FINDING = { evidenceScore: 1, rollbackScore: 1, assessment: CERTAIN, explanation: '' };

/** Scores a preset's further signals. One without evidence, or with an excuse, has at most the neutral score of 1. */
const scoreSignals = (input: MetricInput, minFailures: number): readonly ScoredSignal[] =>
  listSignalWeights(input.spec).map(([signal, scoreWeight]) => {
    const evidence = input.signalEvidence?.find((each) => each.signal === signal);
    if (evidence === undefined) return { signal, scoreWeight, ...NO_FINDING };

    const { symptom, failures, explanation } = evidence;
    // Only evidence against the canary can need an excuse.
    const assessment = evidence.evidenceScore <= 1 ? CERTAIN : assessFinding(input, symptom);
    const evidenceScore = isExcused(assessment) ? 1 : evidence.evidenceScore;
    const canRollBack = canFailRollout(assessment) && failures >= minFailures;
    const rollbackScore = countScoreOnlyIf(canRollBack, evidenceScore);
    return { signal, scoreWeight, evidenceScore, rollbackScore, assessment, explanation };
  });

const weighSignal = ({ scoreWeight, evidenceScore }: ScoredSignal): number => scoreWeight * evidenceScore;

/** Returns the signal that adds most to the score, if it is suspect, and the rate adds less or shows nothing. */
const findSignalStrongerThanRate = (signals: readonly ScoredSignal[], weightedRateScore: number, holdOdds: number) => {
  const [strongest] = signals.toSorted((a, b) => weighSignal(b) - weighSignal(a));
  const isSuspect = strongest !== undefined && strongest.evidenceScore >= holdOdds;
  const isRateNeutral = weightedRateScore <= 1;
  return isSuspect && (isRateNeutral || weighSignal(strongest) > weightedRateScore) ? strongest : null;
};
