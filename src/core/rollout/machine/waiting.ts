import type { Reason } from '../../../base/model/reason.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { formatDuration } from '../../../base/util/format.ts';
import type { Ms } from '../../../base/util/units.ts';

/** True if the current step needs only a user's approval to end. */
export const isAwaitingApproval = ({ control: { approval }, step }: Rollout): boolean =>
  approval?.step === step && approval.by === null;

/** Returns a failure if the rollout has been paused for longer than `hold`, and otherwise null. */
export const checkHoldExpired = ({ control: { paused }, plan }: Rollout, now: Ms): Reason | null => {
  const { holdMs } = plan.policy;
  if (paused === null || now - paused.since < holdMs) return null;
  const text = `The rollout was paused by ${paused.by} and not resumed within ${formatDuration(holdMs)} (\`hold\`)`;
  return { code: 'hold-expired', text, metric: null };
};

/** Returns a failure if the step was not approved within the approval timeout, and otherwise null. */
export const checkApprovalTimeout = (rollout: Rollout, now: Ms): Reason | null => {
  const { timeoutMs } = rollout.plan.policy.approval;
  if (
    rollout.control.approval === null ||
    !isAwaitingApproval(rollout) ||
    now - rollout.control.approval.since < timeoutMs
  )
    return null;
  const text = `The step was not approved within ${formatDuration(timeoutMs)}`;
  return { code: 'approval-timeout', text, metric: null };
};
