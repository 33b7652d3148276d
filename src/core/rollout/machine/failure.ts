// Detects the failures for which a rollout is rolled back or halted.

import { isSameImage } from '../../../base/kube/image-name.ts';
import { doesCanaryServeUsers } from '../../../base/model/matched-users.ts';
import type { Observation, VersionStatus } from '../../../base/model/observation.ts';
import type { Reason, ReasonCode } from '../../../base/model/reason.ts';
import { isControlDeployed } from '../../../base/model/recheck.ts';
import { RETRY_NEVER, type Rollout } from '../../../base/model/rollout.ts';
import { isSplitByRouter, isStableOnOldVersion, isStableUpdatedInPlace } from '../../../base/model/serving.ts';
import { getStageProperties, hasStageFlag } from '../../../base/model/stages.ts';
import { isWithdrawingCanary } from '../../../base/model/until-verdict.ts';
import { describeCanaryWorkload, describeStableWorkload, getWorkloadKind } from '../../../base/model/workload-kind.ts';
import { formatDuration, formatPodCount } from '../../../base/util/format.ts';
import type { Ms } from '../../../base/util/units.ts';
import { isCanaryDownAndStableUp, isStableDownWithTraffic } from './phases/in-place.ts';
import { checkLoadTestFailure } from './phases/load.ts';
import { findSmokeTestResult } from './phases/smoke.ts';
import type { StageDefinition } from './phases/stage-definition.ts';
import { findFreshObservation } from './phases/waits.ts';
import { getTimeWithoutReleaseProgressMs } from './phases/whole-release.ts';
import { findCheckFailureReason } from './phases/workflows.ts';
import { checkOomKill, checkPodAnalysis } from './pods.ts';
import { findStageDefinition } from './stage.ts';
import { findMetricFailure } from './step-gate.ts';
import { findDriftedCanaryImage, findDriftedStableImage } from './tag-drift.ts';
import { checkApprovalTimeout, checkHoldExpired } from './waiting.ts';

const createFailureReason = (code: ReasonCode, text: string, metric: string | null = null): Reason => ({
  code,
  text,
  metric,
});

/**
 * Returns why the rollout cannot continue, or null. Timeouts and changes by other clients are checked first, then
 * health and analysis, and finally the current stage's own errors.
 */
export const findRolloutFailure = (rollout: Rollout, now: Ms): Reason | null => {
  const definition = findStageDefinition(rollout);
  if (definition === null) return null;
  if (isWithdrawingCanary(rollout)) return checkStageFailure(rollout, definition, now);
  if (rollout.promotion.committedAt === null) {
    const interruption =
      checkRolloutTimeout(rollout, now) ??
      checkHoldExpired(rollout, now) ??
      checkApprovalTimeout(rollout, now) ??
      checkExternalChanges(rollout);
    if (interruption !== null) return interruption;
  }
  return (
    // An OOM kill comes first, because it also shows as unready pods and failed requests.
    checkOomKill(rollout) ??
    checkVersionHealth(rollout) ??
    checkSmokeTestResult(rollout) ??
    checkLoadTestFailure(rollout, now) ??
    checkAnalysisVerdict(rollout, now) ??
    findCheckFailureReason(rollout, now) ??
    checkStageFailure(rollout, definition, now)
  );
};

const checkRolloutTimeout = (rollout: Rollout, now: Ms): Reason | null => {
  const { timeoutMs } = rollout.plan.timings;
  // Time spent paused between jobs does not count towards `timeout`, because the `hold` input already limits it.
  if (now - rollout.record.startedAt - rollout.control.pausedBetweenJobsMs < timeoutMs) return null;
  return createFailureReason('timeout', `The rollout exceeded its timeout of ${formatDuration(timeoutMs)}`);
};

/**
 * True until the rollout has pinned the minimum of stable's autoscaler. Until then, a scale-down of stable is not a
 * failure: the autoscaler may cause it, and pinning the minimum restores the replicas.
 */
const isAutoscalerMinimumNotYetPinned = ({ plan, phase, stage }: Rollout): boolean =>
  plan.target.autoscaler !== null && phase === 'preparing' && hasStageFlag(stage, 'precedesAutoscalerPin');

