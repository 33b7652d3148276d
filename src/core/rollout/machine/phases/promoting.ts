import { formatMissingPodsWarning } from '../../../../base/kube/mostly-ready.ts';
import { findMissingPods, type Observation } from '../../../../base/model/observation.ts';
import { getNewVersionReplicas, type Plan } from '../../../../base/model/plan.ts';
import type { Rollout, WorkloadStage } from '../../../../base/model/rollout.ts';
import { isCanaryAnalysedAtFullLoad, isStableUpdatedUnderTraffic } from '../../../../base/model/serving.ts';
import { withWarnings } from '../../../../base/model/update-rollout.ts';
import { ALL_TRAFFIC, type Ms } from '../../../../base/util/units.ts';
import { describeDrainWait } from '../drain.ts';
import { describeWaitForMetricsAtWeight } from '../first-scrape.ts';
import { describeStableAutoscalerWait } from '../sizing.ts';
import { cleanupStages } from './cleaning.ts';
import { controlStages } from './control.ts';
import { disruptionStage } from './disruption.ts';
import { failoverStages } from './failover.ts';
import { computeCanaryWeightAfterFailedPromotion, getFullCanarySize, isStableDeployedByUser } from './in-place.ts';
import { recheckStage } from './recheck.ts';
import {
  buildDesiredTraffic,
  defineStage,
  hasCanaryAutoscaler,
  needsStableUpdate,
  type StageDefinition,
} from './stage-definition.ts';
import { shouldReturnTrafficInSteps, trafficReturnStages } from './traffic-return.ts';
import { verifyStableStage } from './verify-stable.ts';
import { describeCanaryPodsWait, describeWeightWait, describeWriteWait, findFreshObservation } from './waits.ts';
import { getWholeReleaseStageTimeoutMs, helmHandoverStages, isHandedOverToHelm } from './whole-release.ts';

/** True if all traffic moves to the canary before stable is updated. */
const shouldCanaryTakeAllTraffic = ({ plan }: Rollout): boolean => !isStableUpdatedUnderTraffic(plan);

const buildRevertStableStage = ({ plan }: Rollout): WorkloadStage => ({
  kind: 'revert-stable',
  images: plan.fromImages,
  template: plan.stableTemplateHash,
});

// The timeout for stable's rolling update grows with its replicas, because the update may start its pods one at a time.
// The canary serves all users meanwhile, and the Deployment's own progress deadline detects a stuck update.
const getRollingUpdateTimeoutMs = (plan: Plan): Ms =>
  plan.timings.readyTimeoutMs * Math.max(1, getNewVersionReplicas(plan));

const HELM_ROLLBACK_MS: Ms = 10 * 60_000;

const describeStableRolloutWait = (rollout: Rollout): string | null => {
  const observation = findFreshObservation(rollout);
  if (observation === null) return 'the status of stable';
  if (observation.progress === null) return 'stable';
  return observation.progress.kind === 'pending' ? observation.progress.waitingFor : null;
};

/** True if stable's update is over, or if `stable-ready` has only its last pods to wait for. */
export const isStableUpdated = (observation: Observation | null): boolean =>
  observation?.progress?.kind === 'done' || findMissingPods(observation?.progress) !== null;

/** Warns if the stage that has just ended stopped waiting for stable's last pods. */
export const withMissingPodsWarning = (rollout: Rollout): Rollout => {
  const progress = findFreshObservation(rollout)?.progress;
  if (progress?.kind !== 'done' || progress.missingPods === undefined) return rollout;
  return withWarnings(rollout, formatMissingPodsWarning('Stable', progress.missingPods.text));
};

/** Warns if the user's deploy step has changed more of stable's pods than the analysed image. */
export const withUntestedChangesWarning = (rollout: Rollout): Rollout => {
  const progress = findFreshObservation(rollout)?.progress;
  if (!isStableDeployedByUser(rollout) || progress?.kind !== 'done' || progress.untestedChanges === undefined)
    return rollout;
  const warning = `Your deploy step changed more than the image, and the canary did not test that: ${progress.untestedChanges}. To test such changes, use \`apply\` with \`until: verdict\``;
  return rollout.record.warnings.includes(warning) ? rollout : withWarnings(rollout, warning);
};

/**
 * The stages of a promotion: the canary is analysed with all traffic, stable is updated, and the traffic returns. From
 * `commit` on there is no automatic rollback. A failure then halts the rollout, and the healthy version keeps serving.
 * With `promote-at: last-step`, the canary keeps its last weight, and stable serves the rest during its rolling update.
 */
