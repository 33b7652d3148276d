// Helpers for building API requests and progress results, shared by all workload stages.

import { type Guard, markPath } from '../kube/objects/fencing-tokens.ts';
import { addAt, jsonPatch, type Operation, testOf } from '../kube/objects/json-patch.ts';
import { deleteRequest, isHeld } from '../kube/objects/managed.ts';
import {
  type KubeObject,
  type ObjectCache,
  type ObjectRef,
  objectIn,
  type Request,
  refText,
} from '../kube/objects/objects.ts';
import type { Progress } from '../rollout/model/rollout.ts';
import { ok, problem, type Result } from '../util/units.ts';
import type { Container, Deployment } from './deployment/read/shape.ts';

export type Requests = Result<readonly Request[], string>;

export const notOurs = (ref: ObjectRef): Requests =>
  problem(`${refText(ref)} is not locked by this run, so it was not changed.`);

/**
 * Deletes an object only if it carries this run's fencing token. The request's preconditions come from the read that
 * showed the token.
 */
export const planRemoval = (
  cache: ObjectCache,
  ref: ObjectRef,
  guard: Guard,
  propagationPolicy: 'Foreground' | 'Background',
): Requests => {
  const object = objectIn(cache, ref);
  if (object === null || object.metadata.deletionTimestamp !== undefined) return ok([]);
  return isHeld(object, guard) ? ok([deleteRequest(ref, object, propagationPolicy)]) : notOurs(ref);
};

/** Concatenates the planned requests, or returns the first error. */
export const allOf = <Item>(results: readonly Result<readonly Item[], string>[]): Result<readonly Item[], string> =>
  results.find((result) => !result.ok) ?? ok(results.flatMap((result) => (result.ok ? result.value : [])));

/**
 * Builds a JSON patch that applies only to the object with this UID, and only while it has this run's fencing token.
 */
export const guarded = (object: KubeObject, ref: ObjectRef, guard: Guard, operations: readonly Operation[]): Request =>
  jsonPatch(ref, [
    testOf('/metadata/uid', object.metadata.uid ?? ''),
    testOf(markPath(ref.kind, guard.holder), guard.holder.value),
    ...operations,
  ]);

export const setImage = ({ list, index, name, image }: Container, newImage: string): readonly Operation[] => {
  const path = `/spec/template/spec/${list}/${index}`;
  return image === newImage
    ? []
    : [testOf(`${path}/name`, name), testOf(`${path}/image`, image), addAt(`${path}/image`, newImage)];
};

export const setReplicas = ({ replicas }: Deployment, newReplicas: number): readonly Operation[] =>
  replicas === newReplicas ? [] : [testOf('/spec/replicas', replicas), addAt('/spec/replicas', newReplicas)];

export const DONE: Progress = { kind: 'done' };
export const pending = (waitingFor: string): Progress => ({ kind: 'pending', waitingFor });
