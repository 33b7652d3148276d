import type { Rollout } from '../../../base/model/rollout.ts';
import type { RolloutEvent } from '../../../base/model/rollout-events.ts';
import { hasStageFlag } from '../../../base/model/stages.ts';

const findCanaryFailureReason = ({ stage, observation }: Rollout): string | null =>
  hasStageFlag(stage, 'reportsCanaryStartErrors') ? (observation?.canary?.startFailure ?? null) : null;

/** Returns why the canary's pods fail to start, or null while they are starting normally. The text is untrusted. */
export const findCanaryStartError = (rollout: Rollout): string | null =>
  findCanaryFailureReason(rollout) === null ? null : (rollout.observation?.canary?.problem ?? null);

/**
 * Returns a log line if the canary has begun to fail for a new reason, and otherwise null. Further restarts or pods
 * with the same reason are not logged.
 */
export const describeNewCanaryStartError = (before: Rollout, event: RolloutEvent, after: Rollout): string | null => {
  const problem = findCanaryStartError(after);
  if (
    event.kind !== 'observed' ||
    problem === null ||
    findCanaryFailureReason(after) === findCanaryFailureReason(before)
  )
    return null;
  return `The canary is failing to start: ${problem}`;
};
