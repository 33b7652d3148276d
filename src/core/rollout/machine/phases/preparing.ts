import { listCopiedResources } from '../../../../base/kube/managed.ts';
import { hasMatchStep } from '../../../../base/model/matched-users.ts';
import type { Rollout } from '../../../../base/model/rollout.ts';
import { isSplitByRouter } from '../../../../base/model/serving.ts';
import { toTrafficSplit } from '../../../../base/model/traffic.ts';
import { loadStage } from './load.ts';
import { smokeStage } from './smoke.ts';
import { buildDesiredTraffic, defineStage, type StageDefinition, willCanaryBecomeStable } from './stage-definition.ts';
import {
  describeCanaryPodsWait,
  describeRouterStatusWait,
  describeWeightWait,
  describeWorkloadWait,
  describeWriteOrWorkloadWait,
  describeWriteWait,
  findFreshObservation,
} from './waits.ts';
import { prepareWholeReleaseStage } from './whole-release.ts';
import { workflowsStage } from './workflows.ts';

const getInitialCanaryReplicas = (rollout: Rollout): number =>
  isSplitByRouter(rollout) ? (rollout.plan.steps[0]?.canaryReplicas ?? 1) : 0;

/**
 * Describes the wait for stable to regain its replicas, or returns null. Its autoscaler may have scaled it down after
 * pre-flight, before the rollout raised the autoscaler's minimum.
 */
const describeStableScaleUpWait = (rollout: Rollout): string | null => {
  const replicas = findFreshObservation(rollout)?.stable?.replicas;
  if (replicas === undefined) return 'the status of stable';
  const { stableReplicas } = rollout.plan;
  return replicas < stableReplicas ? `stable to scale back from ${replicas} to ${stableReplicas} pods` : null;
};

const hasPreviewPod = ({ plan }: Rollout): boolean => plan.target.preview?.pod != null;

