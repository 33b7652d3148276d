// `helm rollback` deletes every object that the target revision lacks, unless the live object has the `keep` resource
// policy (`update` in Helm's pkg/kube/client.go). Objects that must survive therefore get that policy while Helm runs.

import { createApiTimeout } from '../../../base/calls/retry.ts';
import { ANNOTATION_PREFIX } from '../../../base/kube/fencing-tokens.ts';
import { getObjectAnnotation, type KubeObject, type WriteRequest } from '../../../base/kube/objects.ts';
import type { ObjectRef } from '../../../base/kube/refs.ts';
import { mapConcurrently } from '../../../base/util/concurrency.ts';
import { ok, problem } from '../../../base/util/units.ts';
import { buildMergePatchRequest, withAddedAnnotations, withoutAnnotationKeys } from '../objects/apply.ts';
import { HELM_RESOURCE_POLICY_ANNOTATION } from '../objects/retention.ts';
import { createObjectRefResolver, isSameKubeObject } from '../plan/compare.ts';
import { type Task, type TaskInput, type TaskResult, toTaskError } from './result.ts';
import { buildTaskKey, type TaskContext, writeWithRetry } from './task.ts';

/** This annotation distinguishes a `keep` policy that the action added from one that the user set. */
const TEMPORARY_KEEP_ANNOTATION = `${ANNOTATION_PREFIX}temporary-keep`;

export interface LiveObject {
  readonly ref: ObjectRef;
  readonly live: KubeObject;
}

/** Reads the live version of each object that exists and is not in `excludedObjects`. */
export const readLiveObjectsExcept = async (
  context: TaskContext,
  objects: readonly KubeObject[],
  excludedObjects: readonly KubeObject[],
): Promise<TaskInput<readonly LiveObject[]>> => {
  const { wholeRelease, stable, rolloutId } = context;
  const selectedObjects = objects.filter(
    (object) => !excludedObjects.some((other) => isSameKubeObject(stable.namespace, object, other)),
  );
  const locate = await createObjectRefResolver(
    { wholeRelease, namespace: stable.namespace, rolloutId, signal: createApiTimeout() },
    selectedObjects,
  );
  if (!locate.ok) return problem({ kind: 'unreachable', why: locate.problem[0]?.message ?? 'API discovery failed' });
  const refs = selectedObjects.flatMap((object) => locate.value(object) ?? []);
  const results = await mapConcurrently(refs, async (ref) => ({
    ref,
    answer: await wholeRelease.cluster.read(ref, createApiTimeout()),
  }));
  const liveObjects: LiveObject[] = [];
  for (const { ref, answer } of results) {
    if (answer.kind === 'ok') liveObjects.push({ ref, live: answer.value });
    else if (answer.kind !== 'missing') return problem(toTaskError(ref, answer));
  }
  return ok(liveObjects);
};

const buildAddKeepPolicyRequest = (ref: ObjectRef, live: KubeObject | null): WriteRequest | null => {
  if (live === null || getObjectAnnotation(live, HELM_RESOURCE_POLICY_ANNOTATION) === 'keep') return null;
  const annotations = { [HELM_RESOURCE_POLICY_ANNOTATION]: 'keep', [TEMPORARY_KEEP_ANNOTATION]: 'true' };
  return buildMergePatchRequest(ref, live, withAddedAnnotations(live, annotations));
};

const buildRemoveKeepPolicyRequest = (ref: ObjectRef, live: KubeObject | null): WriteRequest | null => {
  if (live === null || getObjectAnnotation(live, TEMPORARY_KEEP_ANNOTATION) === undefined) return null;
  const next = withoutAnnotationKeys(live, [HELM_RESOURCE_POLICY_ANNOTATION, TEMPORARY_KEEP_ANNOTATION]);
  return buildMergePatchRequest(ref, live, next);
};

/**
 * Runs a Helm command while these objects have `helm.sh/resource-policy: keep`. Helm runs only if every object got the
 * annotation. If removing the annotation fails afterwards, the final clean-up tries again.
 */
export const runWithTemporaryKeepPolicy = async (
  context: TaskContext,
  refs: readonly ObjectRef[],
  run: () => Promise<TaskResult>,
): Promise<TaskResult> => {
  const annotateResults = await mapConcurrently(refs, (ref) =>
    writeWithRetry(context, ref, (live) => buildAddKeepPolicyRequest(ref, live)),
  );
  let result = annotateResults.find(({ kind }) => kind !== 'done');
  if (result === undefined) result = await run();
  await mapConcurrently(refs, (ref) => writeWithRetry(context, ref, (live) => buildRemoveKeepPolicyRequest(ref, live)));
  return result;
};

/** Removes a temporary `keep` policy that a killed run left behind. */
export const buildRemoveKeepPolicyTask = (context: TaskContext, ref: ObjectRef): Task => ({
  key: buildTaskKey('unkeep', ref),
  title: `remove the annotation ${HELM_RESOURCE_POLICY_ANNOTATION} from ${ref.kind} ${ref.name}`,
  run: () => writeWithRetry(context, ref, (live) => buildRemoveKeepPolicyRequest(ref, live)),
});
