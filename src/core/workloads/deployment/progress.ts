import { type Deployment, findConditionMessage } from '../../../base/kube/deployment.ts';
import {
  canUpdateEndWithoutLastPods,
  findVersionTrouble,
  isDeploymentMostlyReady,
  isEnoughPods,
} from '../../../base/kube/mostly-ready.ts';
import type { ObjectCache } from '../../../base/kube/objects.ts';
import { getControllerUid } from '../../../base/kube/owned.ts';
import { findPermanentStartFailure, type PodWait } from '../../../base/kube/pod-start.ts';
import { hasReleasedVersion } from '../../../base/kube/pod-template.ts';
import { formatObjectRef, type ObjectRef, toCacheKey } from '../../../base/kube/refs.ts';
import { toSanitizedPodError } from '../../../base/kube/untrusted-text.ts';
import type { StageProgress, VersionStatus } from '../../../base/model/observation.ts';
import type { WorkloadStage } from '../../../base/model/rollout.ts';
import type { Target } from '../../../base/model/target.ts';
import { formatPodCount } from '../../../base/util/format.ts';
import { assertNever, type VersionRole } from '../../../base/util/units.ts';
import { createPending, PROGRESS_DONE } from '../base/requests.ts';
import { type ReplacePodsStage, runsControl } from './canary/control.ts';
import { getCopiedResourcesProgress } from './canary/copied-resources.ts';
import { describeUntestedChanges } from './canary/untested-changes.ts';
import {
  findCurrentReplicaSet,
  findVersionDeployment,
  getDeploymentRef,
  getServiceRef,
  getVersionServiceName,
  listVersionPods,
  listVersionReplicaSets,
} from './canary/version-objects.ts';
import { readVersionStatus } from './observe.ts';
import { getCanaryRestoreProgress } from './pair/pair-plan.ts';
import { getPreviewPodReadinessProgress } from './preview/pod.ts';
import { getAutoscalerOverrideProgress } from './scaling.ts';

/** Returns whether the object exists, or null if it was not read. */
const isObjectPresent = (cache: ObjectCache, ref: ObjectRef): boolean | null => {
  const object = cache.objects.get(toCacheKey(ref));
  return object === undefined ? null : object !== null;
};

const getDeletionProgress = (cache: ObjectCache, ref: ObjectRef, detail: string): StageProgress =>
  isObjectPresent(cache, ref) === false
    ? PROGRESS_DONE
    : createPending(`${formatObjectRef(ref)} to be deleted${detail}`);

const formatPodProblemSuffix = (versionStatus: VersionStatus): string =>
  versionStatus.problem === null ? '' : `: ${versionStatus.problem}`;

const describeProgressDeadlineFailure = (deployment: Deployment, versionStatus: VersionStatus): string | null => {
  const { status } = deployment;
  if (!status.isGenerationObserved) return null;
  const message = findConditionMessage(status, 'Progressing', 'False', 'ProgressDeadlineExceeded');
  return message === null ? null : toSanitizedPodError(versionStatus.problem ?? message);
};

/**
 * Describes the condition that is still unmet before the desired number of pods can take traffic. Returns null if they
 * all can.
 */
const describeMissingReadyPods = (
  target: Target,
  version: VersionRole,
  status: VersionStatus,
  deployment: Deployment,
  desiredPods: number,
): string | null => {
  const { ready, availableReplicas, isGenerationObserved } = deployment.status;
  if (ready < desiredPods) return `${ready} of ${desiredPods} pods ready${formatPodProblemSuffix(status)}`;
  if (availableReplicas < desiredPods) return `${availableReplicas} of ${desiredPods} pods ready for minReadySeconds`;
  if (!isGenerationObserved) return `the Deployment controller to observe ${deployment.name}`;
  if (status.readyEndpoints !== null && status.readyEndpoints < desiredPods) {
    return `${status.readyEndpoints} of ${desiredPods} pods in the endpoints of Service ${getVersionServiceName(target, version) ?? ''}`;
  }
  return null;
};

/**
 * Describes the condition that is still unmet before the user-owned canary Deployment runs only the new version.
 * Returns null if it does.
 */
const describePendingCanaryUpdate = (deployment: Deployment, target: Target, replicas: number): string | null => {
  const { status } = deployment;
  if (!hasReleasedVersion(deployment, target))
    return `the new image in ${formatObjectRef(getDeploymentRef(target, 'canary'))}`;
  if (!status.isGenerationObserved) return `the Deployment controller to observe ${deployment.name}`;
  if (replicas === 0 && status.replicas > 0)
    return `${formatPodCount(status.replicas)} of the previous version to terminate`;
  return status.updated < deployment.replicas
    ? `${status.updated} of ${deployment.replicas} pods on the new image`
    : describeRemainingOldPods(deployment);
};

