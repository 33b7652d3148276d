import { type ObjectCache, type ObjectRef, refKey, refText } from '../../kube/objects/objects.ts';
import { cannotStart } from '../../kube/objects/pod-start.ts';
import type { Target } from '../../rollout/model/plan.ts';
import type { ArmStatus, Progress, WorkloadStage } from '../../rollout/model/rollout.ts';
import { type Arm, unreachable } from '../../util/units.ts';
import { DONE, pending } from '../requests.ts';
import { deploymentIn, deploymentRef, podsIn, serviceOf, serviceRef } from './canary/arms.ts';
import { copiedResourcesProgress } from './canary/copied-resources.ts';
import { observeArm } from './observe.ts';
import { giveBackProgress } from './pair/pair-plan.ts';
import { previewProgress } from './preview/pod.ts';
import { conditionMessage, type Deployment, plain } from './read/shape.ts';
import { isNewVersion } from './read/template.ts';
import { autoscalerProgress } from './scaling.ts';

/** Returns whether the object exists, or null if it was not read. */
const isObjectPresent = (cache: ObjectCache, ref: ObjectRef): boolean | null => {
  const object = cache.objects.get(refKey(ref));
  return object === undefined ? null : object !== null;
};

const getDeletionProgress = (cache: ObjectCache, ref: ObjectRef, detail: string): Progress =>
  isObjectPresent(cache, ref) === false ? DONE : pending(`${refText(ref)} to be deleted${detail}`);

const formatProblemSuffix = (versionStatus: ArmStatus): string =>
  versionStatus.problem === null ? '' : `: ${versionStatus.problem}`;

const describeProgressDeadlineFailure = (deployment: Deployment, versionStatus: ArmStatus): string | null => {
  const { status } = deployment;
  if (!status.observed) return null;
  const message = conditionMessage(status, 'Progressing', 'False', 'ProgressDeadlineExceeded');
  return message === null ? null : plain(versionStatus.problem ?? message);
};

/**
 * Describes the condition that is still unmet before the desired number of pods can take traffic. Returns null if they
 * all can.
 */
const describeMissingReadyPods = (
  target: Target,
  version: Arm,
  status: ArmStatus,
  deployment: Deployment,
  desiredPods: number,
): string | null => {
  const { ready, available, observed } = deployment.status;
  if (ready < desiredPods) return `${ready} of ${desiredPods} pods ready${formatProblemSuffix(status)}`;
  if (available < desiredPods) return `${available} of ${desiredPods} pods ready for minReadySeconds`;
  if (!observed) return `the Deployment controller to observe ${deployment.name}`;
  if (status.endpoints !== null && status.endpoints < desiredPods) {
    return `${status.endpoints} of ${desiredPods} pods in the endpoints of Service ${serviceOf(target, version) ?? ''}`;
  }
  return null;
};

/**
 * Describes the condition that is still unmet before the user-owned canary Deployment runs only the new version.
 * Returns null if it does.
 */
const describePendingCanaryUpdate = (deployment: Deployment, target: Target, replicas: number): string | null => {
  const { status } = deployment;
  if (!isNewVersion(deployment, target)) return `the new image in ${refText(deploymentRef(target, 'canary'))}`;
  if (!status.observed) return `the Deployment controller to observe ${deployment.name}`;
  if (replicas === 0 && status.replicas > 0) return `${status.replicas} pods of the previous version to terminate`;
  return status.updated < deployment.replicas
    ? `${status.updated} of ${deployment.replicas} pods on the new image`
    : describeRemainingOldPods(deployment);
};

const getCanaryStageProgress = (cache: ObjectCache, target: Target, replicas: number): Progress => {
  const deployment = deploymentIn(cache, target, 'canary');
  const versionStatus = observeArm(cache, target, 'canary');
  if (deployment === null || versionStatus === null)
    return pending(`${refText(deploymentRef(target, 'canary'))} to be created`);
  const waitingFor =
    (target.pair === null ? null : describePendingCanaryUpdate(deployment, target, replicas)) ??
    describeMissingReadyPods(target, 'canary', versionStatus, deployment, replicas);
  if (waitingFor === null && deployment.replicas >= replicas) return DONE;
  const startFailure = cannotStart(podsIn(cache, target, 'canary'));
  if (startFailure !== null)
    return { kind: 'failed', code: 'canary-not-ready', reason: `The canary cannot start: ${plain(startFailure)}` };
  const deadlineFailure = describeProgressDeadlineFailure(deployment, versionStatus);
  if (deadlineFailure !== null) {
    const reason = `The canary has ${versionStatus.ready} of ${replicas} pods ready after progressDeadlineSeconds: ${deadlineFailure}`;
    return { kind: 'failed', code: 'canary-not-ready', reason };
  }
  return pending(waitingFor ?? `${refText(deploymentRef(target, 'canary'))} to be scaled to ${replicas}`);
};

