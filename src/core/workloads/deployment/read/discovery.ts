import { COPIED_RESOURCE_KINDS } from '../../../../base/kube/copied-kinds.ts';
import { type Deployment, parseDeployment } from '../../../../base/kube/deployment.ts';
import { createFencingGuard } from '../../../../base/kube/fencing-tokens.ts';
import { MANAGED_BY_LABEL, MANAGED_BY_VALUE } from '../../../../base/kube/managed.ts';
import {
  DEPLOYMENT,
  findControllerOwnerRef,
  HPA_KIND,
  type KubeObject,
  type ObjectCache,
  POD,
  REPLICA_SET,
  SCALED_OBJECT,
  SERVICE,
} from '../../../../base/kube/objects.ts';
import { getControllerUid } from '../../../../base/kube/owned.ts';
import {
  createListRef,
  createObjectRef,
  type ListRef,
  type ReadRef,
  type ResourceKind,
} from '../../../../base/kube/refs.ts';
import type { WorkloadRequest } from '../../../../base/ports/workload.ts';
import { buildCanaryDeploymentName } from './labels.ts';

/** The objects in the namespace from which pre-flight finds stable, its Service and its autoscalers. */
export interface Discovery {
  readonly request: WorkloadRequest;
  readonly stable: Deployment | null;
  readonly canaryDeployment: string;
  readonly deployments: readonly Deployment[];
  readonly services: readonly KubeObject[];
  readonly replicaSets: readonly KubeObject[];
  readonly pods: readonly KubeObject[];
  readonly autoscalers: readonly KubeObject[];
  readonly scaledObjects: readonly KubeObject[];
}

const buildNamespaceListRef = (type: ResourceKind, request: WorkloadRequest): ListRef =>
  createListRef(type, request.namespace);
const DISCOVERED_KINDS = [SERVICE, DEPLOYMENT, REPLICA_SET, POD, HPA_KIND, SCALED_OBJECT] as const;

export const listNamespaceReadsForPreflight = (request: WorkloadRequest): readonly ReadRef[] => [
  createObjectRef(DEPLOYMENT, request.namespace, request.deployment),
  ...DISCOVERED_KINDS.map((type) => buildNamespaceListRef(type, request)),
  ...request.copiedKinds.map((kind) => buildNamespaceListRef(COPIED_RESOURCE_KINDS[kind], request)),
];

export const readNamespaceObjectsFromCache = (cache: ObjectCache, request: WorkloadRequest): Discovery => {
  const listCached = (type: ResourceKind): readonly KubeObject[] => cache.list(buildNamespaceListRef(type, request));
  const stable = cache.get(createObjectRef(DEPLOYMENT, request.namespace, request.deployment));
  return {
    request,
    stable: stable === null ? null : parseDeployment(stable),
    canaryDeployment: request.canaryDeployment ?? buildCanaryDeploymentName(request.deployment),
    deployments: listCached(DEPLOYMENT).map(parseDeployment),
    services: listCached(SERVICE),
    replicaSets: listCached(REPLICA_SET),
    pods: listCached(POD),
    autoscalers: listCached(HPA_KIND),
    scaledObjects: listCached(SCALED_OBJECT),
  };
};

/**
 * True if this rollout created the object, which can be the case when a rollout is resumed. An object left by another
 * rollout does not count.
 */
export const isCreatedByThisRollout = (object: KubeObject, request: WorkloadRequest): boolean => {
  const { rollbackToken } = createFencingGuard(request.namespace, request.deployment, '', request.rolloutId);
  const { labels, annotations } = object.metadata;
  return (
    labels?.[MANAGED_BY_LABEL] === MANAGED_BY_VALUE &&
    (labels[rollbackToken.key] ?? annotations?.[rollbackToken.key]) === rollbackToken.value
  );
};

/**
 * True if the pod is terminating, or will be garbage-collected because its ReplicaSet or Deployment is gone. A release
 * that has just ended leaves such canary pods, and they have the same labels as the next canary's.
 */
export const isPodBeingDeleted = (pod: KubeObject, { deployments, replicaSets }: Discovery): boolean => {
  if (pod.metadata.deletionTimestamp !== undefined) return true;
  const owner = findControllerOwnerRef(pod);
  if (owner?.kind !== 'ReplicaSet') return false;
  const replicaSet = replicaSets.find(({ metadata }) => metadata.uid === owner.uid);
  const deploymentUid = replicaSet === undefined ? null : getControllerUid(replicaSet);
  return replicaSet === undefined || (deploymentUid !== null && !deployments.some(({ uid }) => uid === deploymentUid));
};