export const promotingStages: readonly StageDefinition[] = [
  defineStage('capacity', 'canary-not-ready', {
    shouldRun: (rollout) =>
      shouldCanaryTakeAllTraffic(rollout) &&
      (hasCanaryAutoscaler(rollout) ||
        (rollout.plan.steps.at(-1)?.canaryReplicas ?? 0) < getFullCanarySize(rollout) ||
        (rollout.observation?.canary?.replicas ?? 0) < getFullCanarySize(rollout)),
    intent: (rollout) => ({ kind: 'workload', stage: { kind: 'canary', replicas: getFullCanarySize(rollout) } }),
    getPolledOperation: (rollout) => ({ kind: 'canary', replicas: getFullCanarySize(rollout) }),
    waitingFor: (rollout) => describeWriteWait(rollout) ?? describeCanaryPodsWait(rollout, getFullCanarySize(rollout)),
    deadlineMs: ({ timings }) => timings.readyTimeoutMs,
  }),
  defineStage('all-traffic', 'weight-not-confirmed', {
    shouldRun: shouldCanaryTakeAllTraffic,
    desiredTraffic: (rollout) => buildDesiredTraffic(rollout, ALL_TRAFFIC),
    intent: ({ traffic }) => ({ kind: 'traffic', desired: traffic.desired }),
    waitingFor: describeWeightWait,
    deadlineMs: ({ timings }) => timings.verifyTimeoutMs,
  }),
  defineStage('full-load', 'metric-no-data', {
    shouldRun: ({ plan }) => isCanaryAnalysedAtFullLoad(plan),
    waitingFor: describeWaitForMetricsAtWeight,
    deadlineMs: () => Number.POSITIVE_INFINITY,
  }),
  recheckStage,
  disruptionStage,
  ...controlStages,
  defineStage('commit', 'promote-failed', { intent: () => ({ kind: 'commit' }), onFailure: 'halt' }),
  defineStage('update-stable', 'promote-failed', {
    shouldRun: needsStableUpdate,
    intent: () => ({ kind: 'workload', stage: { kind: 'update-stable' } }),
    deadlineMs: (plan) => getWholeReleaseStageTimeoutMs(plan),
    onFailure: 'halt',
  }),
  // After `until: promotion`, the user's deploy step updates stable. The next two stages read stable and wait for that
  // update. The normal sequence of stages skips them.
  defineStage('read-stable', 'stable-not-updated', {
    getPolledOperation: () => ({ kind: 'update-stable' }),
    waitingFor: () => 'the status of stable',
    deadlineMs: ({ timings }) => timings.readyTimeoutMs,
    onFailure: 'halt',
  }),
  defineStage('await-stable', 'stable-not-updated', {
    getPolledOperation: () => ({ kind: 'update-stable' }),
    waitingFor: (rollout) =>
      isStableUpdated(findFreshObservation(rollout)) ? null : describeStableRolloutWait(rollout),
    deadlineMs: ({ timings }) => timings.readyTimeoutMs,
    onFailure: 'halt',
  }),
  ...failoverStages,
  defineStage('stable-ready', 'promote-failed', {
    shouldRun: needsStableUpdate,
    getPolledOperation: () => ({ kind: 'update-stable' }),
    waitingFor: (rollout, now) => describeStableRolloutWait(rollout) ?? describeStableAutoscalerWait(rollout, now),
    deadlineMs: getRollingUpdateTimeoutMs,
    onFailure: 'halt',
  }),
  // This stage undoes a promotion, and is not part of the normal sequence. If the user has already deployed a hotfix to
  // stable, the stage keeps the hotfix and waits for its rolling update.
  defineStage('revert-stable', 'promote-failed', {
    intent: (rollout) =>
      isStableDeployedByUser(rollout) ? null : { kind: 'workload', stage: buildRevertStableStage(rollout) },
    getPolledOperation: buildRevertStableStage,
    waitingFor: (rollout, now) => describeStableRolloutWait(rollout) ?? describeStableAutoscalerWait(rollout, now),
    deadlineMs: (plan) =>
      getRollingUpdateTimeoutMs(plan) + (plan.target.wholeRelease?.helm === undefined ? 0 : HELM_ROLLBACK_MS),
    onFailure: 'halt',
  }),
  ...trafficReturnStages,
  ...helmHandoverStages,
  defineStage('drain', 'promote-failed', {
    shouldRun: (rollout) =>
      needsStableUpdate(rollout) && !(isHandedOverToHelm(rollout) && shouldReturnTrafficInSteps(rollout)),
    waitingFor: (rollout, now) => describeDrainWait(rollout, now),
    deadlineMs: () => Number.POSITIVE_INFINITY,
    onFailure: 'go-on',
  }),
  ...cleanupStages,
  verifyStableStage,
];

/**
 * The stages that run after a promotion has failed. All traffic moves to the canary, which is known to be good, and
 * then the rollout halts. With `promote-at: last-step`, the canary first gets the weight that its pods can serve, and
 * the rest once it has scaled up.
 */
export const fallbackToCanaryStages: readonly StageDefinition[] = [
  defineStage('keep-canary', 'promote-failed', {
    desiredTraffic: (rollout) => buildDesiredTraffic(rollout, computeCanaryWeightAfterFailedPromotion(rollout)),
    intent: ({ traffic }) => ({ kind: 'traffic', desired: traffic.desired }),
    waitingFor: describeWeightWait,
    deadlineMs: ({ timings }) => timings.verifyTimeoutMs,
    onFailure: 'halt',
  }),
  defineStage('keep-capacity', 'canary-not-ready', {
    intent: (rollout) => ({ kind: 'workload', stage: { kind: 'canary', replicas: getFullCanarySize(rollout) } }),
    getPolledOperation: (rollout) => ({ kind: 'canary', replicas: getFullCanarySize(rollout) }),
    waitingFor: (rollout) => describeWriteWait(rollout) ?? describeCanaryPodsWait(rollout, getFullCanarySize(rollout)),
    deadlineMs: ({ timings }) => timings.readyTimeoutMs,
    onFailure: 'halt',
  }),
];