const getCanaryScalingProgress = (
  cache: ObjectCache,
  target: Target,
  replicas: number,
  wait: PodWait | undefined,
): StageProgress => {
  const deployment = findVersionDeployment(cache, target, 'canary');
  const versionStatus = readVersionStatus(cache, target, 'canary');
  if (deployment === null || versionStatus === null)
    return createPending(`${formatObjectRef(getDeploymentRef(target, 'canary'))} to be created`);
  const pendingUpdate =
    target.existingCanary === null ? null : describePendingCanaryUpdate(deployment, target, replicas);
  const waitingFor = pendingUpdate ?? describeMissingReadyPods(target, 'canary', versionStatus, deployment, replicas);
  if (waitingFor === null && deployment.replicas >= replicas) return PROGRESS_DONE;
  const startFailure = findPermanentStartFailure(listVersionPods(cache, target, 'canary'), wait);
  if (startFailure !== null)
    return {
      kind: 'failed',
      code: 'canary-not-ready',
      reason: `The canary cannot start: ${toSanitizedPodError(startFailure)}`,
    };
  const deadlineFailure = describeProgressDeadlineFailure(deployment, versionStatus);
  if (deadlineFailure !== null) {
    const reason = `The canary has ${versionStatus.ready} of ${replicas} pods ready after progressDeadlineSeconds: ${deadlineFailure}`;
    return { kind: 'failed', code: 'canary-not-ready', reason };
  }
  return createPending(
    waitingFor ?? `${formatObjectRef(getDeploymentRef(target, 'canary'))} to be scaled to ${replicas}`,
  );
};

const getPodReplacementProgress = (
  cache: ObjectCache,
  target: Target,
  { version }: ReplacePodsStage,
  wait: PodWait | undefined,
): StageProgress => {
  const deployment = findVersionDeployment(cache, target, 'canary');
  const versionStatus = readVersionStatus(cache, target, 'canary');
  if (deployment === null || versionStatus === null || runsControl(deployment) !== (version === 'old'))
    return createPending(`the ${version} version in ${formatObjectRef(getDeploymentRef(target, 'canary'))}`);
  const { status, replicas } = deployment;
  if (!status.isGenerationObserved) return createPending(`the Deployment controller to observe ${deployment.name}`);
  const waitingFor =
    status.updated < replicas || status.replicas > status.updated
      ? `the pods of ${deployment.name} to be replaced${formatPodProblemSuffix(versionStatus)}`
      : describeMissingReadyPods(target, 'canary', versionStatus, deployment, replicas);
  if (waitingFor === null) return PROGRESS_DONE;
  const currentUid = findCurrentReplicaSet(listVersionReplicaSets(cache, target, 'canary'))?.metadata.uid;
  const newPods = listVersionPods(cache, target, 'canary').filter((pod) => getControllerUid(pod) === currentUid);
  // The release can do without a control, so it does not wait for a quota or an image.
  const creationFailure = version === 'old' ? findConditionMessage(status, 'ReplicaFailure', 'True') : null;
  const failure = findPermanentStartFailure(newPods, version === 'old' ? null : wait) ?? creationFailure;
  if (failure === null) return createPending(waitingFor);
  const reason = `The ${version} version cannot start: ${toSanitizedPodError(failure)}`;
  return { kind: 'failed', code: 'canary-not-ready', reason };
};

const describeRemainingOldPods = ({ status }: Deployment): string | null =>
  status.replicas > status.updated
    ? `${formatPodCount(status.replicas - status.updated)} of the old ReplicaSet to terminate`
    : null;

/**
 * Reports the progress of stable's rolling update. `desiredVersion` is `released` for the update to the new version,
 * and `other` for a revert to the old one.
 */
