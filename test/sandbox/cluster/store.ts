import { randomUUID } from 'node:crypto';
import { buildCreatedManagedFields, buildUpdatedManagedFields, type FieldWrite } from './managed-fields.ts';
import type { KubeObject, Metadata } from './objects.ts';
import { cloneJson, isEqualAsJson, isObject } from './objects.ts';
import type { ApiResource } from './resources.ts';
import { formatQualifiedResource, listGroupVersions } from './resources.ts';
import { buildAlreadyExistsError, buildConflictError, buildNotFoundError, buildPreconditionError } from './status.ts';

export interface StoreEvent {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED';
  readonly resource: ApiResource;
  readonly object: KubeObject;
  readonly before: KubeObject | null;
  readonly revision: number;
}

/** Holds all objects of the cluster. Every change goes through this module's functions, so that watchers miss none. */
export interface ObjectStore {
  readonly objects: Map<string, KubeObject>;
  readonly history: StoreEvent[];
  readonly listeners: Set<(event: StoreEvent) => void>;
  /**
   * `revision` is that of the latest change. `forgotten` is that of the last change that a watch can no longer replay.
   */
  readonly counter: { revision: number; forgotten: number };
  /** Admission webhooks, which see each write through the API. One returns the object to store, or throws an `ApiError`. */
  readonly webhooks: Set<(object: KubeObject) => KubeObject>;
  /** Caches the results of list calls until the next change. */
  readonly listed: Map<string, readonly KubeObject[]>;
}

export interface WriteOptions {
  readonly dryRun?: boolean;
  readonly manager?: string;
  /** True if only the status is written, as with the `/status` subresource. */
  readonly statusOnly?: boolean;
}

export interface StoreDeleteOptions {
  readonly dryRun?: boolean;
  readonly uid?: string;
  readonly resourceVersion?: string;
  readonly propagationPolicy?: string;
  readonly gracePeriodSeconds?: number;
}

const MAX_HISTORY_EVENTS = 5000;
const FOREGROUND_FINALIZER = 'foregroundDeletion';

export const createObjectStore = (): ObjectStore => ({
  objects: new Map(),
  history: [],
  listeners: new Set(),
  counter: { revision: 100, forgotten: 100 },
  webhooks: new Set(),
  listed: new Map(),
});

const buildStoreKey = (resource: ApiResource, namespace: string, name: string): string =>
  `${formatQualifiedResource(resource)}|${namespace}|${name}`;
const formatCurrentTimestamp = (): string => new Date().toISOString().replace(/\.\d+Z$/, 'Z');

export const findStoredObject = (
  store: ObjectStore,
  resource: ApiResource,
  namespace: string,
  name: string,
): KubeObject | undefined => store.objects.get(buildStoreKey(resource, namespace, name));

export const getStoredObject = (
  store: ObjectStore,
  resource: ApiResource,
  namespace: string,
  name: string,
): KubeObject => {
  const object = findStoredObject(store, resource, namespace, name);
  if (object === undefined) throw buildNotFoundError(resource, name);
  return object;
};

/** Lists objects, sorted by name. An empty namespace means all namespaces. */
export const listStoredObjects = (
  store: ObjectStore,
  resource: ApiResource,
  namespace: string,
): readonly KubeObject[] => {
  const prefix = `${formatQualifiedResource(resource)}|${namespace === '' ? '' : `${namespace}|`}`;
  const cached = store.listed.get(prefix);
  if (cached !== undefined) return cached;
  const keys = [...store.objects.keys()].filter((key) => key.startsWith(prefix));
  const objects = keys.sort().flatMap((key) => store.objects.get(key) ?? []);
  store.listed.set(prefix, objects);
  return objects;
};

/** Drops the event history, so that a watch from an older resourceVersion gets 410. */
export const compactWatchHistory = (store: ObjectStore): void => {
  store.counter.forgotten = store.counter.revision;
  store.history.length = 0;
};

const emitStoreEvent = (store: ObjectStore, event: StoreEvent): void => {
  store.history.push(event);
  if (store.history.length > MAX_HISTORY_EVENTS) store.counter.forgotten = store.history.shift()?.revision ?? 0;
  for (const listener of store.listeners) listener(event);
};

const advanceRevision = (store: ObjectStore): number => {
  store.listed.clear();
  store.counter.revision += 1;
  return store.counter.revision;
};