/** True if the user's own canary Deployment has a different image than the one being released. */
const hasUnexpectedCanaryImage = ({ plan }: Rollout, canary: VersionStatus): boolean =>
  getWorkloadKind(plan.target).canarySource === 'borrowed' &&
  plan.target.images.some(
    ({ container, image }) =>
      !isSameImage(canary.images.find((candidate) => candidate.container === container)?.image, image),
  );

export const formatRouteChangedMessage = (by: string | null, problem: string | null): string =>
  `The route was changed by ${by ?? 'another client'} during the rollout: ${problem ?? 'its weights differ from the ones this rollout set'}`;

/**
 * Returns a failure if another client changed stable, the canary or the route. The rollout must not work against such
 * changes.
 */
const checkExternalChanges = (rollout: Rollout): Reason | null => {
  const observation = rollout.observation;
  if (observation === null) return null;
  const { target } = rollout.plan;
  if (observation.stable === null)
    return createFailureReason('stable-changed', `${describeStableWorkload(target)} was deleted during the rollout`);
  if (!isStableOnOldVersion(rollout.plan, observation.stable)) {
    const earlyUpdateHint =
      observation.stable.hasNewVersion === true && getWorkloadKind(target).updatesStable
        ? '. Stable now runs the new version, and keeps it. To deploy with another tool, run it after a step with `until: verdict`'
        : '';
    return createFailureReason(
      'stable-changed',
      `The pod template of ${describeStableWorkload(target)} was changed during the rollout${earlyUpdateHint}`,
    );
  }
  const { stableReplicas } = rollout.plan;
  if (observation.stable.replicas < stableReplicas && !isAutoscalerMinimumNotYetPinned(rollout)) {
    const scaleText = `from ${stableReplicas} to ${formatPodCount(observation.stable.replicas)}`;
    return createFailureReason(
      'stable-changed',
      `${describeStableWorkload(target)} was scaled down ${scaleText} during the rollout`,
    );
  }
  const hasCanary = rollout.phase !== 'preparing' || hasStageFlag(rollout.stage, 'checksCanaryWhilePreparing');
  if (hasCanary && observation.canary === null)
    return createFailureReason('canary-not-ready', `${describeCanaryWorkload(target)} was deleted during the rollout`);
  if (hasCanary && observation.canary !== null && hasUnexpectedCanaryImage(rollout, observation.canary))
    return createFailureReason(
      'canary-not-ready',
      `The image of ${describeCanaryWorkload(target)} was changed during the rollout`,
    );
  // A write whose response was lost can take effect after the control has ended.
  if (observation.canary?.isControl && !isControlDeployed(rollout.analysis))
    return createFailureReason('canary-not-ready', `${describeCanaryWorkload(target)} runs the old version`);
  const driftedImage = isControlDeployed(rollout.analysis) ? null : findDriftedCanaryImage(rollout, observation);
  if (driftedImage !== null)
    return createFailureReason('image-moved', `A canary pod runs ${driftedImage}, which is not the analysed image`);
  if (
    hasStageFlag(rollout.stage, 'needsUnchangedRoute') &&
    findFreshObservation(rollout)?.hasDesiredTraffic === false
  ) {
    return createFailureReason(
      'route-changed',
      formatRouteChangedMessage(observation.routeChangedBy, observation.trafficProblem),
    );
  }
  return null;
};

const checkSmokeTestResult = (rollout: Rollout): Reason | null => {
  const failureText = findSmokeTestResult(rollout)?.why ?? null;
  return failureText === null ? null : createFailureReason('check-failed', `Check failed: ${failureText}`);
};

/**
 * True if the canary has had ready pods and gets user requests. With `route: replicas`, that is true only while a step
 * holds its weight, because the canary's pods are still starting before then.
 */
const isCanaryServingUsers = ({ promotion, plan, stage, traffic }: Rollout): boolean =>
  promotion.committedAt === null &&
  doesCanaryServeUsers({ plan }, traffic.desired) &&
  hasStageFlag(stage, 'needsReadyCanary') &&
  (plan.capabilities.splitUnit === 'requests' || hasStageFlag(stage, 'holdsStep'));

