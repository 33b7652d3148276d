// Helpers for building API requests and progress results, shared by all workload stages.

import type { ContainerEntry, Deployment } from '../../../base/kube/objects/deployment.ts';
import { buildFencingTokenPath, type FencingGuard } from '../../../base/kube/objects/fencing-tokens.ts';
import {
  buildAddOperation,
  buildJsonPatchRequest,
  buildTestOperation,
  type PatchOperation,
} from '../../../base/kube/objects/json-patch.ts';
import { buildDeleteRequest, isOwnedByThisRun } from '../../../base/kube/objects/managed.ts';
import {
  formatObjectRef,
  getCachedObject,
  type KubeObject,
  type ObjectCache,
  type ObjectRef,
  type WriteRequest,
} from '../../../base/kube/objects/objects.ts';
import type { StageProgress } from '../../../base/model/rollout.ts';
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
  const object = getCachedObject(cache, ref);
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
  buildJsonPatchRequest(ref, [
    buildTestOperation('/metadata/uid', object.metadata.uid ?? ''),
    buildTestOperation(buildFencingTokenPath(ref.kind, guard.holder), guard.holder.value),
    ...operations,
  ]);

export const buildSetImageOperations = (
  { list, index, name, image }: ContainerEntry,
  newImage: string,
): readonly PatchOperation[] => {
  if (image === newImage) return [];
  const path = `/spec/template/spec/${list}/${index}`;
  return [
    buildTestOperation(`${path}/name`, name),
    buildTestOperation(`${path}/image`, image),
    buildAddOperation(`${path}/image`, newImage),
  ];
};

export const buildSetReplicasOperations = ({ replicas }: Deployment, newReplicas: number): readonly PatchOperation[] =>
  replicas === newReplicas
    ? []
    : [buildTestOperation('/spec/replicas', replicas), buildAddOperation('/spec/replicas', newReplicas)];

export const PROGRESS_DONE: StageProgress = { kind: 'done' };
export const createPendingStageProgress = (waitingFor: string): StageProgress => ({ kind: 'pending', waitingFor });
