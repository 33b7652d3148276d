import type { ClusterContext } from './context.ts';
import type { KubeObject } from './objects.ts';
import type { ApiResource } from './resources.ts';
import { API_RESOURCES } from './resources.ts';
import { deleteStoredObject, findStoredObject, listStoredObjects, updateStoredObject } from './store.ts';

const FOREGROUND_FINALIZER = 'foregroundDeletion';

const listDependents = (context: ClusterContext, owner: KubeObject): { resource: ApiResource; object: KubeObject }[] =>
  API_RESOURCES.flatMap((resource) =>
    listStoredObjects(context.store, resource, owner.metadata.namespace ?? '')
      .filter(({ metadata }) => metadata.ownerReferences?.some(({ uid }) => uid === owner.metadata.uid))
      .map((object) => ({ resource, object })),
  );

/** Deletes the dependents of an owner that has been deleted. */
export const deleteOrphanedDependents = (context: ClusterContext, owner: KubeObject): void => {
  for (const { resource, object } of listDependents(context, owner)) {
    if (object.metadata.deletionTimestamp === undefined)
      deleteStoredObject(context.store, resource, object, { propagationPolicy: 'Background' });
  }
};

/** Foreground deletion removes the dependents first, and then the owner. */
export const advanceForegroundDeletion = (
  context: ClusterContext,
  resource: ApiResource,
  changedOwner: KubeObject,
): void => {
  const owner = findStoredObject(
    context.store,
    resource,
    changedOwner.metadata.namespace ?? '',
    changedOwner.metadata.name,
  );
  if (owner === undefined || !owner.metadata.finalizers?.includes(FOREGROUND_FINALIZER)) return;
  const dependents = listDependents(context, owner);
  for (const dependent of dependents) {
    if (dependent.object.metadata.deletionTimestamp !== undefined) continue;
    // Pods have no dependents of their own.
    const propagationPolicy = dependent.object.kind === 'Pod' ? 'Background' : 'Foreground';
    deleteStoredObject(context.store, dependent.resource, dependent.object, { propagationPolicy });
  }
  if (listDependents(context, owner).length > 0) return;
  const finalizers = owner.metadata.finalizers.filter((finalizer) => finalizer !== FOREGROUND_FINALIZER);
  const withoutFinalizer = { ...owner, metadata: { ...owner.metadata, finalizers } };
  updateStoredObject(context.store, resource, owner, withoutFinalizer, { manager: 'kube-controller-manager' });
};
