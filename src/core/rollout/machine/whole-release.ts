import type { Rollout } from '../../../base/model/rollout.ts';
import type { WholeReleaseAdvance } from '../../../base/model/rollout-events.ts';
import { updateRollout } from '../../../base/model/update-rollout.ts';
import { toCanonicalJson } from '../../../base/util/shape.ts';
import type { Ms } from '../../../base/util/units.ts';
import { enterStageByName } from './stage.ts';

const TASK_POLL_INTERVAL_MS: Ms = 1_000;

/**
 * Records the progress of a release with the `helm` or `apply` input. The stage's write stays pending, so that the
 * release's remaining tasks run. New progress increases the state's `revision`, so that the state is saved before the
 * next task.
 */
export const recordWholeReleaseProgress = (
  rollout: Rollout,
  { progress, waitingFor, remainingMs, template, undoReason }: WholeReleaseAdvance,
  notes: readonly string[],
  now: Ms,
): Rollout => {
  const { plan, record } = rollout;
  const { taskDeadline: _previous, ...stage } = rollout.stage;
  const { revision } = rollout.effects;
  const updatedRollout: Rollout = updateRollout(rollout, {
    wholeRelease: progress,
    plan: template === undefined ? plan : { ...plan, target: { ...plan.target, template } },
    effects: {
      revision: toCanonicalJson(progress) === toCanonicalJson(rollout.wholeRelease) ? revision : revision + 1,
    },
    record: { warnings: [...record.warnings, ...notes] },
    stage: {
      ...stage,
      ...(remainingMs !== undefined && { taskDeadline: now + remainingMs }),
      countedUntil: now,
      problem: waitingFor,
      problemCode: null,
      retryAt: waitingFor === null ? now : now + TASK_POLL_INTERVAL_MS,
    },
  });
  if (undoReason === undefined) return updatedRollout;
  return enterStageByName(
    updateRollout(updatedRollout, { reason: undoReason, promotion: { isUndoing: true } }),
    'revert-stable',
    now,
  );
};
