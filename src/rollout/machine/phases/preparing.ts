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

const getInitialCanaryReplicas = (rollout: Parameters<StageRule['applies']>[0]): number =>
  splitsRequests(rollout) ? (rollout.plan.steps[0]?.canaryReplicas ?? 1) : 0;

/**
 * Describes the wait for stable to regain its replicas, or returns null. Its autoscaler may have scaled it down between
 * pre-flight and pinning, and the pinned minimum scales it back up.
 */
const describeStableScaleUpWait = (rollout: Rollout): string | null => {
  const replicas = freshObservation(rollout)?.stable?.replicas;
  if (replicas === undefined) return 'the status of stable';
  const { stableReplicas } = rollout.plan;
  return replicas < stableReplicas ? `stable to scale back from ${replicas} to ${stableReplicas} pods` : null;
};

const hasPreviewPod = ({ plan }: Rollout): boolean => plan.target.preview?.own != null;

/** The stages that start the new version next to stable, before it gets any user traffic. */
export const preparing: readonly StageRule[] = [
  stage('claim', 'refused-by-cluster', { intent: () => ({ kind: 'claim' }) }),
  // The application is prepared before the autoscaler is pinned, because a migration can take a long time.
  prepareApplication,
  // The autoscaler is pinned before the rollout relies on stable's pods. From here on, stable is not scaled below its
  // initial size.
  stage('hold-autoscaler', 'autoscaler', {
    applies: ({ plan }) => plan.target.autoscaler !== null,
    intent: () => ({ kind: 'workload', stage: { kind: 'hold-autoscaler' } }),
    waitingFor: (rollout) => notWritten(rollout) ?? describeStableScaleUpWait(rollout),
    deadlineMs: ({ timings }) => timings.readyMs,
  }),
  stage('canary-service', 'refused-by-cluster', {
    applies: ({ plan }) => plan.target.canaryService !== null,
    intent: () => ({ kind: 'workload', stage: { kind: 'canary-service' } }),
  }),
  // The copied objects, such as NetworkPolicies, must exist before the canary's pods start.
  stage('companions', 'refused-by-cluster', {
    applies: ({ plan }) => copiedResourcesOf(plan.target, false).length > 0,
    intent: () => ({ kind: 'workload', stage: { kind: 'companions', services: false } }),
  }),
  // Copying these Services may fail, because a quota that could not be read may allow only the canary's own Service.
  // Continuing is safe, because missing data never passes the analysis.
  stage('scraped-services', 'refused-by-cluster', {
    applies: ({ plan }) => copiedResourcesOf(plan.target, true).length > 0,
    intent: () => ({ kind: 'workload', stage: { kind: 'companions', services: true } }),
    onFailure: 'go-on',
  }),
  // Traffic is pinned before the canary is deployed, because the latest revision may otherwise get all traffic as soon
  // as it is ready.
  stage('pin', 'refused-by-cluster', {
    applies: canaryBecomesStable,
    intent: () => ({ kind: 'workload', stage: { kind: 'pin' } }),
    watches: () => ({ kind: 'pin' }),
    waitingFor: unfinished,
  }),
  // The preview pod is created here, so that it starts in parallel with the canary's pods.
  stage('preview', 'refused-by-cluster', {
    applies: hasPreviewPod,
    intent: () => ({ kind: 'workload', stage: { kind: 'preview' } }),
  }),
  stage('canary', 'canary-not-ready', {
    intent: (rollout) => ({ kind: 'workload', stage: { kind: 'canary', replicas: getInitialCanaryReplicas(rollout) } }),
    watches: (rollout) => ({ kind: 'canary', replicas: getInitialCanaryReplicas(rollout) }),
    waitingFor: (rollout) => notWritten(rollout) ?? podsMissing(rollout, getInitialCanaryReplicas(rollout)),
    deadlineMs: ({ timings }) => timings.readyMs,
  }),
  // With `route: replicas`, the canary has no pod to test before the first step.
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
    // The router's settle time is not awaited here, because the next stage waits at least that long.
    waitingFor: unreached,
    deadlineMs: ({ timings }) => timings.verifyMs,
  }),
  // This wait detects a controller that reverts the route change, before any traffic has moved.
  stage('settle', 'route-changed', {
    applies: (rollout) => splitsRequests(rollout) && rollout.plan.abilities.zeroWeightEntry,
    waitingFor: (rollout, now) => {
      const settledAt = rollout.stage.since + rollout.plan.timings.standMs;
      const observation = freshObservation(rollout);
      return now >= settledAt && observation !== null && observation.at >= settledAt
        ? null
        : 'the route change to settle';
    },
    deadlineMs: ({ timings }) => timings.standMs + timings.verifyMs,
  }),
  // The preview pod has been ready throughout the settle time, so the proxies know its endpoint.
  stage('open-preview', 'weight-not-confirmed', {
    applies: ({ plan }) => plan.target.preview !== undefined && !hasMatch(plan.target),
    wants: (rollout) => trafficWith(rollout, 0),
    intent: ({ traffic }) => ({ kind: 'traffic', want: traffic.wanted }),
    // The preview is announced as open only once the router has confirmed it as far as it can.
    waitingFor: unverified,
    deadlineMs: ({ timings }) => timings.verifyMs,
  }),
  // The load test runs after the preview is open, because `load-url` reaches the canary through it.
  loadStage,
  // The workflow checks run once every way of reaching the canary is in place.
  workflows,
  // The first weight waits until the watchdog has read the Lease. From then on, the rollout is safe even if the runner
  // dies.
  stage('watchdog', 'watchdog-not-ready', {
    applies: ({ plan }) => plan.watchdog !== null,
    intent: () => ({ kind: 'watchdog' }),
    waitingFor: unfinished,
    deadlineMs: ({ timings }) => timings.readyMs,
  }),
];
