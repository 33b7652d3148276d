import { copiedResourcesOf } from '../../../kube/objects/managed.ts';
import { hasMatch } from '../../model/cohort.ts';
import type { Rollout } from '../../model/rollout.ts';
import { weightOnly } from '../../model/traffic.ts';
import { prepareApplication } from './application.ts';
import { loadStage } from './load.ts';
import {
  canaryBecomesStable,
  freshObservation,
  notWritten,
  podsMissing,
  type StageRule,
  splitsRequests,
  stage,
  trafficWith,
  unfinished,
  unreached,
  unverified,
  workloadPending,
} from './rule.ts';
import { smoke } from './smoke.ts';
import { workflows } from './workflows.ts';

const firstReplicas = (rollout: Parameters<StageRule['applies']>[0]): number =>
  splitsRequests(rollout) ? (rollout.plan.steps[0]?.canaryReplicas ?? 1) : 0;

/** Scaled down in the moment between the check and the hold: its minimum brings it back. */
const stableShrunk = (rollout: Rollout): string | null => {
  const replicas = freshObservation(rollout)?.stable?.replicas;
  if (replicas === undefined) return 'the status of stable';
  const { stableReplicas } = rollout.plan;
  return replicas < stableReplicas ? `stable to scale back from ${replicas} to ${stableReplicas} pods` : null;
};

const hasPreviewPod = ({ plan }: Rollout): boolean => plan.target.preview?.own != null;

/** The new version beside the stable one, without a request on it yet. */
export const preparing: readonly StageRule[] = [
  stage('claim', 'refused-by-cluster', { intent: () => ({ kind: 'claim' }) }),
  // Before anything is held or counted on: a migration can take long.
  prepareApplication,
  // Before pods are counted on: from here on stable is not scaled below its start.
  stage('hold-autoscaler', 'autoscaler', {
    applies: ({ plan }) => plan.target.autoscaler !== null,
    intent: () => ({ kind: 'workload', stage: { kind: 'hold-autoscaler' } }),
    waitingFor: (rollout) => notWritten(rollout) ?? stableShrunk(rollout),
    deadlineMs: ({ timings }) => timings.readyMs,
  }),
  stage('canary-service', 'refused-by-cluster', {
    applies: ({ plan }) => plan.target.canaryService !== null,
    intent: () => ({ kind: 'workload', stage: { kind: 'canary-service' } }),
  }),
  // Before the pods that they are for.
  stage('companions', 'refused-by-cluster', {
    applies: ({ plan }) => copiedResourcesOf(plan.target, false).length > 0,
    intent: () => ({ kind: 'workload', stage: { kind: 'companions', services: false } }),
  }),
  // A quota that could not be read may have had room for the canary's Service alone. Missing data is never a pass.
  stage('scraped-services', 'refused-by-cluster', {
    applies: ({ plan }) => copiedResourcesOf(plan.target, true).length > 0,
    intent: () => ({ kind: 'workload', stage: { kind: 'companions', services: true } }),
    onFailure: 'go-on',
  }),
  // Before the canary: what is deployed last may get all traffic as soon as it is ready.
  stage('pin', 'refused-by-cluster', {
    applies: canaryBecomesStable,
    intent: () => ({ kind: 'workload', stage: { kind: 'pin' } }),
    watches: () => ({ kind: 'pin' }),
    waitingFor: unfinished,
  }),
  // Its pod starts beside the canary's.
  stage('preview', 'refused-by-cluster', {
    applies: hasPreviewPod,
    intent: () => ({ kind: 'workload', stage: { kind: 'preview' } }),
  }),
  stage('canary', 'canary-not-ready', {
    intent: (rollout) => ({ kind: 'workload', stage: { kind: 'canary', replicas: firstReplicas(rollout) } }),
    watches: (rollout) => ({ kind: 'canary', replicas: firstReplicas(rollout) }),
    waitingFor: (rollout) => notWritten(rollout) ?? podsMissing(rollout, firstReplicas(rollout)),
    deadlineMs: ({ timings }) => timings.readyMs,
  }),
  // Where pods are the weight there is none before the first step.
  { ...smoke, applies: (rollout) => splitsRequests(rollout) && smoke.applies(rollout) },
  stage('preview-ready', 'canary-not-ready', {
    applies: hasPreviewPod,
    watches: () => ({ kind: 'preview' }),
    waitingFor: (rollout) => workloadPending(rollout, 'the status of the preview pod'),
    deadlineMs: ({ timings }) => timings.readyMs,
  }),
  stage('route-entry', 'weight-not-confirmed', {
    applies: (rollout) => splitsRequests(rollout) && rollout.plan.abilities.zeroWeightEntry,
    wants: () => weightOnly(0),
    intent: () => ({ kind: 'traffic', want: weightOnly(0) }),
    // Waits for at least the router's settle time.
    waitingFor: unreached,
    deadlineMs: ({ timings }) => timings.verifyMs,
  }),
  // A controller that reverts foreign fields is found here, before any traffic was moved.
  stage('settle', 'route-changed', {
    applies: (rollout) => splitsRequests(rollout) && rollout.plan.abilities.zeroWeightEntry,
    waitingFor: (rollout, now) => {
      const over = rollout.stage.since + rollout.plan.timings.standMs;
      const observed = freshObservation(rollout);
      return now >= over && observed !== null && observed.at >= over ? null : 'the route change to settle';
    },
    deadlineMs: ({ timings }) => timings.standMs + timings.verifyMs,
  }),
  // Its pod has been ready throughout the settle time, so the proxies know it by now.
  stage('open-preview', 'weight-not-confirmed', {
    applies: ({ plan }) => plan.target.preview !== undefined && !hasMatch(plan.target),
    wants: (rollout) => trafficWith(rollout, 0),
    intent: ({ traffic }) => ({ kind: 'traffic', want: traffic.wanted }),
    // The preview is announced as open only once the router has confirmed it as far as it can.
    waitingFor: unverified,
    deadlineMs: ({ timings }) => timings.verifyMs,
  }),
  // After the preview is open, which `load-url` needs.
  loadStage,
  // When the canary can be reached by all ways that it will have.
  workflows,
  // The first weight waits until it has read the Lease: from here on the runner may die.
  stage('watchdog', 'watchdog-not-ready', {
    applies: ({ plan }) => plan.watchdog !== null,
    intent: () => ({ kind: 'watchdog' }),
    waitingFor: unfinished,
    deadlineMs: ({ timings }) => timings.readyMs,
  }),
];
