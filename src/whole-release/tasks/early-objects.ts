// Creates the new objects that the canary needs before it starts. They are kept after a rollback, because a migration
// or the canary's users may have written data to them. The next release adopts them.
import { getApiGroup, type KubeObject, type ObjectRef, type WriteRequest } from '../../kube/objects/objects.ts';
import type { ApplicationChange } from '../../model/application.ts';
import { mapInBatches } from '../../util/batches.ts';
import { ok } from '../../util/units.ts';
import { hashTemplateIgnoringRestarts } from '../../workloads/deployment/read/template.ts';
import {
  buildWriteRequestAsHelmFieldManager,
  HELM_RELEASE_NAME_ANNOTATION,
  serializeFieldNames,
  WRITTEN_FIELDS_ANNOTATION,
  withHelmReleaseMetadata,
} from '../helm/ownership.ts';
import {
  buildCreateObjectRequest,
  buildMergePatchRequest,
  CREATED_BY_ANNOTATION,
  getObjectAnnotation,
  readLastAppliedConfig,
  simulateKubectlApply,
  withAddedAnnotations,
  withLastAppliedAnnotation,
  withoutAnnotationKeys,
} from '../objects/apply.ts';
import { getWorkloadPodTemplate } from '../objects/workloads.ts';
import { formatObjectName } from '../plan/compare.ts';
import { loadReleaseObject } from './release-files.ts';
import type { TaskInput } from './task.ts';
import {
  buildTaskKey,
  createApiTimeoutSignal,
  readLiveObject,
  TASK_DONE,
  type Task,
  type TaskContext,
  type TaskResult,
  writeWithConflictRetry,
} from './task.ts';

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

/**
 * Writes a new object as `kubectl apply` would. The action's `created-by` annotation is included in the last-applied
 * configuration, so that a later `kubectl apply` of the team's own manifest removes it.
 */
const writeObjectLikeKubectl = (
  context: TaskContext,
  { ref, action }: ApplicationChange,
  desired: KubeObject,
  logLine: string,
): Promise<TaskResult> => {
  const annotatedObject = withAddedAnnotations(desired, { [CREATED_BY_ANNOTATION]: context.rolloutId });
  const buildWriteRequest = (live: KubeObject | null): WriteRequest | null => {
    if (live === null) return buildCreateObjectRequest(ref, withLastAppliedAnnotation(annotatedObject));
    const isUnreleased = getObjectAnnotation(readLastAppliedConfig(live), CREATED_BY_ANNOTATION) !== undefined;
    if (action !== 'update' || !isUnreleased) return null;
    return buildMergePatchRequest(ref, live, simulateKubectlApply(annotatedObject, live));
  };
  return writeWithConflictRetry(context, ref, buildWriteRequest, logLine);
};

/**
 * Writes a new object as Helm would. The action's `created-by` annotation is added in a separate patch, so that Helm
 * does not own the annotation and a failed upgrade does not remove it.
 */
const writeObjectLikeHelm = async (
  context: TaskContext,
  { ref, action }: ApplicationChange,
  desired: KubeObject,
  logLine: string,
): Promise<TaskResult> => {
  const { helm } = context.plan;
  const buildWriteRequest = (live: KubeObject | null): WriteRequest | null => {
    if (live !== null && action !== 'update') return null;
    return buildWriteRequestAsHelmFieldManager(
      ref,
      withHelmOrKubectlOwnershipMetadata(context, desired),
      live,
      helm?.isServerSide === true,
    );
  };
  const writeResult = await writeWithConflictRetry(context, ref, buildWriteRequest, logLine);
  if (writeResult.kind !== 'done') return writeResult;
  const fields = serializeFieldNames(desired);
  const annotations = {
    [CREATED_BY_ANNOTATION]: context.rolloutId,
    ...(fields.length <= MAX_FIELDS_LENGTH && { [WRITTEN_FIELDS_ANNOTATION]: fields }),
  };
  return writeWithConflictRetry(context, ref, (live) => {
    if (live === null || getObjectAnnotation(live, HELM_RELEASE_NAME_ANNOTATION) !== helm?.release) return null;
    return buildMergePatchRequest(ref, live, withAddedAnnotations(live, annotations));
  });
};

/**
 * Creates an object that the canary needs before it starts. If a rolled-back release left the object behind, it is
 * updated and adopted instead.
 */
