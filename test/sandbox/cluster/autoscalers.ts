import type { ClusterContext } from './context.ts';
import { AUTOSCALERS, DEPLOYMENTS } from './context.ts';
import type { KubeObject } from './objects.ts';
import { isObject } from './objects.ts';
import { findStoredObject, listStoredObjects, updateStoredObject } from './store.ts';

/**
 * This annotation on an HPA sets the replica count that its metrics call for. Without it, the HPA acts as if it had no
 * metrics.
 */
const DESIRED_REPLICAS_ANNOTATION = 'sandbox/desired';

const asNumberOrNull = (value: unknown): number | null => (typeof value === 'number' ? value : null);

const getSpec = ({ spec }: KubeObject): Readonly<Record<string, unknown>> => (isObject(spec) ? spec : {});

/**
 * Clamps the count that the metrics call for, or else the current count, to the HPA's bounds. A Deployment at 0 stays
 * at 0.
 */
const computeDesiredReplicas = (autoscaler: KubeObject, replicas: number): number => {
  const { minReplicas, maxReplicas } = getSpec(autoscaler);
  const requestedReplicas = Number(autoscaler.metadata.annotations?.[DESIRED_REPLICAS_ANNOTATION] ?? replicas);
  if (replicas === 0) return 0;
  return Math.min(
    Math.max(requestedReplicas, asNumberOrNull(minReplicas) ?? 1),
    asNumberOrNull(maxReplicas) ?? requestedReplicas,
  );
};

export const listTargetingAutoscalers = (context: ClusterContext, deployment: KubeObject): KubeObject[] =>
  listStoredObjects(context.store, AUTOSCALERS, deployment.metadata.namespace ?? '').filter((autoscaler) => {
    const target = getSpec(autoscaler)['scaleTargetRef'];
    return isObject(target) && target['kind'] === 'Deployment' && target['name'] === deployment.metadata.name;
  });

/** Scales the Deployment that the HPA targets. */
export const reconcileAutoscaler = (context: ClusterContext, changedAutoscaler: KubeObject): void => {
  const { namespace = '', name } = changedAutoscaler.metadata;
  const autoscaler = findStoredObject(context.store, AUTOSCALERS, namespace, name);
  const target = autoscaler === undefined ? null : getSpec(autoscaler)['scaleTargetRef'];
  if (autoscaler === undefined || !isObject(target) || target['kind'] !== 'Deployment') return;
  const deployment = findStoredObject(context.store, DEPLOYMENTS, namespace, String(target['name']));
  if (deployment === undefined || deployment.metadata.deletionTimestamp !== undefined) return;
  const spec = getSpec(deployment);
  const replicas = computeDesiredReplicas(autoscaler, asNumberOrNull(spec['replicas']) ?? 1);
  if (replicas === spec['replicas']) return;
  const scaledDeployment = { ...deployment, spec: { ...spec, replicas } } as KubeObject;
  updateStoredObject(context.store, DEPLOYMENTS, deployment, scaledDeployment, { manager: 'kube-controller-manager' });
};
