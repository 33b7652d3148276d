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

const restored = (rollout: Parameters<StageRule['applies']>[0]): string | null => {
  const unwritten = notWritten(rollout);
  if (unwritten !== null) return unwritten;
  if (freshObservation(rollout)?.restored !== true) return 'the route to be restored';
  // What is deployed and what splits it are one object, which is whole again when the router has taken it.
  return canaryBecomesStable(rollout) ? unreached(rollout) : null;
};

const canaryLeft = (rollout: Parameters<StageRule['applies']>[0]): string | null => {
  const unwritten = notWritten(rollout);
  if (unwritten !== null) return unwritten;
  const observed = freshObservation(rollout);
  return observed !== null && observed.canary === null ? null : 'the canary Deployment to be deleted';
};

/** After a promotion the pair keeps the version that stable has now: the old one beside it would be a step back for its users. */
const givenBack = ({ phase, undoes }: Rollout): WorkloadStage => ({
  kind: 'give-back',
  images: phase === 'promoting' && !undoes ? 'released' : 'found',
});

/**
 * The end of every rollout. The Service goes last, and only after the route names it no more: a route to a missing
 * Service answers 500 (Gateway API). A route that cannot be put back stops here; what else stays behind is a warning.
 */
export const cleaning: readonly StageRule[] = [
  stage('restore-route', 'promote-failed', {
    applies: splitsRequests,
    intent: () => ({ kind: 'restore-route' }),
    waitingFor: restored,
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
    waitingFor: canaryLeft,
    deadlineMs: ({ timings }) => timings.readyMs,
    onFailure: 'go-on',
  }),
  stage('give-back', 'promote-failed', {
    applies: ({ plan }) => kindOf(plan.target).canary === 'borrowed',
    intent: (rollout) => ({ kind: 'workload', stage: givenBack(rollout) }),
    watches: givenBack,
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

/** Whether all traffic is where it belongs, so that only what was added is left to remove. */
export const isCleaning = (name: StageName): boolean => name === 'drain' || cleaning.some((rule) => rule.name === name);
