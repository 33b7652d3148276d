// Decides when the canary's new log errors are counted, and whether they fail the rollout.

import { LOGS_METRIC_NAME } from '../../../base/model/logs.ts';
import type { Reason } from '../../../base/model/reason.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { hasStageFlag } from '../../../base/model/stages.ts';
import { isStepIntervalOver } from '../../../base/model/step-interval.ts';
import { findUncountedFailures } from '../../analysis/verdicts.ts';

const isEndOfLastStep = (rollout: Rollout): boolean =>
  hasStageFlag(rollout.stage, 'holdsStep') &&
  rollout.step === rollout.plan.steps.length - 1 &&
  isStepIntervalOver(rollout);

const wereLogsReadInStage = ({ analysis, stage }: Rollout): boolean =>
  (analysis.newLogErrors?.readAt ?? -1) >= stage.since;

/** True if the last step's interval is over, and the logs have not been read since it began. */
export const needsNewLogErrors = (rollout: Rollout): boolean =>
  rollout.plan.analysis.checksNewLogErrors === true && isEndOfLastStep(rollout) && !wereLogsReadInStage(rollout);

export const findUncountedFailuresReason = (rollout: Rollout): Reason | null => {
  const text = wereLogsReadInStage(rollout) ? findUncountedFailures(rollout) : null;
  return text === null ? null : { code: 'metric-failed', metric: LOGS_METRIC_NAME, text };
};
