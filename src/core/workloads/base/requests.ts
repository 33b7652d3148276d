// Helpers for building API requests and progress results, shared by all workload stages.

import type { ContainerEntry, Deployment } from '../../../base/kube/deployment.ts';
import { buildFencingTokenPath, type FencingGuard } from '../../../base/kube/fencing-tokens.ts';
import { JsonPatch, type PatchOperation } from '../../../base/kube/json-patch.ts';
import { buildDeleteRequest, isOwnedByThisRun } from '../../../base/kube/managed.ts';
import type { KubeObject, ObjectCache, WriteRequest } from '../../../base/kube/objects.ts';
import { formatObjectRef, type ObjectRef } from '../../../base/kube/refs.ts';
import type { StageProgress } from '../../../base/model/observation.ts';
import { ok, problem, type Result } from '../../../base/util/units.ts';

export type PlannedRequests = Result<readonly WriteRequest[], string>;

export const buildNotLockedError = (ref: ObjectRef): PlannedRequests =>
  problem(`${formatObjectRef(ref)} is not locked by this run, so it was not changed.`);

/**
 * Plans the deletion of an object, but only if its lock label or annotation names this run. The delete request has
 * preconditions from that same read, so it fails if the object has been replaced or changed since.
 */
export const planObjectDeletion = (
  cache: ObjectCache,
  ref: ObjectRef,
  guard: FencingGuard,
  propagationPolicy: 'Foreground' | 'Background',
): PlannedRequests => {
  const object = cache.get(ref);
  if (object === null || object.metadata.deletionTimestamp !== undefined) return ok([]);
  return isOwnedByThisRun(object, guard)
    ? ok([buildDeleteRequest(ref, object, propagationPolicy)])
    : buildNotLockedError(ref);
};

/** Concatenates the planned requests, or returns the first error. */
export const combinePlannedRequests = <Item>(
  results: readonly Result<readonly Item[], string>[],
): Result<readonly Item[], string> => {
  const items: Item[] = [];
  for (const result of results) {
    if (!result.ok) return result;
    items.push(...result.value);
  }
  return ok(items);
};

/**
 * Builds a JSON patch that applies only to the object with this UID, and only while its lock label or annotation names
 * this run.
 */
export const buildJsonPatchWithLockTest = (
  object: KubeObject,
  ref: ObjectRef,
  guard: FencingGuard,
  operations: readonly PatchOperation[],
): WriteRequest =>
  JsonPatch.request(ref, [
    JsonPatch.test('/metadata/uid', object.metadata.uid ?? ''),
    JsonPatch.test(buildFencingTokenPath(ref.kind, guard.holder), guard.holder.value),
    ...operations,
  ]);

export const buildSetImageOperations = (
  { podSpecField, index, name, image }: ContainerEntry,
  newImage: string,
): readonly PatchOperation[] => {
  const path = `/spec/template/spec/${podSpecField}/${index}`;
  return [
    JsonPatch.test(`${path}/name`, name),
    JsonPatch.test(`${path}/image`, image),
    JsonPatch.add(`${path}/image`, newImage),
  ];
};

export const buildSetReplicasOperations = ({ replicas }: Deployment, newReplicas: number): readonly PatchOperation[] =>
  replicas === newReplicas
    ? []
    : [JsonPatch.test('/spec/replicas', replicas), JsonPatch.add('/spec/replicas', newReplicas)];

export const PROGRESS_DONE: StageProgress = { kind: 'done' };
export const createPending = (waitingFor: string): StageProgress => ({ kind: 'pending', waitingFor });