const describeRemainingOldPods = ({ status }: Deployment): string | null =>
  status.replicas > status.updated ? `${status.replicas - status.updated} pods of the old version to terminate` : null;

/** `desiredVersion` is `released` when stable is being updated, and `other` when it is being reverted. */
const getStableUpdateProgress = (
  cache: ObjectCache,
  target: Target,
  desiredVersion: 'released' | 'other',
): Progress => {
  const ref = deploymentRef(target, 'stable');
  const deployment = deploymentIn(cache, target, 'stable');
  const versionStatus = observeArm(cache, target, 'stable');
  if (deployment === null || versionStatus === null) {
    return { kind: 'failed', code: 'promote-failed', reason: `${refText(ref)} no longer exists.` };
  }
  if (isNewVersion(deployment, target) !== (desiredVersion === 'released')) {
    return pending(
      `the ${desiredVersion === 'released' ? 'new' : 'old'} ${target.template === null ? 'image' : 'pod template'} in ${refText(ref)}`,
    );
  }
  const { status, replicas } = deployment;
  if (!status.observed) return pending(`the Deployment controller to observe ${deployment.name}`);
  const pendingUpdate =
    status.updated < replicas
      ? `${status.updated} of ${replicas} pods updated${formatProblemSuffix(versionStatus)}`
      : describeRemainingOldPods(deployment);
  const waitingFor = pendingUpdate ?? describeMissingReadyPods(target, 'stable', versionStatus, deployment, replicas);
  if (waitingFor === null) return DONE;
  const deadlineFailure = describeProgressDeadlineFailure(deployment, versionStatus);
  if (deadlineFailure !== null) {
    const reason = `Stable has ${status.updated} of ${replicas} pods updated and ${status.ready} ready after progressDeadlineSeconds: ${deadlineFailure}`;
    return { kind: 'failed', code: 'promote-failed', reason };
  }
  return pending(deployment.paused ? `${refText(ref)} to be resumed: it is paused` : waitingFor);
};

/**
 * Returns the progress of a stage, based on the cached objects. A pending result names the unmet condition, with pod
 * counts and the worst pod's problem.
 */
export const progress = (cache: ObjectCache, target: Target, stage: WorkloadStage): Progress => {
  switch (stage.kind) {
    case 'canary-service': {
      if (target.canaryService === null) return DONE;
      const ref = serviceRef(target, target.canaryService);
      return isObjectPresent(cache, ref) === true ? DONE : pending(`${refText(ref)} to be created`);
    }
    case 'canary':
      return getCanaryStageProgress(cache, target, stage.replicas);
    case 'update-stable':
      return getStableUpdateProgress(cache, target, 'released');
    case 'revert-stable':
      return getStableUpdateProgress(cache, target, 'other');
    case 'remove-canary': {
      const remainingPods = deploymentIn(cache, target, 'canary')?.status.replicas ?? 0;
      return getDeletionProgress(
        cache,
        deploymentRef(target, 'canary'),
        remainingPods === 0 ? '' : ` (${remainingPods} pods left)`,
      );
    }
    case 'give-back':
      return giveBackProgress(cache, target, stage.images);
    case 'companions':
    case 'remove-companions':
      return copiedResourcesProgress(cache, target, stage.kind);
    case 'preview':
      return previewProgress(cache, target);
    case 'hold-autoscaler':
    case 'release-autoscaler':
      return autoscalerProgress(cache, target, stage.kind);
    case 'remove-service':
      return target.canaryService === null
        ? DONE
        : getDeletionProgress(cache, serviceRef(target, target.canaryService), '');
    case 'raise-autoscaler':
    case 'remove-preview':
    case 'pin':
    case 'withdraw':
      return DONE;
    default:
      return unreachable(stage);
  }
};
