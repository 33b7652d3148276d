import type { Rollout, StageName, WorkloadStage } from '../../model/rollout.ts';
import { kindOf } from '../../model/workload-kind.ts';
import { cleanUpApplication, finishApplication } from './application.ts';
import {
  canaryBecomesStable,
  freshObservation,
  notWritten,
  type StageRule,
  splitsRequests,
  stage,
  unreached,
  workloadPending,
} from './rule.ts';

const describeRouteRestoreWait = (rollout: Parameters<StageRule['applies']>[0]): string | null => {
  const writeWait = notWritten(rollout);
  if (writeWait !== null) return writeWait;
  if (freshObservation(rollout)?.restored !== true) return 'the route to be restored';
  // On Knative, one object holds both the template and the traffic split. It is restored only once the router has
  // accepted it.
  return canaryBecomesStable(rollout) ? unreached(rollout) : null;
};

const describeCanaryDeletionWait = (rollout: Parameters<StageRule['applies']>[0]): string | null => {
  const writeWait = notWritten(rollout);
  if (writeWait !== null) return writeWait;
  const observation = freshObservation(rollout);
  return observation !== null && observation.canary === null ? null : 'the canary Deployment to be deleted';
};

/**
 * Builds the stage that restores the user's own canary Deployment. After a promotion it keeps the new version, because
 * the old one would be a downgrade for its users.
 */
const buildCanaryRestoreStage = ({ phase, undoes }: Rollout): WorkloadStage => ({
  kind: 'give-back',
  images: phase === 'promoting' && !undoes ? 'released' : 'found',
});

/**
 * The stages that end every rollout. The canary Service is deleted only after the route has stopped referring to it,
 * because a route to a missing Service returns 500 (Gateway API). If the route cannot be restored, the rollout halts.
 * Any other object that is left behind causes only a warning.
 */
export const cleaning: readonly StageRule[] = [
  stage('restore-route', 'promote-failed', {
    applies: splitsRequests,
    intent: () => ({ kind: 'restore-route' }),
    waitingFor: describeRouteRestoreWait,
    onFailure: 'halt',
  }),
  stage('remove-preview', 'promote-failed', {
    applies: ({ plan }) => plan.target.preview?.own != null,
    intent: () => ({ kind: 'workload', stage: { kind: 'remove-preview' } }),
    onFailure: 'go-on',
  }),
  stage('remove-canary', 'promote-failed', {
    applies: (rollout) => kindOf(rollout.plan.target).canary === 'created',
    intent: () => ({ kind: 'workload', stage: { kind: 'remove-canary' } }),
    waitingFor: describeCanaryDeletionWait,
    deadlineMs: ({ timings }) => timings.readyMs,
    onFailure: 'go-on',
  }),
  stage('give-back', 'promote-failed', {
    applies: ({ plan }) => kindOf(plan.target).canary === 'borrowed',
    intent: (rollout) => ({ kind: 'workload', stage: buildCanaryRestoreStage(rollout) }),
    watches: buildCanaryRestoreStage,
    waitingFor: (rollout) => notWritten(rollout) ?? workloadPending(rollout, 'the status of the canary Deployment'),
    deadlineMs: ({ timings }) => timings.readyMs,
    onFailure: 'go-on',
  }),
  stage('remove-service', 'promote-failed', {
    applies: ({ plan }) => plan.target.canaryService !== null,
    intent: () => ({ kind: 'workload', stage: { kind: 'remove-service' } }),
    onFailure: 'go-on',
  }),
  stage('remove-companions', 'promote-failed', {
    applies: ({ plan }) => plan.target.companions.length > 0,
    intent: () => ({ kind: 'workload', stage: { kind: 'remove-companions' } }),
    onFailure: 'go-on',
  }),
  stage('release-autoscaler', 'promote-failed', {
    applies: ({ plan }) => plan.target.autoscaler !== null,
    intent: () => ({ kind: 'workload', stage: { kind: 'release-autoscaler' } }),
    onFailure: 'go-on',
  }),
  finishApplication,
  cleanUpApplication,
  stage('unclaim', 'promote-failed', { intent: () => ({ kind: 'unclaim' }), onFailure: 'go-on' }),
];

/** True for the stages that run once all traffic is in its final place, and that only remove what the rollout added. */
export const isCleaning = (name: StageName): boolean =>
  name === 'drain' || cleaning.some((definition) => definition.name === name);
