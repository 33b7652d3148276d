// Decides how much of a metric's evidence counts against the new version, after the excuses for it.

import { LATENCY_SUM_KEY } from '../../../base/model/count-keys.ts';
import type { Doubt, Symptom } from '../../../base/model/recheck.ts';
import { sumBy } from '../../../base/util/sums.ts';
import { toStreamCountName } from '../counting/service-counts.ts';
import { hasPodWarmedUp } from '../windows/pod-trend.ts';
import { countScoreOnlyIf, type RateFindings, scoreRate } from './rate-score.ts';
import type { AnalysisContext, MetricInput, ScoredMetric, ScoredSignal, SymptomAssessment } from './scored-metric.ts';
import { listSignalWeights } from './signal-evidence.ts';
import { classifySlowdown, type SlowdownState } from './speed/slowdown.ts';

/** A metric's score is the weighted mean of its rate (of errors or slow requests) and a preset's further signals. */
export const scoreMetric = (input: MetricInput, context: AnalysisContext): ScoredMetric => {
  const { minFailures, holdOdds } = context.analysis;
  const { findings, ...rate } = scoreRate(input, context);
  const slowdown = classifyMetricSlowdown(input, context);
  const symptoms = listRateSymptoms(input, findings, slowdown);
  // The user's `ceiling` is an absolute limit, which applies whatever the cause.
  const assessment = findings.isAboveCeiling ? CERTAIN : assessSymptoms(input, symptoms);
  // A slowdown that is too small to matter is not evidence. A slowdown of cold pods can only delay the next step.
  const canHold = !isExcused(assessment) && slowdown?.kind !== 'none';
  const canRollBack = canFailRollout(assessment) && (slowdown === null || slowdown.kind === 'lasting');

  const signals = scoreSignals(input, minFailures);
  const rateWeight = 1 - sumBy(signals, ({ scoreWeight }) => scoreWeight);
  const rateScore = rateWeight * countScoreOnlyIf(canHold, rate.evidenceScore);
  const rateRollbackScore = rateWeight * countScoreOnlyIf(canRollBack, rate.rollbackScore);
  const isRateSuspect = rateScore >= holdOdds || rate.obviousFailureStart !== null;
  const undecidedSignal = isRateSuspect ? undefined : signals.find(({ needsMoreTime }) => needsMoreTime);
  return {
    ...input,
    ...rate,
    evidenceScore: rateScore + sumBy(signals, weighSignal),
    rollbackScore: rateRollbackScore + sumBy(signals, (signal) => signal.scoreWeight * signal.rollbackScore),
    unadjustedScore: rateWeight * countScoreOnlyIf(canHold, rate.unadjustedScore),
    obviousFailureStart: canFailRollout(assessment) ? rate.obviousFailureStart : null,
    strongestSignal: findSignalStrongerThanRate(signals, rateScore, holdOdds) ?? undecidedSignal ?? null,
    assessment,
    slowdown,
  };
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
 * Lists the symptoms by which a recheck could observe the error rate or latency. Higher latency bounds come first,
 * because few requests exceed them normally, so that a change stands out.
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
  if (isMeanLatencySuspect || areNewPodsSlow)
    symptoms.push({ signal, countKind: LATENCY_SUM_KEY, route: findSlowRoute(slowdown) });
  return symptoms;
};

/** Returns null unless the slowdown is in the mean latency of one route. */
const findSlowRoute = (state: SlowdownState | null): string | null => {
  if (state === null || state.kind === 'none') return null;
  return state.slowdown.kind === 'mean' && state.slowdown.route !== '' ? state.slowdown.route : null;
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

export const isExcused = ({ kind }: SymptomAssessment): boolean => kind === 'explained' || kind === 'too-small';

export const canFailRollout = ({ kind }: SymptomAssessment): boolean => kind === 'certain' || kind === 'doubtful';

const NO_FINDING = { evidenceScore: 1, rollbackScore: 1, assessment: CERTAIN, explanation: '', needsMoreTime: false };

/** Scores a preset's further signals. One without evidence, or with an excuse, has at most the neutral score of 1. */
const scoreSignals = (input: MetricInput, minFailures: number): readonly ScoredSignal[] =>
  listSignalWeights(input.spec).map(([signal, scoreWeight]) => {
    const evidence = input.signalEvidence?.find((each) => each.signal === signal);
    if (evidence === undefined) return { signal, scoreWeight, ...NO_FINDING };

    const { symptom, failures, explanation, needsMoreTime = false } = evidence;
    // Only evidence against the canary can need an excuse.
    const assessment = evidence.evidenceScore <= 1 ? CERTAIN : assessFinding(input, symptom);
    const evidenceScore = isExcused(assessment) ? 1 : evidence.evidenceScore;
    const canRollBack = canFailRollout(assessment) && failures >= minFailures;
    const rollbackScore = countScoreOnlyIf(canRollBack, evidenceScore);
    return { signal, scoreWeight, evidenceScore, rollbackScore, assessment, explanation, needsMoreTime };
  });

const weighSignal = ({ scoreWeight, evidenceScore }: ScoredSignal): number => scoreWeight * evidenceScore;

/** Returns the signal that adds most to the score, if it is suspect, and the rate adds less or shows nothing. */
const findSignalStrongerThanRate = (signals: readonly ScoredSignal[], rateScore: number, holdOdds: number) => {
  const [strongest] = signals.toSorted((a, b) => weighSignal(b) - weighSignal(a));
  const isSuspect = strongest !== undefined && strongest.evidenceScore >= holdOdds;
  return isSuspect && (rateScore <= 1 || weighSignal(strongest) > rateScore) ? strongest : null;
};
