import { createHash } from 'node:crypto';
import type { ClusterContext } from './context.ts';
import { buildControllerReference, listOwnedObjects, PODS, REPLICA_SETS } from './context.ts';
import { withServerDefaults } from './defaults.ts';
import { generateNameSuffix } from './handlers.ts';
import { isSandboxPodReady } from './kubelet.ts';
import type { KubeObject, PodTemplate, WorkloadSpec } from './objects.ts';
import { asJson, cloneJson, isEqualAsJson, viewSpec } from './objects.ts';
import { selectNode } from './scheduler.ts';
import { createStoredObject, deleteStoredObject, updateStoredObject } from './store.ts';

export const POD_TEMPLATE_HASH_LABEL = 'pod-template-hash';
const HASH_ALPHABET = 'bcdfghjklmnpqrstvwxz2456789';

export const computePodTemplateHash = (template: PodTemplate, collision: number): string =>
  [
    ...createHash('sha256')
      .update(`${collision}${JSON.stringify(template)}`)
      .digest()
      .subarray(0, 10),
  ]
    .map((byte) => HASH_ALPHABET[byte % HASH_ALPHABET.length])
    .join('');

export const withoutHashLabel = (template: PodTemplate): PodTemplate => {
  const copy = cloneJson(template);
  delete copy.metadata?.labels?.[POD_TEMPLATE_HASH_LABEL];
  return copy;
};

export const hasPodTemplate = (replicaSet: KubeObject, template: PodTemplate): boolean =>
  isEqualAsJson(withoutHashLabel(viewSpec<WorkloadSpec>(replicaSet).template), withoutHashLabel(template));

export const listOwnedLivePods = (context: ClusterContext, replicaSet: KubeObject): KubeObject[] =>
  listOwnedObjects(context, PODS, replicaSet).filter(({ metadata }) => metadata.deletionTimestamp === undefined);

/** Creates a pod from its owner's template, with these labels added. */
export const createPodFromTemplate = (
  context: ClusterContext,
  owner: KubeObject,
  labels: Readonly<Record<string, string>> = {},
): void => {
  const { template } = viewSpec<WorkloadSpec>(owner);
  const { namespace = '', name } = owner.metadata;
  const pod = withServerDefaults({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      ...cloneJson(template.metadata ?? {}),
      labels: { ...template.metadata?.labels, ...labels },
      generateName: `${name}-`,
      // The API server truncates `generateName` to 58 characters, and appends five random ones.
      name: `${`${name}-`.slice(0, 58)}${generateNameSuffix()}`,
      namespace,
      ownerReferences: [buildControllerReference(owner)],
    },
    spec: asJson({ ...cloneJson(template.spec), nodeName: selectNode(context, namespace, template.spec) }),
  });
  createStoredObject(context.store, PODS, pod, { manager: 'kube-controller-manager' });
};

/**
 * Creates or deletes pods to match a ReplicaSet's replicas, and updates its status. Unready pods are deleted first,
 * then the newest.
 */
export const reconcileReplicaSet = (context: ClusterContext, replicaSet: KubeObject): void => {
  if (replicaSet.metadata.deletionTimestamp !== undefined) return;
  const { replicas = 1 } = viewSpec<WorkloadSpec>(replicaSet);
  const pods = listOwnedLivePods(context, replicaSet);
  for (let missing = replicas - pods.length; missing > 0; missing -= 1) createPodFromTemplate(context, replicaSet);
  const deletionOrder = [...pods].sort(
    (left, right) =>
      Number(isSandboxPodReady(left)) - Number(isSandboxPodReady(right)) ||
      Number(right.metadata.resourceVersion) - Number(left.metadata.resourceVersion),
  );
  for (const pod of deletionOrder.slice(0, Math.max(0, pods.length - replicas)))
    deleteStoredObject(context.store, PODS, pod);
  const currentPods = listOwnedLivePods(context, replicaSet);
  const ready = currentPods.filter(isSandboxPodReady).length;
  const status = {
    replicas: currentPods.length,
    fullyLabeledReplicas: currentPods.length,
    ...(ready > 0 && { readyReplicas: ready, availableReplicas: ready }),
    observedGeneration: replicaSet.metadata.generation ?? 0,
  };
  updateStoredObject(
    context.store,
    REPLICA_SETS,
    replicaSet,
    { ...replicaSet, status },
    { statusOnly: true, manager: 'kube-controller-manager' },
  );
};

export const scaleReplicaSet = (context: ClusterContext, replicaSet: KubeObject, replicas: number): KubeObject => {
  const spec = viewSpec<WorkloadSpec>(replicaSet);
  if (spec.replicas === replicas) return replicaSet;
  const scaled = { ...replicaSet, spec: asJson({ ...spec, replicas }) };
  return updateStoredObject(context.store, REPLICA_SETS, replicaSet, scaled, { manager: 'kube-controller-manager' });
};
