// The adapter for Devtron's fork of Argo Rollouts. Its fields follow devtron-labs/devtron 2.2,
// manifests/yamls/rollout.yaml (image rollout:v0.6.2). Its commands follow the upstream version, argoproj/argo-rollouts
// 0.6.0, pkg/kubectl-argo-rollouts/cmd and rollout/canary.go.

import { parseDeployment } from '../../../../base/kube/deployment.ts';
import { getValueAtPointer, JsonPatch } from '../../../../base/kube/json-patch.ts';
import type { KubeObject, WriteRequest } from '../../../../base/kube/objects.ts';
import type { ExternalController } from '../../../../base/ports/external-controller.ts';
import { ok, problem } from '../../../../base/util/units.ts';
import { buildBooleanSpecFieldPatch, getCountAtPointer, getStringAtPointer } from '../shared.ts';
import { buildRolloutStatusPatch, createArgoRolloutsController } from './argo.ts';
import { getCurrentPodHash } from './replica-sets.ts';
import { listPauseReasons } from './status.ts';
import { CANARY_STRATEGY_PATH, listArgoSpecSteps, usesBlueGreenStrategy } from './steps.ts';

const DEVTRON_TITLE = "Devtron's rollout controller";

const usesCanaryStrategy = (rollout: KubeObject): boolean =>
  getValueAtPointer(rollout, CANARY_STRATEGY_PATH) !== undefined;

const getStablePodHash = (rollout: KubeObject): string => {
  if (usesCanaryStrategy(rollout)) return getStringAtPointer(rollout, '/status/canary/stableRS');
  return getStringAtPointer(
    rollout,
    usesBlueGreenStrategy(rollout) ? '/status/blueGreen/activeSelector' : '/status/recreate/currentRS',
  );
};

/**
 * Returns true if a Devtron Rollout has finished rolling out its pods. This is read from the replica counts, because
 * the fork has no `status.phase`. Remaining old pods are ignored for blue-green, which keeps them for a while.
 */
const hasDevtronRolloutUpdatedAllPods = (rollout: KubeObject): boolean => {
  const updatedReplicas = getCountAtPointer(rollout, '/status/updatedReplicas');
  const hasOldPods =
    !usesBlueGreenStrategy(rollout) && getCountAtPointer(rollout, '/status/replicas') > updatedReplicas;
  return (
    updatedReplicas >= parseDeployment(rollout).replicas &&
    getCountAtPointer(rollout, '/status/availableReplicas') >= updatedReplicas &&
    !hasOldPods
  );
};

const baseController = createArgoRolloutsController({
  title: DEVTRON_TITLE,
  stableHash: getStablePodHash,
  isSettled: hasDevtronRolloutUpdatedAllPods,
});

/** Devtron's Rollout CRD has no status subresource, so status patches go to the object itself. */
const withoutStatusSubresource = ({ subresource: _subresource, ...request }: WriteRequest): WriteRequest => request;

const buildDevtronCommandRequests: ExternalController['planCommand'] = (snapshot, command) => {
  const { object } = snapshot;
  const baseRequests = baseController.planCommand(snapshot, command);
  if (!baseRequests.ok) return baseRequests;
  if (!usesCanaryStrategy(object) && (command === 'abort' || command === 'promote'))
    return problem(
      `${DEVTRON_TITLE} supports \`${command}\` only with the canary strategy. Use \`resume\`, or release the previous image`,
    );
  if (command !== 'promote') return ok(baseRequests.value.map(withoutStatusSubresource));
  // Devtron's controller has no `promoteFull`, so a promotion moves the step index past the last step.
  const operations = [JsonPatch.add('/status/currentStepIndex', listArgoSpecSteps(object).length)];
  if (listPauseReasons(object).length > 0) operations.push(JsonPatch.remove('/status/pauseConditions'));
  return ok([
    withoutStatusSubresource(buildRolloutStatusPatch(snapshot, ...operations)),
    ...buildBooleanSpecFieldPatch(snapshot, 'paused', false),
  ]);
};

export const devtronController: ExternalController = {
  ...baseController,
  permissions: baseController.permissions.filter(({ resource }) => resource !== 'rollouts/status'),
  owns: (rollout) =>
    getCurrentPodHash(rollout) !== '' &&
    getStringAtPointer(rollout, '/status/phase') === '' &&
    getStringAtPointer(rollout, '/status/stableRS') === '',
  planCommand: buildDevtronCommandRequests,
};
