// Answers questions about a rollout for reports and commands, without any I/O.

export { isTotalInDoubt } from '../analysis/samples.ts';
export { findWhyNotAnalysed, findWhyPlanCannotAnalyse } from './machine/analysed.ts';
export { formatAllTrafficPhrase, formatPlanAllTrafficPhrase } from './machine/bypass-traffic.ts';
export {
  canUndoPromotion,
  findCommandRejection,
  isAtUserDeployStep,
} from './machine/commands.ts';
export { describeAllMetrics } from './machine/describe-metrics.ts';
export { findCanaryStartError } from './machine/describe-pods.ts';
export { findUntilGateProblem, formatUntilGate, isAtUntilGate } from './machine/gates.ts';
export { getFailedCanaryExpiry } from './machine/held-canary.ts';
export { isStableDeployedByUser } from './machine/phases/in-place.ts';
export { hasHaltedAfterCleanup, wasStableChangedAfterPromotion } from './machine/phases/verify-stable.ts';
export { getCheckDeadline } from './machine/phases/workflows.ts';
export { reopenSavedRollout } from './machine/reopen.ts';
export { hasStepEndedUnanalysed, hasStepPassedWithoutData } from './machine/steps.ts';
export { isAboutTrafficPath, listRolloutTrafficWarnings } from './machine/traffic-warnings.ts';
export { isStableUnableToTakeTraffic } from './machine/transitions.ts';
export { findWaitDeadline, isWaitNoticeable, type WaitDeadline } from './machine/wait-deadline.ts';
export { isAwaitingApproval } from './machine/waiting.ts';