export const buildCreateBeforeCanaryTask = (context: TaskContext, change: ApplicationChange): Task => {
  const { ref, action } = change;
  const logLine = `${action === 'update' ? 'Adopted' : 'Created'} ${formatObjectName(ref)}`;
  const writeEarlyObject = async (): Promise<TaskResult> => {
    const desired = await loadReleaseObject(context, ref);
    if (!desired.ok) return desired.problem;
    if (context.plan.helm === undefined) return writeObjectLikeKubectl(context, change, desired.value, logLine);
    return writeObjectLikeHelm(context, change, desired.value, logLine);
  };
  return { key: buildTaskKey('create', ref), run: writeEarlyObject };
};

/**
 * Removes the action's annotations from an object that was created before the canary. This runs after the promotion,
 * when the object becomes a regular part of the release.
 */
export const buildRemoveCreatedByAnnotationTask = (context: TaskContext, { ref }: ApplicationChange): Task => ({
  key: buildTaskKey('release', ref),
  run: () =>
    writeWithConflictRetry(context, ref, (live) => {
      if (live === null || getObjectAnnotation(live, CREATED_BY_ANNOTATION) === undefined) return null;
      const lastApplied = context.plan.helm === undefined ? readLastAppliedConfig(live) : null;
      const next =
        lastApplied === null
          ? live
          : simulateKubectlApply(withoutAnnotationKeys(lastApplied, [CREATED_BY_ANNOTATION]), live);
      return buildMergePatchRequest(
        ref,
        live,
        withoutAnnotationKeys(next, [CREATED_BY_ANNOTATION, WRITTEN_FIELDS_ANNOTATION]),
      );
    }),
});

/** Object names are shell-quoted because the name of a Role can contain any character. */
const quoteForShell = (word: string): string =>
  /^[\w./:-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;

/** Formats one `kubectl delete` command for each namespace. */
export const formatDeleteCommands = (refs: readonly ObjectRef[]): string => {
  const formatKubectlResource = (ref: ObjectRef): string =>
    quoteForShell(`${[ref.kind.toLowerCase(), getApiGroup(ref)].filter(Boolean).join('.')}/${ref.name}`);
  return [...Map.groupBy(refs.slice(0, MAX_OBJECTS_IN_COMMAND), ({ namespace }) => namespace)]
    .map(
      ([namespace, group]) =>
        `kubectl delete ${namespace === '' ? '' : `--namespace ${namespace} `}${group.map(formatKubectlResource).join(' ')}`,
    )
    .join('\n');
};

export const formatObjectNames = (refs: readonly ObjectRef[]): string => {
  const names = refs.slice(0, MAX_LISTED_NAMES).map(({ kind, name }) => `${kind} ${name}`);
  return refs.length > MAX_LISTED_NAMES
    ? `${names.join(', ')} and ${refs.length - MAX_LISTED_NAMES} more`
    : names.join(', ');
};

export const isEveryStableOnOldVersion = async (context: TaskContext): Promise<TaskInput<boolean>> => {
  for (const { target, stableTemplate } of context.members) {
    const stable = await readLiveObject(context, { ...context.stable, name: target.deployment });
    if (!stable.ok) return stable;
    if (hashTemplateIgnoringRestarts(getWorkloadPodTemplate(stable.value)) !== stableTemplate) return ok(false);
  }
  return ok(true);
};

/**
 * Reports the new objects that remain after a rollback. No deletion is suggested if stable was deployed manually in the
 * meantime, because it may use them.
 */
export const buildReportObjectsLeftByRollbackTask = (
  context: TaskContext,
  changes: readonly ApplicationChange[],
): Task => ({
  key: 'report-early-objects',
  run: async () => {
    const isOldVersion = await isEveryStableOnOldVersion(context);
    if (!isOldVersion.ok) return isOldVersion.problem;
    if (!isOldVersion.value) return TASK_DONE;
    const results = await mapInBatches(changes, async ({ ref }) => ({
      ref,
      answer: await context.application.cluster.read(ref, createApiTimeoutSignal()),
    }));
    const remainingRefs = results
      .filter(
        ({ answer }) =>
          answer.kind === 'ok' && getObjectAnnotation(answer.value, CREATED_BY_ANNOTATION) === context.rolloutId,
      )
      .map(({ ref }) => ref);
    if (remainingRefs.length === 0) return TASK_DONE;
    const text = `The new objects of this release stay, and the next release adopts them: ${formatObjectNames(remainingRefs)}. If nothing else uses them, this removes them with their data:`;
    return { kind: 'done', note: `${text}\n${formatDeleteCommands(remainingRefs.toReversed())}` };
  },
});
