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

/** Whether an object exists; null if it was not read. */
const exists = (cache: ObjectCache, ref: ObjectRef): boolean | null => {
  const object = cache.objects.get(refKey(ref));
  return object === undefined ? null : object !== null;
};

const gone = (cache: ObjectCache, ref: ObjectRef, detail: string): Progress =>
  exists(cache, ref) === false ? DONE : pending(`${refText(ref)} to be deleted${detail}`);

const because = (arm: ArmStatus): string => (arm.problem === null ? '' : `: ${arm.problem}`);

const deadlineExceeded = (deployment: Deployment, arm: ArmStatus): string | null => {
  const { status } = deployment;
  if (!status.observed) return null;
  const message = conditionMessage(status, 'Progressing', 'False', 'ProgressDeadlineExceeded');
  return message === null ? null : plain(arm.problem ?? message);
};

/** What is missing until so many pods of an arm take traffic; null when none is. */
const missingPods = (
  target: Target,
  arm: Arm,
  status: ArmStatus,
  deployment: Deployment,
  wanted: number,
): string | null => {
  const { ready, available, observed } = deployment.status;
  if (ready < wanted) return `${ready} of ${wanted} pods ready${because(status)}`;
  if (available < wanted) return `${available} of ${wanted} pods ready for minReadySeconds`;
  if (!observed) return `the Deployment controller to observe ${deployment.name}`;
  if (status.endpoints !== null && status.endpoints < wanted) {
    return `${status.endpoints} of ${wanted} pods in the endpoints of Service ${serviceOf(target, arm) ?? ''}`;
  }
  return null;
};

/** What is missing until the user's own Deployment runs the new version and nothing else; null when it does. */
const notAdopted = (deployment: Deployment, target: Target, replicas: number): string | null => {
  const { status } = deployment;
  if (!isNewVersion(deployment, target)) return `the new image in ${refText(deploymentRef(target, 'canary'))}`;
  if (!status.observed) return `the Deployment controller to observe ${deployment.name}`;
  if (replicas === 0 && status.replicas > 0) return `${status.replicas} pods of the previous version to terminate`;
  return status.updated < deployment.replicas
    ? `${status.updated} of ${deployment.replicas} pods on the new image`
    : oldPods(deployment);
};

const canaryProgress = (cache: ObjectCache, target: Target, replicas: number): Progress => {
  const deployment = deploymentIn(cache, target, 'canary');
  const arm = observeArm(cache, target, 'canary');
  if (deployment === null || arm === null) return pending(`${refText(deploymentRef(target, 'canary'))} to be created`);
  const missing =
    (target.pair === null ? null : notAdopted(deployment, target, replicas)) ??
    missingPods(target, 'canary', arm, deployment, replicas);
  if (missing === null && deployment.replicas >= replicas) return DONE;
  const lost = cannotStart(podsIn(cache, target, 'canary'));
  if (lost !== null)
    return { kind: 'failed', code: 'canary-not-ready', reason: `The canary cannot start: ${plain(lost)}` };
  const exceeded = deadlineExceeded(deployment, arm);
  if (exceeded !== null) {
    const reason = `The canary has ${arm.ready} of ${replicas} pods ready after progressDeadlineSeconds: ${exceeded}`;
    return { kind: 'failed', code: 'canary-not-ready', reason };
  }
  return pending(missing ?? `${refText(deploymentRef(target, 'canary'))} to be scaled to ${replicas}`);
};

const oldPods = ({ status }: Deployment): string | null =>
  status.replicas > status.updated ? `${status.replicas - status.updated} pods of the old version to terminate` : null;

/** `wanted`: the released version, or any other one. */
const updateProgress = (cache: ObjectCache, target: Target, wanted: 'released' | 'other'): Progress => {
  const ref = deploymentRef(target, 'stable');
  const deployment = deploymentIn(cache, target, 'stable');
  const arm = observeArm(cache, target, 'stable');
  if (deployment === null || arm === null) {
    return { kind: 'failed', code: 'promote-failed', reason: `${refText(ref)} no longer exists.` };
  }
  if (isNewVersion(deployment, target) !== (wanted === 'released')) {
    return pending(
      `the ${wanted === 'released' ? 'new' : 'old'} ${target.template === null ? 'image' : 'pod template'} in ${refText(ref)}`,
    );
  }
  const { status, replicas } = deployment;
  if (!status.observed) return pending(`the Deployment controller to observe ${deployment.name}`);
  const updating =
    status.updated < replicas ? `${status.updated} of ${replicas} pods updated${because(arm)}` : oldPods(deployment);
  const missing = updating ?? missingPods(target, 'stable', arm, deployment, replicas);
  if (missing === null) return DONE;
  const exceeded = deadlineExceeded(deployment, arm);
  if (exceeded !== null) {
    const reason = `Stable has ${status.updated} of ${replicas} pods updated and ${status.ready} ready after progressDeadlineSeconds: ${exceeded}`;
    return { kind: 'failed', code: 'promote-failed', reason };
  }
  return pending(deployment.paused ? `${refText(ref)} to be resumed: it is paused` : missing);
};

/** How far the stage is, from this read. Waiting says for what, with counts and the worst pod's reason. */
export const progress = (cache: ObjectCache, target: Target, stage: WorkloadStage): Progress => {
  switch (stage.kind) {
    case 'canary-service': {
      if (target.canaryService === null) return DONE;
      const ref = serviceRef(target, target.canaryService);
      return exists(cache, ref) === true ? DONE : pending(`${refText(ref)} to be created`);
    }
    case 'canary':
      return canaryProgress(cache, target, stage.replicas);
    case 'update-stable':
      return updateProgress(cache, target, 'released');
    case 'revert-stable':
      return updateProgress(cache, target, 'other');
    case 'remove-canary': {
      const left = deploymentIn(cache, target, 'canary')?.status.replicas ?? 0;
      return gone(cache, deploymentRef(target, 'canary'), left === 0 ? '' : ` (${left} pods left)`);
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
      return target.canaryService === null ? DONE : gone(cache, serviceRef(target, target.canaryService), '');
    case 'raise-autoscaler':
    case 'remove-preview':
    case 'pin':
    case 'withdraw':
      return DONE;
    default:
      return unreachable(stage);
  }
};
