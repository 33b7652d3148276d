// Requests and progress results that the stages of a workload share.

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

/** With preconditions from the read that showed our mark. */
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

/** All requests, or the first problem. */
export const allOf = <Item>(planned: readonly Result<readonly Item[], string>[]): Result<readonly Item[], string> =>
  planned.find((one) => !one.ok) ?? ok(planned.flatMap((one) => (one.ok ? one.value : [])));

/** A patch that applies only to this very object, and only while it has this run's fencing token. */
export const guarded = (object: KubeObject, ref: ObjectRef, guard: Guard, operations: readonly Operation[]): Request =>
  jsonPatch(ref, [
    testOf('/metadata/uid', object.metadata.uid ?? ''),
    testOf(markPath(ref.kind, guard.holder), guard.holder.value),
    ...operations,
  ]);

export const setImage = ({ list, index, name, image }: Container, to: string): readonly Operation[] => {
  const path = `/spec/template/spec/${list}/${index}`;
  return image === to ? [] : [testOf(`${path}/name`, name), testOf(`${path}/image`, image), addAt(`${path}/image`, to)];
};

export const setReplicas = ({ replicas }: Deployment, to: number): readonly Operation[] =>
  replicas === to ? [] : [testOf('/spec/replicas', replicas), addAt('/spec/replicas', to)];

export const DONE: Progress = { kind: 'done' };
export const pending = (waitingFor: string): Progress => ({ kind: 'pending', waitingFor });