/** The stages that start the new version next to stable, before it gets any user traffic. */
export const preparingStages: readonly StageDefinition[] = [
  defineStage('claim', 'refused-by-cluster', { intent: () => ({ kind: 'claim' }) }),
  // The release's preparation, which includes its migration Job, runs before the minimum of stable's autoscaler is
  // raised. A migration can take a long time, and stable could not scale down throughout.
  prepareWholeReleaseStage,
  // The autoscaler's minimum is raised before the rollout relies on stable's pods. From this stage on, stable is not
  // scaled below its initial size.
  defineStage('hold-autoscaler', 'autoscaler', {
    shouldRun: ({ plan }) => plan.target.autoscaler !== null,
    intent: () => ({ kind: 'workload', stage: { kind: 'hold-autoscaler' } }),
    waitingFor: (rollout) => describeWriteWait(rollout) ?? describeStableScaleUpWait(rollout),
    deadlineMs: ({ timings }) => timings.readyTimeoutMs,
  }),
  defineStage('canary-service', 'refused-by-cluster', {
    shouldRun: ({ plan }) => plan.target.canaryService !== null,
    intent: () => ({ kind: 'workload', stage: { kind: 'canary-service' } }),
  }),
  // The objects that are copied for the canary, such as NetworkPolicies, must exist before the canary's pods start.
  defineStage('companions', 'refused-by-cluster', {
    shouldRun: ({ plan }) => listCopiedResources(plan.target, false).length > 0,
    intent: () => ({ kind: 'workload', stage: { kind: 'copies', services: false } }),
  }),
  // This stage gives the canary a copy of each Service through which stable's pods are scraped. That may fail on a
  // ResourceQuota that pre-flight could not read. Continuing is safe, because missing metric data never passes the
  // analysis.
  defineStage('scraped-services', 'refused-by-cluster', {
    shouldRun: ({ plan }) => listCopiedResources(plan.target, true).length > 0,
    intent: () => ({ kind: 'workload', stage: { kind: 'copies', services: true } }),
    onFailure: 'go-on',
  }),
  // On Knative, traffic is pinned to the stable revision before the canary is deployed. Otherwise the canary, as the
  // latest revision, may get all traffic as soon as it is ready.
  defineStage('pin', 'refused-by-cluster', {
    shouldRun: willCanaryBecomeStable,
    intent: () => ({ kind: 'workload', stage: { kind: 'pin' } }),
    getPolledOperation: () => ({ kind: 'pin' }),
    waitingFor: describeWriteOrWorkloadWait,
  }),
  // The pod for the `preview` input is created in this stage, so that it starts in parallel with the canary's pods.
  defineStage('preview', 'refused-by-cluster', {
    shouldRun: hasPreviewPod,
    intent: () => ({ kind: 'workload', stage: { kind: 'preview' } }),
  }),
  defineStage('canary', 'canary-not-ready', {
    intent: (rollout) => ({ kind: 'workload', stage: { kind: 'canary', replicas: getInitialCanaryReplicas(rollout) } }),
    getPolledOperation: (rollout) => ({ kind: 'canary', replicas: getInitialCanaryReplicas(rollout) }),
    waitingFor: (rollout) =>
      describeWriteWait(rollout) ?? describeCanaryPodsWait(rollout, getInitialCanaryReplicas(rollout)),
    deadlineMs: ({ timings }) => timings.readyTimeoutMs,
  }),
  // With `route: replicas`, the canary has no pod to test before the first step.
  { ...smokeStage, shouldRun: (rollout) => isSplitByRouter(rollout) && smokeStage.shouldRun(rollout) },
  defineStage('preview-ready', 'canary-not-ready', {
    shouldRun: hasPreviewPod,
    getPolledOperation: () => ({ kind: 'preview' }),
    waitingFor: (rollout) => describeWorkloadWait(rollout, 'the status of the preview pod'),
    deadlineMs: ({ timings }) => timings.readyTimeoutMs,
  }),
  defineStage('route-entry', 'weight-not-confirmed', {
    shouldRun: (rollout) => isSplitByRouter(rollout) && rollout.plan.capabilities.allowsZeroWeight,
    desiredTraffic: () => toTrafficSplit(0),
    intent: () => ({ kind: 'traffic', desired: toTrafficSplit(0) }),
    // This stage does not wait for the router's proxies to apply the route change, because the next stage waits at
    // least that long.
    waitingFor: describeRouterStatusWait,
    deadlineMs: ({ timings }) => timings.verifyTimeoutMs,
  }),
  // This stage waits to see whether a controller reverts the route change, so that the rollout finds out before any
  // traffic has moved.
  defineStage('settle', 'route-changed', {
    shouldRun: (rollout) => isSplitByRouter(rollout) && rollout.plan.capabilities.allowsZeroWeight,
    waitingFor: (rollout, now) => {
      const settledAt = rollout.stage.since + rollout.plan.timings.gitOpsRevertWaitMs;
      const observation = findFreshObservation(rollout);
      return now >= settledAt && observation !== null && observation.polledAt >= settledAt
        ? null
        : 'the route change to settle';
    },
    deadlineMs: ({ timings }) => timings.gitOpsRevertWaitMs + timings.verifyTimeoutMs,
  }),
  // The route rule for `preview` is added after the `settle` stage. The preview pod has been ready throughout that
  // wait, so the router's proxies know its endpoint.
  defineStage('open-preview', 'weight-not-confirmed', {
    shouldRun: ({ plan }) => plan.target.preview !== undefined && !hasMatchStep(plan.target),
    desiredTraffic: (rollout) => buildDesiredTraffic(rollout, 0),
    intent: ({ traffic }) => ({ kind: 'traffic', desired: traffic.desired }),
    // The route rule for `preview` is announced as working only once the router has confirmed it as far as it can.
    waitingFor: describeWeightWait,
    deadlineMs: ({ timings }) => timings.verifyTimeoutMs,
  }),
  // The load test runs after the route rule for `preview` is added, because `load-url` reaches the canary through that
  // rule.
  loadStage,
  // The workflow checks run last, so that they can use the canary's Service and the route rule for `preview`.
  workflowsStage,
  // The canary gets its first traffic only after the watchdog Job has read the rollout's Lease. From then on, the
  // watchdog returns traffic to stable if the runner dies.
  defineStage('watchdog', 'watchdog-not-ready', {
    shouldRun: ({ plan }) => plan.watchdog !== null,
    intent: () => ({ kind: 'watchdog' }),
    waitingFor: describeWriteOrWorkloadWait,
    deadlineMs: ({ timings }) => timings.readyTimeoutMs,
  }),
];
