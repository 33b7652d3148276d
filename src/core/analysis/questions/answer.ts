// The answer to a question is a verdict. `pass` is yes, and `failed` is no. The others are unknown: `held` while the
// counts speak against the canary, and `pending` or `ignored` while they are too few. A part of a question returns null
// if it has nothing against the canary.

import type { MetricVerdict } from '../../../base/model/metric.ts';
import type { PresetFailureCause } from '../../../base/model/signals.ts';

/** Builds a verdict that does not rest on an evidence score. */
export const buildVerdict = (kind: MetricVerdict['kind'], explanation: string): MetricVerdict => ({
  kind,
  evidenceScore: null,
  explanation,
});

export const buildFailure = (cause: PresetFailureCause, explanation: string): MetricVerdict => ({
  ...buildVerdict('failed', explanation),
  cause,
});

/** A step with too little traffic moves on without a pass, so `ignored` does not wait for what is `pending`. */
const VERDICTS_WORST_FIRST: readonly MetricVerdict['kind'][] = ['failed', 'held', 'ignored', 'pending', 'pass'];

/** Returns the first verdict unless the second is worse. */
export const pickWorseVerdict = (first: MetricVerdict, second: MetricVerdict | null): MetricVerdict =>
  second !== null && VERDICTS_WORST_FIRST.indexOf(second.kind) < VERDICTS_WORST_FIRST.indexOf(first.kind)
    ? second
    : first;

/** Returns the first of the worst answers, or null if there is none. */
export const pickWorstAnswer = (...answers: readonly (MetricVerdict | null)[]): MetricVerdict | null => {
  const found = answers.filter((answer) => answer !== null);
  return found.length === 0 ? null : found.reduce(pickWorseVerdict);
};

/** Where the rollout stands, as far as a question needs to know. */
export interface StepProgress {
  /** True once the step has held its weight for its whole interval. */
  readonly isOver: boolean;
  readonly isLastStep: boolean;
  /** True once suspect metrics have used up the time for which they may hold the weight. */
  readonly hasReachedMaxHold: boolean;
  readonly holdOdds: number;
  readonly rollbackOdds: number;
}

/** Returns `held` for a suspicion that may be chance, or null once the whole hold has not confirmed it. */
export const holdForEvidence = (
  explanation: string,
  { hasReachedMaxHold }: StepProgress,
  evidenceScore: number | null = null,
): MetricVerdict | null => (hasReachedMaxHold ? null : { kind: 'held', evidenceScore, explanation });

/** For a failure that may end by itself, returns null during the step, then `held`, and after the hold the failure. */
export const holdAtEndOfStep = (failure: MetricVerdict, progress: StepProgress): MetricVerdict | null => {
  if (!progress.isOver) return null;
  return progress.hasReachedMaxHold ? failure : buildVerdict('held', failure.explanation);
};
