// Gives an existing object the release's additions before the canary starts.

import { createApiTimeout } from '../../../base/calls/retry.ts';
import { getObjectAnnotation, type KubeObject, SECRET, type WriteRequest } from '../../../base/kube/objects.ts';
import { createObjectRef, type ObjectRef } from '../../../base/kube/refs.ts';
import { asRecord } from '../../../base/util/shape.ts';
import type { Ms } from '../../../base/util/units.ts';
import {
  ADDED_ENTRIES_ANNOTATION,
  findGeneratedSecretName,
  listAdditiveEntryIds,
  listGeneratedSecretKeys,
  readAddedEntryIds,
  withAdditions,
} from '../objects/additions.ts';
import { buildMergePatchRequest, withAddedAnnotations, withoutAnnotationKeys } from '../objects/apply.ts';
import { formatObjectName } from '../plan/compare.ts';
import { loadNextVersion } from './next-version.ts';
import { createTaskFailure, TASK_DONE, type Task, type TaskResult, toTaskError } from './result.ts';
import { buildTaskKey, readLiveObject, type TaskContext, writeWithRetry } from './task.ts';

const extendObject = async (context: TaskContext, ref: ObjectRef): Promise<TaskResult> => {
  const buildPatch = async (live: KubeObject | null): Promise<WriteRequest | TaskResult | null> => {
    const next = await loadNextVersion(context, ref, live);
    if (!next.ok) return next.problem;
    if (live === null || next.value === null) return null;
    const trial = buildMergePatchRequest(ref, live, withAdditions(live, next.value), false);
    if (trial === null) return null;
    // Entries can only be compared once they have the API server's defaults.
    const options = { dryRun: true, signal: createApiTimeout() };
    const defaulted = await context.wholeRelease.cluster.send({ ...trial, dropsUnknownFields: true }, options);
    if (defaulted.kind !== 'ok') return toTaskError(ref, defaulted);
    const extended = withAdditions(live, defaulted.value);
    const existingIds = listAdditiveEntryIds(live);
    const ids = [
      ...readAddedEntryIds(live),
      ...listAdditiveEntryIds(extended).filter((id) => !existingIds.includes(id)),
    ];
    return buildMergePatchRequest(
      ref,
      live,
      withAddedAnnotations(extended, { [ADDED_ENTRIES_ANNOTATION]: ids.join(' ') }),
    );
  };
  return writeWithRetry(context, ref, buildPatch, `Added the release's new entries to ${formatObjectName(ref)}`);
};

/** A pod with `envFrom` would start without a key that its Secret gets a moment later. */
const waitForSecretKeys = async (context: TaskContext, ref: ObjectRef, elapsedMs: Ms): Promise<TaskResult> => {
  const source = await readLiveObject(context, ref);
  if (!source.ok) return source.problem;
  const name = source.value && findGeneratedSecretName(source.value);
  if (source.value === null || name === null) return TASK_DONE;
  const secret = await readLiveObject(context, createObjectRef(SECRET, ref.namespace, name));
  // Without permission to read the Secret, only the kubelet waits, for the keys that the pods name.
  if (!secret.ok) return secret.problem.kind === 'failed' ? TASK_DONE : secret.problem;
  const missingKeys = listGeneratedSecretKeys(source.value).filter((key) => !(key in asRecord(secret.value?.['data'])));
  if (missingKeys.length === 0) return TASK_DONE;
  const why = `${formatObjectName(ref)} to write ${missingKeys.join(', ')} to Secret ${name}`;
  const remainingMs = context.readyTimeoutMs - elapsedMs;
  if (remainingMs > 0) return { kind: 'waiting', why, remainingMs };
  return createTaskFailure('canary-not-ready', `Timed out waiting for ${why}. Check its events and its controller`);
};

export const listExtensionTasks = (context: TaskContext): readonly Task[] => {
  const { extendedObjects = [] } = context.plan;
  return [
    ...extendedObjects.map(
      (ref): Task => ({ key: buildTaskKey('extend', ref), run: () => extendObject(context, ref) }),
    ),
    ...extendedObjects.map(
      (ref): Task => ({
        key: buildTaskKey('await', ref),
        run: (elapsedMs) => waitForSecretKeys(context, ref, elapsedMs),
      }),
    ),
  ];
};

/** Removes the annotation, and leaves the entries. */
export const buildKeepExtensionTask = (context: TaskContext, ref: ObjectRef): Task => ({
  key: buildTaskKey('end-extension', ref),
  title: `remove the annotation ${ADDED_ENTRIES_ANNOTATION} from ${formatObjectName(ref)}`,
  run: () =>
    writeWithRetry(context, ref, (live) => {
      if (live === null || getObjectAnnotation(live, ADDED_ENTRIES_ANNOTATION) === undefined) return null;
      return buildMergePatchRequest(ref, live, withoutAnnotationKeys(live, [ADDED_ENTRIES_ANNOTATION]));
    }),
});