const describeFieldWrite = ({ apiVersion }: KubeObject, options: WriteOptions): FieldWrite => ({
  manager: options.manager ?? 'unknown',
  apiVersion,
  time: formatCurrentTimestamp(),
  ...(options.statusOnly && { subresource: 'status' }),
});

/** Stores a new object, which must already be defaulted and valid. Its server-owned metadata is replaced. */
export const createStoredObject = (
  store: ObjectStore,
  resource: ApiResource,
  object: KubeObject,
  options: WriteOptions = {},
): KubeObject => {
  const { name, namespace = '' } = object.metadata;
  const key = buildStoreKey(resource, namespace, name);
  if (store.objects.has(key)) throw buildAlreadyExistsError(resource, name);
  const created = cloneJson(object);
  const { resourceVersion: _resourceVersion, ...metadata } = created.metadata;
  created.apiVersion = listGroupVersions(resource)[0] ?? created.apiVersion;
  // A random uid for an Event, or for a dry run of the state, would shift the seeded pod names and the scrape times.
  const hasFixedUid = resource.kind === 'Event' || (options.dryRun && name.startsWith('canary-rollout-'));
  created.metadata = {
    ...metadata,
    uid: hasFixedUid ? `${resource.kind.toLowerCase()}-${namespace}-${name}` : randomUUID(),
    ...(resource.generation !== 'none' && { generation: 1 }),
    creationTimestamp: formatCurrentTimestamp(),
  };
  const managedFields = buildCreatedManagedFields(created, describeFieldWrite(object, options));
  if (managedFields.length > 0) created.metadata.managedFields = managedFields;
  if (options.dryRun) return created;
  const revision = advanceRevision(store);
  created.metadata.resourceVersion = String(revision);
  store.objects.set(key, created);
  emitStoreEvent(store, { type: 'ADDED', resource, object: created, before: null, revision });
  return created;
};

const shouldIncrementGeneration = (resource: ApiResource, before: KubeObject, after: KubeObject): boolean => {
  if (resource.generation === 'none') return false;
  if (!isEqualAsJson(before.spec, after.spec)) return true;
  return (
    resource.generation === 'spec-and-annotations' &&
    !isEqualAsJson(before.metadata.annotations ?? {}, after.metadata.annotations ?? {})
  );
};

/** Returns the metadata fields that a client cannot change. */
const pickServerOwnedMetadata = ({ metadata }: KubeObject): Partial<Metadata> => {
  const fields = [
    'uid',
    'creationTimestamp',
    'deletionTimestamp',
    'deletionGracePeriodSeconds',
    'generation',
    'resourceVersion',
    'managedFields',
  ] as const;
  return Object.fromEntries(
    fields.flatMap((field) => (metadata[field] === undefined ? [] : [[field, metadata[field]]])),
  );
};

const commitObjectChange = (
  store: ObjectStore,
  resource: ApiResource,
  before: KubeObject,
  after: KubeObject,
): KubeObject => {
  const key = buildStoreKey(resource, after.metadata.namespace ?? '', after.metadata.name);
  const revision = advanceRevision(store);
  after.metadata.resourceVersion = String(revision);
  const isGone =
    after.metadata.deletionTimestamp !== undefined && !after.metadata.finalizers?.length && !isScheduledPod(after);
  if (isGone) store.objects.delete(key);
  else store.objects.set(key, after);
  emitStoreEvent(store, { type: isGone ? 'DELETED' : 'MODIFIED', resource, object: after, before, revision });
  return after;
};

/** A pod that is bound to a node is only removed once its kubelet confirms the deletion. */
const isScheduledPod = (object: KubeObject): boolean =>
  object.kind === 'Pod' && isObject(object.spec) && typeof object.spec['nodeName'] === 'string';

/**
 * A status write also sets annotations. This lets the Deployment controller record the revision without incrementing
 * the generation.
 */
const withStatus = (before: KubeObject, desired: KubeObject): KubeObject => {
  const { annotations } = desired.metadata;
  return {
    ...before,
    metadata: { ...before.metadata, ...(annotations && { annotations }) },
    status: desired.status ?? {},
  };
};

/**
 * Replaces an object with `desired`, which must be complete, defaulted and valid. A write that changes nothing keeps
 * the resourceVersion.
 */
