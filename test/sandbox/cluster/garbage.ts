import type { Context } from './context.ts';
import type { KubeObject } from './objects.ts';
import type { Resource } from './resources.ts';
import { RESOURCES } from './resources.ts';
import { find, list, remove, update } from './store.ts';

const FOREGROUND_FINALIZER = 'foregroundDeletion';

const listDependents = (context: Context, owner: KubeObject): { resource: Resource; object: KubeObject }[] =>
  RESOURCES.flatMap((resource) =>
    list(context.store, resource, owner.metadata.namespace ?? '')
      .filter(({ metadata }) => metadata.ownerReferences?.some(({ uid }) => uid === owner.metadata.uid))
      .map((object) => ({ resource, object })),
  );

/** Deletes the dependents of an owner that has been deleted. */
export const collectOrphans = (context: Context, owner: KubeObject): void => {
  for (const { resource, object } of listDependents(context, owner)) {
    if (object.metadata.deletionTimestamp === undefined)
      remove(context.store, resource, object, { propagationPolicy: 'Background' });
  }
};

/** Foreground deletion removes the dependents first, and then the owner. */
export const finishForeground = (context: Context, resource: Resource, changedOwner: KubeObject): void => {
  const owner = find(context.store, resource, changedOwner.metadata.namespace ?? '', changedOwner.metadata.name);
  if (owner === undefined || !owner.metadata.finalizers?.includes(FOREGROUND_FINALIZER)) return;
  const dependents = listDependents(context, owner);
  for (const dependent of dependents) {
    if (dependent.object.metadata.deletionTimestamp !== undefined) continue;
    // Pods have no dependents of their own.
    const propagationPolicy = dependent.object.kind === 'Pod' ? 'Background' : 'Foreground';
    remove(context.store, dependent.resource, dependent.object, { propagationPolicy });
  }
  if (listDependents(context, owner).length > 0) return;
  const finalizers = owner.metadata.finalizers.filter((finalizer) => finalizer !== FOREGROUND_FINALIZER);
  const withoutFinalizer = { ...owner, metadata: { ...owner.metadata, finalizers } };
  update(context.store, resource, owner, withoutFinalizer, { manager: 'kube-controller-manager' });
};