const getStableUpdateProgress = (
  cache: ObjectCache,
  target: Target,
  desiredVersion: 'released' | 'other',
  wait: PodWait | undefined,
): StageProgress => {
  const ref = getDeploymentRef(target, 'stable');
  const deployment = findVersionDeployment(cache, target, 'stable');
  const observed = readVersionStatus(cache, target, 'stable');
  if (deployment === null || observed === null) {
    return { kind: 'failed', code: 'promote-failed', reason: `${formatObjectRef(ref)} no longer exists.` };
  }
  if (hasReleasedVersion(deployment, target) !== (desiredVersion === 'released')) {
    return createPending(
      `the ${desiredVersion === 'released' ? 'new' : 'old'} ${target.template === null ? 'image' : 'pod template'} in ${formatObjectRef(ref)}`,
    );
  }
  const { status, replicas } = deployment;
  if (!status.isGenerationObserved) return createPending(`the Deployment controller to observe ${deployment.name}`);
  const pods = listVersionPods(cache, target, 'stable');
  // Among the last pods, only the version's own trouble keeps the update from ending, so that is the one to name.
  const versionTrouble = wait && isDeploymentMostlyReady(deployment) ? findVersionTrouble(pods, wait) : undefined;
  const versionStatus = { ...observed, problem: versionTrouble?.text ?? observed.problem };
  // Old pods remain for as long as a new one is stuck, so the new pod's problem is the cause of both waits.
  const pendingUpdate =
    status.updated < replicas ? `${status.updated} of ${replicas} pods updated` : describeRemainingOldPods(deployment);
  const waitingFor =
    pendingUpdate === null
      ? describeMissingReadyPods(target, 'stable', versionStatus, deployment, replicas)
      : `${pendingUpdate}${formatPodProblemSuffix(versionStatus)}`;
  if (waitingFor === null) return PROGRESS_DONE;
  if (
    wait !== undefined &&
    isEnoughPods(versionStatus.readyEndpoints ?? status.ready, replicas) &&
    canUpdateEndWithoutLastPods(deployment, pods, wait)
  ) {
    const missingPods = { since: wait.missingPodsSince ?? wait.now, text: waitingFor };
    const hasWaited = wait.now - missingPods.since >= wait.timeoutMs;
    return hasWaited ? { kind: 'done', missingPods } : { kind: 'pending', waitingFor, missingPods };
  }
  const deadlineFailure = describeProgressDeadlineFailure(deployment, versionStatus);
  if (deadlineFailure !== null) {
    const reason = `Stable has ${status.updated} of ${replicas} pods updated and ${status.ready} ready after progressDeadlineSeconds: ${deadlineFailure}`;
    return { kind: 'failed', code: 'promote-failed', reason };
  }
  return createPending(deployment.paused ? `${formatObjectRef(ref)} to be resumed: it is paused` : waitingFor);
};

/**
 * Returns the progress of one stage of the rollout, such as scaling the canary, from the cached objects. A pending
 * result names the unmet condition, with pod counts and the most serious pod problem.
 */
export const getDeploymentStageProgress = (
  cache: ObjectCache,
  target: Target,
  stage: WorkloadStage,
  wait?: PodWait,
): StageProgress => {
  switch (stage.kind) {
    case 'canary-service': {
      if (target.canaryService === null) return PROGRESS_DONE;
      const ref = getServiceRef(target, target.canaryService);
      return isObjectPresent(cache, ref) === true
        ? PROGRESS_DONE
        : createPending(`${formatObjectRef(ref)} to be created`);
    }
    case 'canary':
      return getCanaryScalingProgress(cache, target, stage.replicas, wait);
    case 'replace-canary-pods':
      return getPodReplacementProgress(cache, target, stage, wait);
    case 'update-stable': {
      const progress = getStableUpdateProgress(cache, target, 'released', wait);
      if (progress.kind !== 'done') return progress;
      const untestedChanges = describeUntestedChanges(cache, target);
      return untestedChanges === null ? progress : { ...progress, untestedChanges };
    }
    case 'revert-stable':
      return getStableUpdateProgress(cache, target, 'other', wait);
    case 'remove-canary': {
      const remainingPods = findVersionDeployment(cache, target, 'canary')?.status.replicas ?? 0;
      return getDeletionProgress(
        cache,
        getDeploymentRef(target, 'canary'),
        remainingPods === 0 ? '' : ` (${formatPodCount(remainingPods)} left)`,
      );
    }
    case 'give-back':
      return getCanaryRestoreProgress(cache, target, stage.images);
    case 'copies':
    case 'remove-copies':
      return getCopiedResourcesProgress(cache, target, stage.kind);
    case 'preview':
      return getPreviewPodReadinessProgress(cache, target);
    case 'hold-autoscaler':
    case 'release-autoscaler':
      return getAutoscalerOverrideProgress(cache, target, stage.kind);
    case 'remove-service':
      return target.canaryService === null
        ? PROGRESS_DONE
        : getDeletionProgress(cache, getServiceRef(target, target.canaryService), '');
    case 'raise-autoscaler':
    case 'remove-preview':
    case 'pin':
    case 'withdraw':
      return PROGRESS_DONE;
    default:
      return assertNever(stage);
  }
};
