import type { Rollout, WorkloadStage } from '../../../../base/model/rollout.ts';
import { isSplitByRouter } from '../../../../base/model/serving.ts';
import { getWorkloadKind } from '../../../../base/model/workload-kind.ts';
import { defineStage, type StageDefinition, willCanaryBecomeStable } from './stage-definition.ts';
import { describeRouterStatusWait, describeWorkloadWait, describeWriteWait, findFreshObservation } from './waits.ts';
import { cleanUpWholeReleaseStage, finishWholeReleaseStage, isHandedOverToHelm } from './whole-release.ts';

const describeRouteRestoreWait = (rollout: Rollout): string | null => {
  const writeWait = describeWriteWait(rollout);
  if (writeWait !== null) return writeWait;
  if (findFreshObservation(rollout)?.isRouteRestored !== true) return 'the route to be restored';
  // A Knative Service holds both the pod template and the traffic split. It counts as restored only once its status
  // shows that Knative has accepted the change.
  return willCanaryBecomeStable(rollout) ? describeRouterStatusWait(rollout) : null;
};

const describeCanaryDeletionWait = (rollout: Rollout): string | null => {
  const writeWait = describeWriteWait(rollout);
  if (writeWait !== null) return writeWait;
  const observation = findFreshObservation(rollout);
  return observation !== null && observation.canary === null ? null : 'the canary Deployment to be deleted';
};

/**
 * Builds the stage that restores the user's own canary Deployment. After a promotion, that Deployment keeps the new
 * version, because the old one would be a downgrade for its users.
 */
const buildCanaryRestoreStage = ({ phase, promotion }: Rollout): WorkloadStage => ({
  kind: 'give-back',
  images: phase === 'promoting' && !promotion.isUndoing ? 'released' : 'found',
});

/**
 * The stages that end every rollout. The canary Service is deleted only after the route has stopped referring to it,
 * because a route to a missing Service returns 500 (Gateway API). If the route cannot be restored, the rollout halts.
 * Any other object that is left behind causes only a warning.
 */
export const cleanupStages: readonly StageDefinition[] = [
  defineStage('restore-route', 'promote-failed', {
    shouldRun: (rollout) => isSplitByRouter(rollout) && !isHandedOverToHelm(rollout),
    intent: () => ({ kind: 'restore-route' }),
    waitingFor: describeRouteRestoreWait,
    onFailure: 'halt',
  }),
  defineStage('remove-preview', 'promote-failed', {
    shouldRun: ({ plan }) => plan.target.preview?.pod != null,
    intent: () => ({ kind: 'workload', stage: { kind: 'remove-preview' } }),
    onFailure: 'go-on',
  }),
  defineStage('remove-canary', 'promote-failed', {
    shouldRun: (rollout) => getWorkloadKind(rollout.plan.target).canarySource === 'created',
    intent: () => ({ kind: 'workload', stage: { kind: 'remove-canary' } }),
    waitingFor: describeCanaryDeletionWait,
    deadlineMs: ({ timings }) => timings.readyTimeoutMs,
    onFailure: 'go-on',
  }),
  defineStage('give-back', 'promote-failed', {
    shouldRun: ({ plan }) => getWorkloadKind(plan.target).canarySource === 'borrowed',
    intent: (rollout) => ({ kind: 'workload', stage: buildCanaryRestoreStage(rollout) }),
    getPolledOperation: buildCanaryRestoreStage,
    waitingFor: (rollout) =>
      describeWriteWait(rollout) ?? describeWorkloadWait(rollout, 'the status of the canary Deployment'),
    deadlineMs: ({ timings }) => timings.readyTimeoutMs,
    onFailure: 'go-on',
  }),
  defineStage('remove-service', 'promote-failed', {
    shouldRun: ({ plan }) => plan.target.canaryService !== null,
    intent: () => ({ kind: 'workload', stage: { kind: 'remove-service' } }),
    onFailure: 'go-on',
  }),
  defineStage('remove-companions', 'promote-failed', {
    shouldRun: ({ plan }) => plan.target.copiedResources.length > 0,
    intent: () => ({ kind: 'workload', stage: { kind: 'remove-copies' } }),
    onFailure: 'go-on',
  }),
  defineStage('release-autoscaler', 'promote-failed', {
    shouldRun: (rollout) => rollout.plan.target.autoscaler !== null && !isHandedOverToHelm(rollout),
    intent: () => ({ kind: 'workload', stage: { kind: 'release-autoscaler' } }),
    onFailure: 'go-on',
  }),
  finishWholeReleaseStage,
  cleanUpWholeReleaseStage,
  defineStage('unclaim', 'promote-failed', { intent: () => ({ kind: 'unclaim' }), onFailure: 'go-on' }),
];