/** True if checks, `load` or mirrored requests may be testing a canary that has been ready. */
const isCanaryUnderTest = (rollout: Rollout): boolean => {
  const { needsReadyCanary, checksCanaryWhilePreparing, scalesCanaryFor } = getStageProperties(rollout.stage);
  return (
    isSplitByRouter(rollout) &&
    (needsReadyCanary ?? checksCanaryWhilePreparing) === true &&
    scalesCanaryFor === undefined
  );
};

/** Says how the cluster took away the pods of a canary that needs them now, or returns null. */
export const findCanaryDisruption = (rollout: Rollout): string | null => {
  if (!isCanaryServingUsers(rollout) && !isCanaryUnderTest(rollout)) return null;
  return findFreshObservation(rollout)?.canary?.disruption ?? null;
};

/**
 * Returns a failure if a version has traffic but no ready pods, or if stable runs an image that was not analysed. A
 * permanent error of the router or the workload is also a failure.
 */
const checkVersionHealth = (rollout: Rollout): Reason | null => {
  const observation = findFreshObservation(rollout);
  if (observation === null) return null;
  const disruption = findCanaryDisruption(rollout);
  if (disruption !== null)
    return {
      ...createFailureReason('canary-not-ready', `The canary has no ready pods: ${disruption}`),
      isClusterFault: true,
    };
  if (observation.progress?.kind === 'failed')
    return createFailureReason(observation.progress.code, observation.progress.reason);
  if (observation.verification?.kind === 'refused')
    return createFailureReason(observation.verification.code, observation.verification.reason);
  if (isCanaryServingUsers(rollout) && observation.canary?.ready === 0) {
    const { problem, startFailure } = observation.canary;
    const state = startFailure === 'CrashLoopBackOff' ? 'The canary crashed' : 'The canary has no ready pods';
    return createFailureReason('canary-not-ready', problem === null ? state : `${state}: ${problem}`);
  }
  const endpointsFailure = isCanaryServingUsers(rollout) ? checkServiceEndpoints(rollout, observation) : null;
  if (endpointsFailure !== null) return endpointsFailure;
  if (hasStageFlag(rollout.stage, 'isTrafficReturn') && observation.stable?.ready === 0) {
    return createFailureReason('promote-failed', 'The updated stable has no ready pods');
  }
  if (hasStageFlag(rollout.stage, 'awaitsUpdatedStable')) {
    if (isStableUpdatedInPlace(rollout.plan) && isStableDownWithTraffic(rollout))
      return createFailureReason('promote-failed', 'Stable lost all ready pods during its update');
    const driftedImage = findDriftedStableImage(observation, rollout.analysis.imageDigests);
    if (driftedImage !== null && observation.progress?.kind === 'done') {
      return createFailureReason('image-moved', `Stable runs ${driftedImage}, which is not the analysed image`);
    }
  }
  return null;
};

/**
 * Returns a failure if ready pods cannot be reached, for example because their Service is gone. Their share of the
 * users would get errors.
 */
const checkServiceEndpoints = (
  { stage, plan }: Rollout,
  { canary, stable, verification }: Observation,
): Reason | null => {
  const { canaryService, service } = plan.target;
  if (canaryService === null) return null;
  if (canary?.readyEndpoints === 0)
    return createFailureReason('canary-not-ready', `Service ${canaryService} has no endpoints`);
  if (!hasStageFlag(stage, 'holdsStep') || verification?.kind !== 'pending' || verification.areWeightsApplied !== true)
    return null;
  // The routine poll during a step does not read EndpointSlices, so it cannot show which Service has no endpoints. The
  // decision is left to the full poll that follows at once.
  if (canary?.readyEndpoints === null) return null;
  if (stable?.readyEndpoints === 0)
    return createFailureReason('stable-changed', `Service ${service ?? ''} no longer selects any stable pod`);
  return createFailureReason(
    'weight-not-confirmed',
    `The router has not applied the route. Still waiting for ${verification.waitingFor}`,
  );
};

