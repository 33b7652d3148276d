// What the files that put a question to one metric of a rollout have in common.

import type { MetricState, MetricVerdict } from '../../../base/model/metric.ts';
import type { PlannedCounter } from '../../../base/model/planned-metric.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { hasStageFlag } from '../../../base/model/stages.ts';
import { isStepIntervalOver } from '../../../base/model/step-interval.ts';
import type { StepProgress } from '../questions/answer.ts';

/** Returns null without a finding. A check can only make a verdict worse. */
export type Check = (rollout: Rollout, spec: PlannedCounter, metric: MetricState) => MetricVerdict | null;

/** True once suspect metrics have used up the time for which they may hold the weight. */
export const hasReachedMaxHold = ({ plan, analysis }: Rollout): boolean =>
  analysis.stepExtensionMs >= plan.timings.noDataTimeoutMs;

export const getStepProgress = (rollout: Rollout): StepProgress => {
  const { plan, step, stage } = rollout;
  const { holdOdds, rollbackOdds } = plan.analysis;
  return {
    isOver: hasStageFlag(stage, 'holdsStep') && isStepIntervalOver(rollout),
    isLastStep: step === plan.steps.length - 1,
    hasReachedMaxHold: hasReachedMaxHold(rollout),
    holdOdds,
    rollbackOdds,
  };
};
