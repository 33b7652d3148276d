// Tasks that apply, restart or prune one object of the release.
import {
  createListRef,
  type KubeObject,
  type ObjectRef,
  toCacheKey,
  type WriteRequest,
} from '../../kube/objects/objects.ts';
import { CONFIG_VERSION_ANNOTATION, withoutRestartMarkers } from '../../kube/objects/restarts.ts';
import type { ApplicationChange, ReleaseRecord } from '../../model/application.ts';
import { toCanonicalJson, type UnknownRecord } from '../../util/shape.ts';
import { ok } from '../../util/units.ts';
import { withoutAddedEntries } from '../objects/additions.ts';
import {
  buildCreateObjectRequest,
  buildMergePatchRequest,
  readLastAppliedConfig,
  simulateKubectlApply,
  withAddedAnnotations,
  withLastAppliedAnnotation,
  withSpecFields,
} from '../objects/apply.ts';
import { withoutServerSetFields } from '../objects/merge.ts';
import {
  readPreviousObjectFromAnnotation,
  wasChangedByRelease,
  wasSavedWithoutTemplate,
  withPreviousVersionAnnotation,
} from '../objects/previous.ts';
import { RELEASE_RECORD_ANNOTATION } from '../objects/record.ts';
import { withAutoscaledReplicas } from '../objects/replicas.ts';
import {
  getWorkloadPodTemplate,
  listWorkloadImages,
  withPinnedImages,
  withPodTemplateAnnotation,
  withWorkloadImages,
} from '../objects/workloads.ts';
import { formatObjectName } from '../plan/compare.ts';
import { isObjectPrunable } from '../plan/prune.ts';
import { deleteObjectIfSafe } from './delete.ts';
import {
  describeMissingChartOrManifests,
  loadChartOrManifestsMatchingPlan,
  loadReleaseObject,
} from './release-files.ts';
import { loadRollbackEncryptionKey } from './rollback-key.ts';
import {
  buildTaskKey,
  createApiTimeoutSignal,
  createTaskFailure,
  type Task,
  type TaskContext,
  type TaskInput,
  type TaskResult,
  toTaskErrorResult,
  writeWithConflictRetry,
} from './task.ts';

/**
 * Returns a function that maps a live object to its desired content, or to null if it should stay unchanged. The
 * content comes from the release's files. For a rollback, it comes from the previous version that is saved in the live
 * object's annotation.
 */
export const createDesiredManifestLookup = async (
  context: TaskContext,
  ref: ObjectRef,
): Promise<TaskInput<(live: KubeObject | null) => KubeObject | null>> => {
  const { undoes } = context.plan;
  if (undoes !== undefined) {
    const key = await loadRollbackEncryptionKey(context);
    if (!key.ok) return key;
    return ok((live) => {
      const previous = live && readPreviousObjectFromAnnotation(live, { digest: undoes, key: key.value });
      if (previous === null || !wasSavedWithoutTemplate(previous)) return previous;
      // The restored template must be recorded as applied, or the next release could not remove its fields.
      return withSpecFields(previous, { template: withoutRestartMarkers(getWorkloadPodTemplate(live)) });
    });
  }
  const object = await loadReleaseObject(context, ref);
  if (!object.ok) return object;
  return ok(() => object.value);
};

/**
 * Returns the version of an object that `command: rollback` restores: its last-applied configuration, or else the live
 * object. Stable's live object is never saved. After a canary its pod template is already the new one, so the new
 * manifest is saved without a template, and the old template comes from its ReplicaSet.
 */
const selectVersionForRollback = (
  { stable, members }: TaskContext,
  desired: KubeObject,
  live: KubeObject,
): UnknownRecord | null => {
  const lastApplied = readLastAppliedConfig(live);
  if (lastApplied !== null) return lastApplied;
  if (live.kind === stable.kind) {
    if (members.some(({ target }) => target.deployment === live.metadata.name))
      return withSpecFields(desired, { template: null });
    if (live.metadata.name === stable.name) return null;
  }
  return withoutServerSetFields(withoutAddedEntries(live));
};

/** Builds the request that applies an object and saves its previous version for `command: rollback`. */
export const buildApplyRequest = (
  context: TaskContext,
  ref: ObjectRef,
  desired: KubeObject,
  live: KubeObject | null,
  key: Uint8Array | null,
): WriteRequest | null => {
  if (live === null) return buildCreateObjectRequest(ref, withLastAppliedAnnotation(desired));
  const { plan } = context;
  const applied = withPinnedImages(simulateKubectlApply(desired, live), plan.pins);
  const isAutoscaled = plan.autoscaled?.some((other) => toCacheKey(other) === toCacheKey(ref));
  const next = isAutoscaled ? withAutoscaledReplicas(applied, live) : applied;
  if (buildMergePatchRequest(ref, live, next) === null) return null;
  const previous = selectVersionForRollback(context, desired, live);
  return buildMergePatchRequest(
    ref,
    live,
    withPreviousVersionAnnotation(next, live, previous, { digest: plan.digest, key }),
  );
};

