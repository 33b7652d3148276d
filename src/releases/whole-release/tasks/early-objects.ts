// Creates the new objects that the canary needs before it starts, or adopts those that a rejected release has left.

import { type Snippet, toShellSnippet } from '../../../base/findings/finding.ts';
import { getApiGroup, getObjectAnnotation, type KubeObject, type WriteRequest } from '../../../base/kube/objects.ts';
import type { ObjectRef } from '../../../base/kube/refs.ts';
import type { ObjectChange } from '../../../base/model/whole-release.ts';
import { quoteShellWord } from '../../../base/util/quote.ts';
import {
  buildWriteRequestAsHelmFieldManager,
  HELM_RELEASE_NAME_ANNOTATION,
  serializeFieldNames,
  WRITTEN_FIELDS_ANNOTATION,
  withHelmReleaseMetadata,
} from '../helm/ownership.ts';
import {
  buildCreateRequest,
  buildMergePatchRequest,
  CREATED_BY_ANNOTATION,
  readCreatingRolloutId,
  withAddedAnnotations,
  withCreatedByAnnotation,
  withLastAppliedAnnotation,
  withoutAnnotationKeys,
  withProvisionalCreatedByAnnotation,
} from '../objects/apply.ts';
import { formatObjectName } from '../plan/compare.ts';
import { loadNextVersion } from './next-version.ts';
import { loadReleaseObject } from './release-files.ts';
import type { Task, TaskResult } from './result.ts';
import { buildTaskKey, type TaskContext, writeWithRetry } from './task.ts';

const MAX_LISTED_NAMES = 5;
/**
 * The size limit for the annotation that lists the fields that the action wrote. A longer list is not saved, because
 * all annotations of an object share 256 KiB, and a CRD's field names can exceed that.
 */
const MAX_FIELDS_LENGTH = 64 * 1024;
/**
 * The most objects that the suggested `kubectl delete` command names. The command is saved in the rollout's state,
 * where a text may not exceed 16 KiB.
 */
const MAX_OBJECTS_IN_COMMAND = 50;

/** Adds the metadata that makes Helm or kubectl treat the object as its own. */
export const withHelmOrKubectlOwnershipMetadata = (
  { plan: { helm, via }, stable }: TaskContext,
  object: KubeObject,
): KubeObject => {
  if (helm !== undefined) return withHelmReleaseMetadata(object, helm.release, stable.namespace);
  return via === 'apply' ? withLastAppliedAnnotation(object) : object;
};

const writeObjectLikeKubectl = (
  context: TaskContext,
  { ref, action }: ObjectChange,
  logLine: string,
): Promise<TaskResult> => {
  const buildWriteRequest = async (live: KubeObject | null): Promise<WriteRequest | TaskResult | null> => {
    if (live !== null && (action !== 'update' || readCreatingRolloutId(live) === undefined)) return null;
    const next = await loadNextVersion(context, ref, live);
    if (!next.ok) return next.problem;
    if (next.value === null) return null;
    const object = withCreatedByAnnotation(next.value, context.rolloutId);
    return live === null ? buildCreateRequest(ref, object) : buildMergePatchRequest(ref, live, object);
  };
  return writeWithRetry(context, ref, buildWriteRequest, logLine);
};

/**
 * Writes a new object as Helm would. The action's `created-by` annotation is set in a separate patch, so that Helm does
 * not own it and a failed upgrade does not remove it. Until then it is provisional, in case the runner dies in between.
 */
const writeObjectLikeHelm = async (
  context: TaskContext,
  { ref, action }: ObjectChange,
  desired: KubeObject,
  logLine: string,
): Promise<TaskResult> => {
  const { helm } = context.plan;
  const buildWriteRequest = (live: KubeObject | null): WriteRequest | null => {
    if (live !== null && action !== 'update') return null;
    const object = withHelmOrKubectlOwnershipMetadata(context, desired);
    return buildWriteRequestAsHelmFieldManager(
      ref,
      live === null ? withProvisionalCreatedByAnnotation(object, context.rolloutId) : object,
      live,
      helm?.isServerSide === true,
    );
  };
  const writeResult = await writeWithRetry(context, ref, buildWriteRequest, logLine);
  if (writeResult.kind !== 'done') return writeResult;
  const fields = serializeFieldNames(desired);
  const annotations = {
    [CREATED_BY_ANNOTATION]: context.rolloutId,
    ...(fields.length <= MAX_FIELDS_LENGTH && { [WRITTEN_FIELDS_ANNOTATION]: fields }),
  };
  return writeWithRetry(context, ref, (live) => {
    if (live === null || getObjectAnnotation(live, HELM_RELEASE_NAME_ANNOTATION) !== helm?.release) return null;
    return buildMergePatchRequest(ref, live, withAddedAnnotations(live, annotations));
  });
};

/**
 * Creates an object that the canary needs before it starts. If a rolled-back release left the object behind, it is
 * updated and adopted instead.
 */
export const buildCreateBeforeCanaryTask = (context: TaskContext, change: ObjectChange): Task => {
  const { ref, action } = change;
  const logLine = `${action === 'update' ? 'Adopted' : 'Created'} ${formatObjectName(ref)}`;
  const writeEarlyObject = async (): Promise<TaskResult> => {
    if (context.plan.helm === undefined) return writeObjectLikeKubectl(context, change, logLine);
    const desired = await loadReleaseObject(context, ref);
    if (!desired.ok) return desired.problem;
    return writeObjectLikeHelm(context, change, desired.value, logLine);
  };
  return { key: buildTaskKey('create', ref), run: writeEarlyObject };
};

/**
 * Removes the action's annotations from an object that was created before the canary. This runs after the promotion,
 * when the object becomes a regular part of the release.
 */
export const buildRemoveCreatedByAnnotationTask = (context: TaskContext, { ref }: ObjectChange): Task => ({
  key: buildTaskKey('release', ref),
  run: () =>
    writeWithRetry(context, ref, (live) => {
      if (live === null || getObjectAnnotation(live, CREATED_BY_ANNOTATION) === undefined) return null;
      const next = withoutAnnotationKeys(withCreatedByAnnotation(live, null), [WRITTEN_FIELDS_ANNOTATION]);
      return buildMergePatchRequest(ref, live, next);
    }),
});

/** Formats one kubectl command for each namespace. The name of a Role can contain any character. */
export const formatKubectlCommands = (
  verb: string,
  refs: readonly ObjectRef[],
  ...args: readonly string[]
): Snippet => {
  const formatKubectlResource = (ref: ObjectRef): string =>
    quoteShellWord(`${[ref.kind.toLowerCase(), getApiGroup(ref)].filter(Boolean).join('.')}/${ref.name}`);
  const commands = [...Map.groupBy(refs.slice(0, MAX_OBJECTS_IN_COMMAND), ({ namespace }) => namespace)].map(
    ([namespace, group]) => {
      const flags = namespace === '' ? [] : ['--namespace', namespace];
      return ['kubectl', verb, ...flags, ...group.map(formatKubectlResource), ...args].join(' ');
    },
  );
  return toShellSnippet(...commands);
};

export const formatDeleteCommands = (refs: readonly ObjectRef[]): Snippet => formatKubectlCommands('delete', refs);

export const formatObjectNames = (refs: readonly Pick<ObjectRef, 'kind' | 'name'>[]): string => {
  const names = refs.slice(0, MAX_LISTED_NAMES).map(({ kind, name }) => `${kind} ${name}`);
  return refs.length > MAX_LISTED_NAMES
    ? `${names.join(', ')} and ${refs.length - MAX_LISTED_NAMES} more`
    : names.join(', ');
};
