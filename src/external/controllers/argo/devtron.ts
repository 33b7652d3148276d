// Fields: devtron-labs/devtron 2.2, manifests/yamls/rollout.yaml (its image is rollout:v0.6.2). Commands: those of the
// version that it was forked from, argoproj/argo-rollouts 0.6.0, pkg/kubectl-argo-rollouts/cmd and rollout/canary.go.

import { addAt, removeAt, valueAt } from '../../../kube/objects/json-patch.ts';
import type { KubeObject, Request } from '../../../kube/objects/objects.ts';
import type { ExternalController } from '../../../ports/external-controller.ts';
import { ok, problem } from '../../../util/units.ts';
import { deploymentOf } from '../../../workloads/deployment/read/shape.ts';
import { countAt, switched, textAt } from '../shared.ts';
import { rolloutController, statusPatch } from './argo.ts';
import { CANARY, currentHash, isBlueGreen, pausesOf, writtenSteps } from './status.ts';

const title = "Devtron's rollout controller";

const isCanary = (rollout: KubeObject): boolean => valueAt(rollout, CANARY) !== undefined;

const stableHash = (rollout: KubeObject): string => {
  if (isCanary(rollout)) return textAt(rollout, '/status/canary/stableRS');
  return textAt(rollout, isBlueGreen(rollout) ? '/status/blueGreen/activeSelector' : '/status/recreate/currentRS');
};

/** It has no phase. Blue-green keeps the old pods for a while. */
const isSettled = (rollout: KubeObject): boolean => {
  const updated = countAt(rollout, '/status/updatedReplicas');
  const hasOld = !isBlueGreen(rollout) && countAt(rollout, '/status/replicas') > updated;
  return (
    updated >= deploymentOf(rollout).replicas && countAt(rollout, '/status/availableReplicas') >= updated && !hasOld
  );
};

const base = rolloutController({ title, stableHash, isSettled });

/** Its definition has no status subresource. */
const onObject = ({ subresource: _subresource, ...request }: Request): Request => request;

const steer: ExternalController['steer'] = (snapshot, command) => {
  const { object } = snapshot;
  const usual = base.steer(snapshot, command);
  if (!usual.ok) return usual;
  if (!isCanary(object) && (command === 'abort' || command === 'promote'))
    return problem(
      `${title} supports \`${command}\` only with the canary strategy. Use \`resume\`, or release the previous image`,
    );
  if (command !== 'promote') return ok(usual.value.map(onObject));
  // Nor has it `promoteFull`.
  const past = addAt('/status/currentStepIndex', writtenSteps(object).length);
  const unpaused = pausesOf(object).length === 0 ? [] : [removeAt('/status/pauseConditions')];
  return ok([onObject(statusPatch(snapshot, past, ...unpaused)), ...switched(snapshot, 'paused', false)]);
};

export const devtron: ExternalController = {
  ...base,
  permissions: base.permissions.filter(({ resource }) => resource !== 'rollouts/status'),
  owns: (rollout) =>
    currentHash(rollout) !== '' &&
    textAt(rollout, '/status/phase') === '' &&
    textAt(rollout, '/status/stableRS') === '',
  steer,
};