const serializeFirstReleaseRecord = ({ plan: { via, digest } }: TaskContext): string =>
  JSON.stringify({ via, digest, isFirst: true, changes: [], migrations: [] } satisfies ReleaseRecord);

/** Builds a partial object that has only the images of `live`, nested as its kind requires. */
const buildWorkloadSpecWithOnlyImages = (live: KubeObject): UnknownRecord => {
  const containers = listWorkloadImages(live).map(({ container, image }) => ({ name: container, image }));
  const template = { spec: { containers } };
  return { spec: live.kind === 'CronJob' ? { jobTemplate: { spec: { template } } } : { template } };
};

/**
 * Deletes an object that is no longer in the manifests. Only a workflow job that has the manifests and the `prune`
 * input may do so, because the saved state alone is not trusted to choose objects for deletion.
 */
const pruneObject = async (context: TaskContext, ref: ObjectRef): Promise<TaskResult> => {
  const { cluster, spec } = context.application;
  const selector = spec?.prune ?? null;
  if (selector === null || (await loadChartOrManifestsMatchingPlan(context)) === null)
    return createTaskFailure('release-incomplete', describeMissingChartOrManifests(context));
  // The object's labels may have changed since planning, so the API server evaluates the `prune` selector again. The
  // object is deleted only if it still has the labels that this query returned.
  const listResult = await cluster.list(
    { ...createListRef(ref, ref.namespace, selector), fieldSelector: `metadata.name=${ref.name}` },
    createApiTimeoutSignal(),
  );
  if (listResult.kind !== 'ok') return toTaskErrorResult(context, ref, listResult);
  const match = listResult.value.find(({ metadata }) => metadata.name === ref.name);
  const isStillPrunable = (live: KubeObject): boolean =>
    live.metadata.uid === match?.metadata.uid &&
    toCanonicalJson(live.metadata.labels) === toCanonicalJson(match?.metadata.labels) &&
    isObjectPrunable(live);
  return deleteObjectIfSafe(context, { ref, shouldDelete: isStillPrunable, verb: 'Pruned' });
};

const LOG_VERB_BY_ACTION = { create: 'Created', update: 'Applied', restart: 'Restarted' } as const;

const applyPlannedChange = async (
  context: TaskContext,
  { ref, action, images }: ApplicationChange,
): Promise<TaskResult> => {
  if (action === 'delete') return pruneObject(context, ref);
  const { plan, stable, rolloutId } = context;
  const missingResult = createTaskFailure('release-incomplete', `${formatObjectName(ref)} no longer exists`);
  const writeAndLogChange = (
    buildRequest: (live: KubeObject | null) => WriteRequest | TaskResult | null,
  ): Promise<TaskResult> =>
    writeWithConflictRetry(context, ref, buildRequest, `${LOG_VERB_BY_ACTION[action]} ${formatObjectName(ref)}`);
  if (action === 'restart')
    return writeAndLogChange((live) => {
      if (live === null) return missingResult;
      return buildMergePatchRequest(ref, live, withPodTemplateAnnotation(live, CONFIG_VERSION_ANNOTATION, rolloutId));
    });
  if (images !== undefined)
    return writeAndLogChange((live) => {
      if (live === null) return missingResult;
      const next = withWorkloadImages(live, images);
      if (buildMergePatchRequest(ref, live, next) === null) return null;
      return buildMergePatchRequest(
        ref,
        live,
        withPreviousVersionAnnotation(next, live, buildWorkloadSpecWithOnlyImages(live), {
          digest: plan.digest,
          key: null,
        }),
      );
    });

  const getDesiredObject = await createDesiredManifestLookup(context, ref);
  if (!getDesiredObject.ok) return getDesiredObject.problem;
  const key = await loadRollbackEncryptionKey(context);
  if (!key.ok) return key.problem;
  return writeAndLogChange((live) => {
    const isUndone = live !== null && plan.undoes !== undefined && wasChangedByRelease(live, plan.digest);
    if (isUndone) return null;
    const desired = getDesiredObject.value(live);
    if (desired === null) return null;
    const isNewStable = live === null && ref.kind === stable.kind && ref.name === stable.name;
    if (!isNewStable) return buildApplyRequest(context, ref, desired, live, key.value);
    const record = { [RELEASE_RECORD_ANNOTATION]: serializeFirstReleaseRecord(context) };
    return buildCreateObjectRequest(ref, withAddedAnnotations(withLastAppliedAnnotation(desired), record));
  });
};

export const buildApplyChangeTask = (context: TaskContext, change: ApplicationChange): Task => ({
  key: buildTaskKey(change.action, change.ref),
  title: `${change.action} ${change.ref.kind} ${change.ref.name}`,
  run: () => applyPlannedChange(context, change),
});
