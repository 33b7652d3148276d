import { listTargetingAutoscalers, reconcileAutoscaler } from './autoscalers.ts';
import type { NodeImages } from './behaviour.ts';
import type { ClusterContext } from './context.ts';
import { AUTOSCALERS, DEPLOYMENTS, JOBS, PODS, REPLICA_SETS, SERVICES, scheduleOnce } from './context.ts';
import { reconcileDeployment } from './deployments.ts';
import { reconcileEndpoints } from './endpoints.ts';
import { advanceForegroundDeletion, deleteOrphanedDependents } from './garbage.ts';
import { reconcileJob } from './jobs.ts';
import type { PodIpAllocator } from './kubelet.ts';
import { startPod, stopPod } from './kubelet.ts';
import type { KubeObject } from './objects.ts';
import { reconcileReplicaSet } from './replica-sets.ts';
import type { ApiResource } from './resources.ts';
import { formatQualifiedResource } from './resources.ts';
import type { StoreEvent } from './store.ts';
import { findStoredObject, listStoredObjects } from './store.ts';

const buildQueueKey = (kind: string, { metadata }: KubeObject): string =>
  `${kind} ${metadata.namespace}/${metadata.name}`;

const findOwner = (context: ClusterContext, resource: ApiResource, object: KubeObject): KubeObject | undefined => {
  const reference = object.metadata.ownerReferences?.find(({ kind }) => kind === resource.kind);
  return reference && findStoredObject(context.store, resource, object.metadata.namespace ?? '', reference.name);
};

const areControllersFrozen = ({ pace }: ClusterContext): boolean => pace.controllersAreFrozen;

/** Schedules a reconciliation. While the controllers are frozen, it is postponed 50 ms at a time. */
const enqueueReconcile = (context: ClusterContext, key: string, action: () => void): void =>
  scheduleOnce(context, key, areControllersFrozen(context) ? 50 : 1, () =>
    areControllersFrozen(context) ? enqueueReconcile(context, key, action) : action(),
  );

const enqueueDeployment = (context: ClusterContext, deployment: KubeObject): void =>
  enqueueReconcile(context, buildQueueKey('Deployment', deployment), () => reconcileDeployment(context, deployment));

const enqueueReplicaSet = (context: ClusterContext, replicaSet: KubeObject): void =>
  enqueueReconcile(context, buildQueueKey('ReplicaSet', replicaSet), () => {
    const { namespace = '', name } = replicaSet.metadata;
    const current = findStoredObject(context.store, REPLICA_SETS, namespace, name);
    if (current) reconcileReplicaSet(context, current);
  });

const enqueueJob = (context: ClusterContext, job: KubeObject): void =>
  enqueueReconcile(context, buildQueueKey('Job', job), () => reconcileJob(context, job));

const enqueueAutoscaler = (context: ClusterContext, autoscaler: KubeObject): void =>
  enqueueReconcile(context, buildQueueKey('Autoscaler', autoscaler), () => reconcileAutoscaler(context, autoscaler));

const enqueueService = (context: ClusterContext, service: KubeObject): void =>
  enqueueReconcile(context, buildQueueKey('Service', service), () => reconcileEndpoints(context, service));

const onPodChanged = (
  context: ClusterContext,
  addresses: PodIpAllocator,
  images: NodeImages,
  event: StoreEvent,
): void => {
  const { object, before, type } = event;
  if (type === 'ADDED') startPod(context, addresses, images, object);
  const isStopping = object.metadata.deletionTimestamp !== undefined;
  if (type !== 'DELETED' && isStopping && before?.metadata.deletionTimestamp === undefined) stopPod(context, object);
  const replicaSet = findOwner(context, REPLICA_SETS, object);
  if (replicaSet) {
    enqueueReplicaSet(context, replicaSet);
    const deployment = findOwner(context, DEPLOYMENTS, replicaSet);
    if (deployment) enqueueDeployment(context, deployment);
  }
  const job = findOwner(context, JOBS, object);
  if (job) enqueueJob(context, job);
  for (const service of listStoredObjects(context.store, SERVICES, object.metadata.namespace ?? ''))
    enqueueService(context, service);
};

const enqueueOwnersWithFinalizers = (context: ClusterContext, object: KubeObject): void => {
  for (const resource of [DEPLOYMENTS, REPLICA_SETS]) {
    const owner = findOwner(context, resource, object);
    if (owner?.metadata.finalizers?.length)
      enqueueReconcile(context, buildQueueKey('Finish', owner), () =>
        advanceForegroundDeletion(context, resource, owner),
      );
  }
};

/** Simulates kube-controller-manager and the kubelet, by reacting to every change in the object store. */
export const startControllers = (context: ClusterContext, images: NodeImages): void => {
  const addresses: PodIpAllocator = { next: 0 };
  context.store.listeners.add((event) => {
    const { resource, object, type } = event;
    if (resource === PODS) onPodChanged(context, addresses, images, event);
    if (resource === DEPLOYMENTS && type !== 'DELETED') {
      enqueueDeployment(context, object);
      for (const autoscaler of listTargetingAutoscalers(context, object)) enqueueAutoscaler(context, autoscaler);
    }
    if (resource === AUTOSCALERS && type !== 'DELETED') enqueueAutoscaler(context, object);
    if (resource === REPLICA_SETS) {
      if (type !== 'DELETED') enqueueReplicaSet(context, object);
      const deployment = findOwner(context, DEPLOYMENTS, object);
      if (deployment) enqueueDeployment(context, deployment);
    }
    if (resource === JOBS && type !== 'DELETED') enqueueJob(context, object);
    if (resource === SERVICES && type !== 'DELETED') enqueueService(context, object);
    if (type === 'DELETED') {
      enqueueReconcile(context, `Orphans ${formatQualifiedResource(resource)} ${object.metadata.uid}`, () =>
        deleteOrphanedDependents(context, object),
      );
      enqueueOwnersWithFinalizers(context, object);
    } else if (object.metadata.finalizers?.includes('foregroundDeletion')) {
      enqueueReconcile(context, buildQueueKey('Finish', object), () =>
        advanceForegroundDeletion(context, resource, object),
      );
    }
  });
};
