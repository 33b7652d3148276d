import { COPIED } from '../../../kube/objects/copied-kinds.ts';
import { guardOf } from '../../../kube/objects/fencing-tokens.ts';
import { MANAGED_BY, MANAGER } from '../../../kube/objects/managed.ts';
import {
  controllerOf,
  DEPLOYMENT,
  HORIZONTAL_POD_AUTOSCALER,
  type KubeObject,
  type ListRef,
  listIn,
  listRef,
  type ObjectCache,
  objectIn,
  objectRef,
  POD,
  REPLICA_SET,
  type ReadRef,
  type ResourceKind,
  SCALED_OBJECT,
  SERVICE,
} from '../../../kube/objects/objects.ts';
import type { WorkloadRequest } from '../../../ports/workload.ts';
import { canaryDeploymentName } from './labels.ts';
import { type Deployment, deploymentOf } from './shape.ts';

/** The namespace as `resolve` sees it. */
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

const everyOne = (type: ResourceKind, request: WorkloadRequest): ListRef => listRef(type, request.namespace);
const DISCOVERED = [SERVICE, DEPLOYMENT, REPLICA_SET, POD, HORIZONTAL_POD_AUTOSCALER, SCALED_OBJECT] as const;

export const discoveryReads = (request: WorkloadRequest): readonly ReadRef[] => [
  objectRef(DEPLOYMENT, request.namespace, request.deployment),
  ...DISCOVERED.map((type) => everyOne(type, request)),
  ...request.copy.map((kind) => everyOne(COPIED[kind], request)),
];

export const discoveryOf = (cache: ObjectCache, request: WorkloadRequest): Discovery => {
  const list = (type: ResourceKind): readonly KubeObject[] => listIn(cache, everyOne(type, request));
  const stable = objectIn(cache, objectRef(DEPLOYMENT, request.namespace, request.deployment));
  return {
    request,
    stable: stable === null ? null : deploymentOf(stable),
    canaryDeployment: request.canaryDeployment ?? canaryDeploymentName(request.deployment),
    deployments: list(DEPLOYMENT).map(deploymentOf),
    services: list(SERVICE),
    replicaSets: list(REPLICA_SET),
    pods: list(POD),
    autoscalers: list(HORIZONTAL_POD_AUTOSCALER),
    scaledObjects: list(SCALED_OBJECT),
  };
};

/** Created by this very rollout (a resumed one finds what it left). Another rollout's leftovers are not ours. */
export const isOfRollout = (object: KubeObject, request: WorkloadRequest): boolean => {
  const { wayBack } = guardOf(request.namespace, request.deployment, '', request.rolloutId);
  const { labels, annotations } = object.metadata;
  return labels?.[MANAGED_BY] === MANAGER && (labels[wayBack.key] ?? annotations?.[wayBack.key]) === wayBack.value;
};

/** uid of the controller that owns an object; null when none does. */
export const controllerUid = (object: KubeObject): string | null => controllerOf(object)?.uid ?? null;

/** ReplicaSets that a Deployment owns. */
export const ownedBy = (deployment: Deployment, replicaSets: readonly KubeObject[]): readonly KubeObject[] =>
  replicaSets.filter((replicaSet) => deployment.uid !== '' && controllerUid(replicaSet) === deployment.uid);

/** Pods of a Deployment, by way of its ReplicaSets. */
export const podsOf = (
  deployment: Deployment,
  replicaSets: readonly KubeObject[],
  pods: readonly KubeObject[],
): readonly KubeObject[] => {
  const owners = new Set(ownedBy(deployment, replicaSets).map(({ metadata }) => metadata.uid ?? ''));
  return pods.filter((pod) => owners.has(controllerUid(pod) ?? '-'));
};

/**
 * On its way out: it is ending, or the garbage collector will end it, since its Deployment is gone. The canary of a release
 * that has just ended leaves such pods, with the labels that the next one gives its own.
 */
export const isLeaving = (pod: KubeObject, { deployments, replicaSets }: Discovery): boolean => {
  if (pod.metadata.deletionTimestamp !== undefined) return true;
  const owner = controllerOf(pod);
  if (owner?.kind !== 'ReplicaSet') return false;
  const replicaSet = replicaSets.find(({ metadata }) => metadata.uid === owner.uid);
  const above = replicaSet === undefined ? null : controllerUid(replicaSet);
  return replicaSet === undefined || (above !== null && !deployments.some(({ uid }) => uid === above));
};
