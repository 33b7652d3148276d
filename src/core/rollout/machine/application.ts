import type { Rollout } from '../../../base/model/rollout.ts';
import type { ApplicationAdvance } from '../../../base/model/rollout-events.ts';
import { toCanonicalJson } from '../../../base/util/shape.ts';
import type { Ms } from '../../../base/util/units.ts';
import { enterStageByName } from './stage.ts';

const TASK_POLL_INTERVAL_MS: Ms = 1_000;

/**
 * Records the progress of a release with the `helm` or `apply` input. The stage's write stays pending, so that the
 * release's remaining tasks run. New progress increases the state's `revision`, so that the state is saved before the
 * next task.
 */
export const recordApplicationProgress = (
  rollout: Rollout,
  { progress, waitingFor, template, undoes }: ApplicationAdvance,
  notes: readonly string[],
  now: Ms,
): Rollout => {
  const { plan, stage, revision, warnings } = rollout;
  const updatedRollout: Rollout = {
    ...rollout,
    application: progress,
    plan: template === undefined ? plan : { ...plan, target: { ...plan.target, template } },
    revision: toCanonicalJson(progress) === toCanonicalJson(rollout.application) ? revision : revision + 1,
    warnings: [...warnings, ...notes],
    stage: {
      ...stage,
      countedUntil: now,
      trouble: waitingFor,
      troubleCode: null,
      retryAt: waitingFor === null ? now : now + TASK_POLL_INTERVAL_MS,
    },
  };
  if (undoes === undefined) return updatedRollout;
  return enterStageByName({ ...updatedRollout, reason: undoes, undoes: true }, 'revert-stable', now);
};