const checkAnalysisVerdict = (rollout: Rollout, now: Ms): Reason | null => {
  if (getStageProperties(rollout.stage).metricsMode !== 'analysed' || rollout.promotion.isUndoing) return null;
  if (rollout.promotion.committedAt !== null && isCanaryDownAndStableUp(rollout)) return null;
  const verdict = findMetricFailure(rollout, now) ?? checkPodAnalysis(rollout);
  if (verdict === null) return null;
  if (hasStageFlag(rollout.stage, 'isFullLoad')) return { ...verdict, text: `At full load, ${verdict.text}` };
  if (rollout.promotion.committedAt === null) return verdict;
  return {
    ...verdict,
    code: 'promote-failed',
    text: `The updated stable is worse than the canary was. ${verdict.text}`,
  };
};

/**
 * Returns the reason code for a stage that timed out. With `route: replicas`, a weight that does not take effect means
 * that the canary is not ready.
 */
const getStageTimeoutReasonCode = ({ plan, stage }: Rollout, definition: StageDefinition): ReasonCode =>
  plan.capabilities.splitUnit === 'pods' && hasStageFlag(stage, 'setsStepWeight')
    ? 'canary-not-ready'
    : definition.failureCode;

/**
 * How long a rollback, or a promotion that has begun, waits for an unreachable API server. Replacing a control plane
 * takes minutes. Earlier stages give up sooner.
 */
const MAX_API_OUTAGE_MS: Ms = 10 * 60_000;

/**
 * A stage of a release with the `helm` or `apply` input may take as long as `timeout`. The stage fails earlier if its
 * API requests get no response for this long.
 */
const MAX_TASK_STALL_MS: Ms = 60_000;

const shouldWaitOutApiOutage = ({ phase, promotion }: Rollout): boolean =>
  isWithdrawingCanary({ phase }) || promotion.committedAt !== null;

const getStageTimeoutMs = (rollout: Rollout, definition: StageDefinition): Ms => {
  const timeoutMs = definition.deadlineMs(rollout.plan);
  const isClusterUnreachable = rollout.stage.problemCode === 'cluster-unreachable';
  return isClusterUnreachable && shouldWaitOutApiOutage(rollout) ? Math.max(timeoutMs, MAX_API_OUTAGE_MS) : timeoutMs;
};

/**
 * Returns when the stage's timeout starts. During a rollback, or once the promotion has begun, a write that succeeds
 * late gets the full timeout to take effect.
 */
const getStageTimeoutStart = (rollout: Rollout): Ms => {
  const { write, waitedForGroupAt } = rollout.stage;
  const since = waitedForGroupAt ?? rollout.stage.since;
  return shouldWaitOutApiOutage(rollout) && write.kind === 'done' ? Math.max(since, write.at) : since;
};

const checkStageFailure = (rollout: Rollout, definition: StageDefinition, now: Ms): Reason | null => {
  const { stage } = rollout;
  if (stage.retryAt === RETRY_NEVER)
    return createFailureReason(
      stage.problemCode ?? definition.failureCode,
      stage.problem ?? `Stage ${definition.name} was rejected`,
    );
  const stallLimitMs = shouldWaitOutApiOutage(rollout) ? MAX_API_OUTAGE_MS : MAX_TASK_STALL_MS;
  if (getTimeWithoutReleaseProgressMs(rollout, definition.intent(rollout), now) >= stallLimitMs)
    return createFailureReason(
      stage.problemCode ?? 'cluster-unreachable',
      `No progress for ${formatDuration(stallLimitMs)}: ${stage.problem ?? stage.name}`,
    );
  const timeoutMs = getStageTimeoutMs(rollout, definition);
  if (now - getStageTimeoutStart(rollout) < timeoutMs) return null;
  const waitingFor = definition.waitingFor(rollout, now);
  if (waitingFor === null) return null;
  const code =
    stage.problemCode === 'cluster-unreachable' ? stage.problemCode : getStageTimeoutReasonCode(rollout, definition);
  return createFailureReason(code, `Timed out after ${formatDuration(timeoutMs)} waiting for ${waitingFor}`);
};
