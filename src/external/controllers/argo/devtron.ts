// The adapter for Devtron's fork of Argo Rollouts. Its fields follow devtron-labs/devtron 2.2,
// manifests/yamls/rollout.yaml (image rollout:v0.6.2). Its commands follow the upstream version, argoproj/argo-rollouts
// 0.6.0, pkg/kubectl-argo-rollouts/cmd and rollout/canary.go.

import { addAt, removeAt, valueAt } from '../../../kube/objects/json-patch.ts';
import type { KubeObject, Request } from '../../../kube/objects/objects.ts';
import type { ExternalController } from '../../../ports/external-controller.ts';
import { ok, problem } from '../../../util/units.ts';
import { deploymentOf } from '../../../workloads/deployment/read/shape.ts';
import { countAt, switched, textAt } from '../shared.ts';
import { rolloutController, statusPatch } from './argo.ts';
import { CANARY, currentHash, isBlueGreen, pausesOf, writtenSteps } from './status.ts';

const DEVTRON_TITLE = "Devtron's rollout controller";

const usesCanaryStrategy = (rollout: KubeObject): boolean => valueAt(rollout, CANARY) !== undefined;

const getStablePodHash = (rollout: KubeObject): string => {
  if (usesCanaryStrategy(rollout)) return textAt(rollout, '/status/canary/stableRS');
  return textAt(rollout, isBlueGreen(rollout) ? '/status/blueGreen/activeSelector' : '/status/recreate/currentRS');
};

/**
 * Devtron's Rollout has no `status.phase`, so replica counts show when it has settled. Old pods are ignored for
 * blue-green, which keeps them for a while.
 */
const isRolloutSettled = (rollout: KubeObject): boolean => {
  const updatedReplicas = countAt(rollout, '/status/updatedReplicas');
  const hasOldPods = !isBlueGreen(rollout) && countAt(rollout, '/status/replicas') > updatedReplicas;
  return (
    updatedReplicas >= deploymentOf(rollout).replicas &&
    countAt(rollout, '/status/availableReplicas') >= updatedReplicas &&
    !hasOldPods
  );
};

const baseController = rolloutController({
  title: DEVTRON_TITLE,
  stableHash: getStablePodHash,
  isSettled: isRolloutSettled,
});

/** Devtron's Rollout CRD has no status subresource, so status patches go to the object itself. */
const withoutStatusSubresource = ({ subresource: _subresource, ...request }: Request): Request => request;

const buildDevtronCommandRequests: ExternalController['steer'] = (snapshot, command) => {
  const { object } = snapshot;
  const baseRequests = baseController.steer(snapshot, command);
  if (!baseRequests.ok) return baseRequests;
  if (!usesCanaryStrategy(object) && (command === 'abort' || command === 'promote'))
    return problem(
      `${DEVTRON_TITLE} supports \`${command}\` only with the canary strategy. Use \`resume\`, or release the previous image`,
    );
  if (command !== 'promote') return ok(baseRequests.value.map(withoutStatusSubresource));
  // Devtron's controller has no `promoteFull`, so a promotion moves the step index past the last step.
  const skipStepsOperation = addAt('/status/currentStepIndex', writtenSteps(object).length);
  const unpauseOperations = pausesOf(object).length === 0 ? [] : [removeAt('/status/pauseConditions')];
  return ok([
    withoutStatusSubresource(statusPatch(snapshot, skipStepsOperation, ...unpauseOperations)),
    ...switched(snapshot, 'paused', false),
  ]);
};

export const devtron: ExternalController = {
  ...baseController,
  permissions: baseController.permissions.filter(({ resource }) => resource !== 'rollouts/status'),
  owns: (rollout) =>
    currentHash(rollout) !== '' &&
    textAt(rollout, '/status/phase') === '' &&
    textAt(rollout, '/status/stableRS') === '',
  steer: buildDevtronCommandRequests,
};