export const updateStoredObject = (
  store: ObjectStore,
  resource: ApiResource,
  before: KubeObject,
  desired: KubeObject,
  options: WriteOptions = {},
): KubeObject => {
  const { name, resourceVersion } = desired.metadata;
  if (resourceVersion !== undefined && resourceVersion !== before.metadata.resourceVersion)
    throw buildConflictError(resource, name);
  const source = options.statusOnly ? withStatus(before, desired) : desired;
  const after = {
    ...cloneJson(source),
    metadata: { ...cloneJson(source.metadata), ...pickServerOwnedMetadata(before) },
  } as KubeObject;
  if (resource.status && !options.statusOnly) {
    if (before.status === undefined) delete after.status;
    else after.status = cloneJson(before.status);
  }
  after.apiVersion = before.apiVersion;
  const write = describeFieldWrite(desired, options);
  const managedFields = buildUpdatedManagedFields(before, after, desired.metadata.managedFields, write);
  if (managedFields.length > 0) after.metadata.managedFields = managedFields;
  else delete after.metadata.managedFields;
  if (isEqualAsJson(before, after)) return before;
  if (!options.statusOnly && shouldIncrementGeneration(resource, before, after))
    after.metadata.generation = (before.metadata.generation ?? 0) + 1;
  return options.dryRun ? after : commitObjectChange(store, resource, before, after);
};

const checkPreconditions = (resource: ApiResource, object: KubeObject, options: StoreDeleteOptions): void => {
  const { name, uid, resourceVersion } = object.metadata;
  if (options.uid !== undefined && options.uid !== uid)
    throw buildPreconditionError(
      resource,
      name,
      `the UID in the precondition (${options.uid}) does not match the UID in record (${uid})`,
      'The object might have been deleted and then recreated',
    );
  if (options.resourceVersion !== undefined && options.resourceVersion !== resourceVersion)
    throw buildPreconditionError(
      resource,
      name,
      `the ResourceVersion in the precondition (${options.resourceVersion}) does not match the ResourceVersion in record (${resourceVersion})`,
      'The object might have been modified',
    );
};

const markForDeletion = (resource: ApiResource, object: KubeObject, graceSeconds: number): KubeObject => {
  const after = cloneJson(object);
  if (after.metadata.deletionTimestamp === undefined && resource.generation !== 'none')
    after.metadata.generation = (after.metadata.generation ?? 0) + 1;
  after.metadata.deletionTimestamp ??= formatCurrentTimestamp();
  after.metadata.deletionGracePeriodSeconds ??= graceSeconds;
  return after;
};

const withPropagationFinalizers = (object: KubeObject, policy: string | undefined): KubeObject => {
  const others = (object.metadata.finalizers ?? []).filter((finalizer) => finalizer !== FOREGROUND_FINALIZER);
  const kept = policy === undefined ? (object.metadata.finalizers ?? []) : others;
  const finalizers = policy === 'Foreground' ? [...others, FOREGROUND_FINALIZER] : kept;
  const { finalizers: _before, ...metadata } = object.metadata;
  return { ...object, metadata: { ...metadata, ...(finalizers.length > 0 && { finalizers }) } };
};

/**
 * Deletes an object, or only marks it for deletion if a finalizer or a kubelet holds it. Dependents are left to the
 * garbage collector.
 */
export const deleteStoredObject = (
  store: ObjectStore,
  resource: ApiResource,
  object: KubeObject,
  options: StoreDeleteOptions = {},
): { readonly object: KubeObject; readonly gone: boolean } => {
  checkPreconditions(resource, object, options);
  const desired = withPropagationFinalizers(object, options.propagationPolicy);
  const waitsForKubelet = isScheduledPod(desired) && options.gracePeriodSeconds !== 0;
  const gone = !waitsForKubelet && !desired.metadata.finalizers?.length;
  if (options.dryRun) return { object: desired, gone };
  if (gone) {
    store.objects.delete(buildStoreKey(resource, object.metadata.namespace ?? '', object.metadata.name));
    const revision = advanceRevision(store);
    const deleted = { ...desired, metadata: { ...desired.metadata, resourceVersion: String(revision) } };
    emitStoreEvent(store, { type: 'DELETED', resource, object: deleted, before: object, revision });
    return { object: deleted, gone };
  }
  const after = markForDeletion(resource, desired, waitsForKubelet ? (options.gracePeriodSeconds ?? 30) : 0);
  return { object: isEqualAsJson(after, object) ? object : commitObjectChange(store, resource, object, after), gone };
};
