// The last stage of a promotion, which reads stable back after the rollout's last write.

import type { Reason } from '../../../../base/model/reason.ts';
import type { Rollout } from '../../../../base/model/rollout.ts';
import { describeStableWorkload } from '../../../../base/model/workload-kind.ts';
import { defineStage, type StageDefinition, willCanaryBecomeStable } from './stage-definition.ts';
import { findFreshObservation } from './waits.ts';

/**
 * Stable was checked when it was updated, but the release's later tasks or another client may have changed it since.
 */
export const verifyStableStage: StageDefinition = defineStage('verify-stable', 'promote-failed', {
  shouldRun: ({ promotion }) => !promotion.isUndoing,
  waitingFor: (rollout) => (findFreshObservation(rollout) === null ? 'the status of stable' : null),
  onFailure: 'halt',
});

/** Returns null if the last poll found the analysed version in stable. */
const describeStableMismatch = (rollout: Rollout): string | null => {
  const { observation, plan } = rollout;
  const name = describeStableWorkload(plan.target);
  const stable = willCanaryBecomeStable(rollout) ? observation?.canary : observation?.stable;
  if (stable == null) return `${name} was deleted after the promotion`;
  if (stable.hasNewVersion === true) return null;
  const text = `${name} was changed after the promotion, and does not run the analysed version`;
  // A Knative revision never changes, so its images say nothing about the Service's new template.
  if (willCanaryBecomeStable(rollout)) return text;
  return `${text}. It runs ${stable.images.map(({ image }) => image).join(', ')}`;
};

const findIncompleteReleaseReason = ({ wholeRelease, observation }: Rollout): Reason | null => {
  const text = observation?.brokenPath;
  return text === undefined ? (wholeRelease?.failure ?? null) : { code: 'release-incomplete', text, metric: null };
};

/** Returns why a promotion that has passed all its stages is no success, or null if it is one. */
export const findFailureAfterPromotion = (rollout: Rollout): Reason | null => {
  const taskFailure = findIncompleteReleaseReason(rollout);
  const mismatch = describeStableMismatch(rollout);
  if (mismatch === null) return taskFailure;
  const text = taskFailure === null ? mismatch : `${mismatch}. ${taskFailure.text}`;
  return { code: 'stable-not-updated', text, metric: null };
};

/** True if the rollout halted because stable, when it was read back, had another version than the analysed one. */
export const wasStableChangedAfterPromotion = ({ stage, reason }: Rollout): boolean =>
  stage.name === 'verify-stable' && reason?.code === 'stable-not-updated';

/**
 * True if the rollout halted after its cleanup, because stable was changed or the rest of the release failed. Such a
 * rollout cannot be reopened, so the next run starts from scratch.
 */
export const hasHaltedAfterCleanup = (rollout: Rollout): boolean => {
  const { phase, stage, reason } = rollout;
  if (phase !== 'halted') return false;
  if (wasStableChangedAfterPromotion(rollout)) return true;
  const isAtEnd = stage.name === 'verify-stable' && reason?.code === 'release-incomplete';
  return isAtEnd && findIncompleteReleaseReason(rollout) !== null;
};
