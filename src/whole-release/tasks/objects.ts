// Tasks that write one object of the release, or wait for it to become ready.
import { describeWhyPodIsPending } from '../../kube/objects/job-outcome.ts';
import { MANAGED_BY_LABEL, MANAGED_BY_VALUE } from '../../kube/objects/managed.ts';
import {
  CONFIG_MAP,
  createListRef,
  createObjectRef,
  type KubeObject,
  type ObjectRef,
  POD,
  SECRET,
  type WriteRequest,
} from '../../kube/objects/objects.ts';
import { findPermanentStartFailure } from '../../kube/objects/pod-start.ts';
import type { ApplicationChange, ConfigCopy, ReleaseRecord } from '../../model/application.ts';
import type { ReasonCode } from '../../model/reason.ts';
import { formatDuration } from '../../util/format.ts';
import { asRecord, toCanonicalJson, type UnknownRecord } from '../../util/shape.ts';
import {
  buildCreateObjectRequest,
  buildMergePatchRequest,
  CREATED_BY_ANNOTATION,
  getObjectAnnotation,
  LAST_APPLIED_ANNOTATION,
  readLastAppliedConfig,
  simulateKubectlApply,
  withAddedAnnotations,
  withLastAppliedAnnotation,
} from '../objects/apply.ts';
import { threeWayMerge, withoutServerSetFields } from '../objects/merge.ts';
import { readPreviousVersion, wasChangedByRelease, withPreviousVersionAnnotation } from '../objects/previous.ts';
import {
  CONFIG_VERSION_ANNOTATION,
  computePodTemplateDigest,
  RELEASE_RECORD_ANNOTATION,
  readReleaseRecord,
} from '../objects/record.ts';
import {
  formatPodLabelSelector,
  getWorkloadReadiness,
  listWorkloadImages,
  withPodTemplateAnnotation,
  withWorkloadImages,
} from '../objects/workloads.ts';
import { formatObjectName, withNameAndNamespace } from '../plan/compare.ts';
import { isObjectPrunable } from '../plan/prune.ts';
import { deleteObjectIfSafe } from './delete.ts';
import {
  describeMissingFiles,
  findMatchingHelmClient,
  findMatchingReleaseSource,
  findObjectByRef,
  runWithReleaseObjects,
} from './release-files.ts';
import { runWithRollbackKey } from './rollback-key.ts';
import {
  buildTaskKey,
  createApiTimeoutSignal,
  createTaskFailure,
  runWithLiveObject,
  TASK_DONE,
  type Task,
  type TaskContext,
  type TaskResult,
  toTaskErrorResult,
  writeWithConflictRetry,
} from './task.ts';

/**
 * Gives `use` a function that returns the desired object, from the release's files or, for a rollback, from the
 * object's saved previous version. That function returns null if the object should stay unchanged.
 */
const runWithDesiredObject = (
  context: TaskContext,
  ref: ObjectRef,
  use: (desiredOf: (live: KubeObject | null) => KubeObject | null) => Promise<TaskResult>,
): Promise<TaskResult> => {
  const { undoes } = context.plan;
  if (undoes !== undefined)
    return runWithRollbackKey(context, (key) =>
      use((live) => live && readPreviousVersion(live, { digest: undoes, key })),
    );
  return runWithReleaseObjects(context, (objects) => {
    const object = findObjectByRef(objects, ref, context.stable.namespace);
    return object === undefined
      ? createTaskFailure('release-incomplete', describeMissingFiles(context))
      : use(() => withNameAndNamespace(object, ref));
  });
};

/**
 * Deletes a copy only if its metadata shows that the action created it for this rollout, because the saved state is not
 * trusted.
 */
export const buildDeleteCopyTask = (context: TaskContext, ref: ObjectRef): Task => {
  const isCopyOfThisRollout = (live: KubeObject): boolean =>
    getObjectAnnotation(live, CREATED_BY_ANNOTATION) === context.rolloutId &&
    live.metadata.labels?.[MANAGED_BY_LABEL] === MANAGED_BY_VALUE;
  return {
    key: buildTaskKey('remove', ref),
    title: `delete ${formatObjectName(ref)}`,
    run: () =>
      deleteObjectIfSafe(context, { ref, shouldDelete: isCopyOfThisRollout, verb: 'Deleted', isOwnCopy: true }),
  };
};

export const buildConfigRef = ({ stable }: TaskContext, kind: ConfigCopy['kind'], name: string): ObjectRef =>
  createObjectRef(kind === 'Secret' ? SECRET : CONFIG_MAP, stable.namespace, name);

const pickConfigContent = ({ data, binaryData, stringData, type }: KubeObject): UnknownRecord => ({
  data,
  binaryData,
  stringData,
  type,
});

/**
 * With `apply`, the config copy also stores the original's manifest, so that a job without the files can promote it.
 */
export const buildCreateConfigCopyTask = (context: TaskContext, { kind, name, copy }: ConfigCopy): Task => {
  const [original, ref] = [buildConfigRef(context, kind, name), buildConfigRef(context, kind, copy)];
  const buildConfigCopy = (
    desired: KubeObject,
    live: KubeObject | null,
    installed: readonly KubeObject[],
  ): KubeObject => {
    const lastApplied =
      context.plan.via === 'helm' ? findObjectByRef(installed, original, ref.namespace) : readLastAppliedConfig(live);
    const manifest =
      context.plan.via === 'helm'
        ? {}
        : {
            [LAST_APPLIED_ANNOTATION]:
              getObjectAnnotation(withLastAppliedAnnotation(desired), LAST_APPLIED_ANNOTATION) ?? '',
          };
    const metadata = {
      name: copy,
      namespace: ref.namespace,
      labels: { [MANAGED_BY_LABEL]: MANAGED_BY_VALUE },
      annotations: { ...manifest, [CREATED_BY_ANNOTATION]: context.rolloutId },
    };
    return {
      apiVersion: 'v1',
      kind,
      metadata,
      ...pickConfigContent(live === null ? desired : threeWayMerge(lastApplied ?? {}, desired, live)),
    };
  };
  const createConfigCopy = async (): Promise<TaskResult> => {
    const revision = context.plan.helm?.revision ?? 0;
    const helm = revision === 0 ? null : findMatchingHelmClient(context);
    const installed = helm === null ? null : await context.application.revision(helm, revision);
    return runWithDesiredObject(context, original, (getDesiredObject) =>
      runWithLiveObject(context, original, (live) => {
        const desired = getDesiredObject(live) ?? live;
        const buildCopyRequest = (existing: KubeObject | null): WriteRequest | null =>
          existing !== null || desired === null
            ? null
            : buildCreateObjectRequest(
                ref,
                buildConfigCopy(desired, live, installed?.ok ? installed.value.objects : []),
              );
        return writeWithConflictRetry(
          context,
          ref,
          buildCopyRequest,
          `Created ${kind} ${copy} with the new content of ${name}`,
        );
      }),
    );
  };
  return { key: buildTaskKey('create', ref), run: createConfigCopy };
};

/**
 * If an object has no last-applied configuration, its live state is saved as the previous version. Stable is an
 * exception, because its pod template is already new, and its ReplicaSet has the old one.
 */
const buildApplyRequest = (
  { plan, stable }: TaskContext,
  ref: ObjectRef,
  desired: KubeObject,
  live: KubeObject | null,
  key: Uint8Array | null,
): WriteRequest | null => {
  if (live === null) return buildCreateObjectRequest(ref, withLastAppliedAnnotation(desired));
  const next = simulateKubectlApply(desired, live);
  if (buildMergePatchRequest(ref, live, next) === null) return null;
  const isStable = ref.kind === stable.kind && ref.name === stable.name;
  const previous = readLastAppliedConfig(live) ?? (isStable ? null : withoutServerSetFields(live));
  return buildMergePatchRequest(
    ref,
    live,
    withPreviousVersionAnnotation(next, live, previous, { digest: plan.digest, key }),
  );
};

export const buildPromoteConfigCopyTask = (context: TaskContext, { kind, name, copy }: ConfigCopy): Task => {
  const ref = buildConfigRef(context, kind, name);
  const applyCopyToOriginal = (): Promise<TaskResult> =>
    runWithLiveObject(context, buildConfigRef(context, kind, copy), (liveCopy) => {
      const desired =
        getObjectAnnotation(liveCopy, CREATED_BY_ANNOTATION) === context.rolloutId
          ? readLastAppliedConfig(liveCopy)
          : null;
      if (desired === null)
        return createTaskFailure('promote-failed', `${kind} ${copy}, which has the analysed config, was deleted`);
      return runWithRollbackKey(context, (key) =>
        writeWithConflictRetry(
          context,
          ref,
          (live) => buildApplyRequest(context, ref, withNameAndNamespace(desired, ref), live, key),
          `Applied ${formatObjectName(ref)}`,
        ),
      );
    });
  return {
    key: buildTaskKey('promote', ref),
    run: () =>
      applyCopyToOriginal().then((result) => (result.kind === 'failed' ? { ...result, undoes: true } : result)),
  };
};

export const buildRevertConfigTask = (context: TaskContext, { kind, name }: ConfigCopy, wasPromoted: boolean): Task => {
  const ref = buildConfigRef(context, kind, name);
  const note = `${formatObjectName(ref)} keeps its new content. To restore it, apply the earlier manifest`;
  return {
    key: buildTaskKey('revert', ref),
    run: () =>
      runWithRollbackKey(context, (key) =>
        writeWithConflictRetry(context, ref, (live) => {
          const previous = live && readPreviousVersion(live, { digest: context.plan.digest, key });
          if (live === null || previous === null) return wasPromoted ? { kind: 'done', note } : null;
          return buildMergePatchRequest(ref, live, simulateKubectlApply(previous, live));
        }),
      ),
  };
};

const serializeFirstReleaseRecord = ({ plan: { via, digest } }: TaskContext): string =>
  JSON.stringify({ via, digest, isFirst: true, changes: [], migrations: [] } satisfies ReleaseRecord);

/** Builds a partial object that has only the images of `live`, nested as its kind requires. */
const buildImagesOnlySpec = (live: KubeObject): UnknownRecord => {
  const containers = listWorkloadImages(live).map(({ container, image }) => ({ name: container, image }));
  const template = { spec: { containers } };
  return { spec: live.kind === 'CronJob' ? { jobTemplate: { spec: { template } } } : { template } };
};

/**
 * Only a job that has the manifests and the `prune` input may prune, because the saved state alone is not trusted to
 * delete objects.
 */
const pruneObject = async (context: TaskContext, ref: ObjectRef): Promise<TaskResult> => {
  const { cluster, spec } = context.application;
  const selector = spec?.prune ?? null;
  if (selector === null || (await findMatchingReleaseSource(context)) === null)
    return createTaskFailure('release-incomplete', describeMissingFiles(context));
  // The object may have changed owners since the plan, so the API server evaluates the `prune` selector again. Its
  // labels must be unchanged at the time of the delete.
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

const applyPlannedChange = (context: TaskContext, { ref, action, images }: ApplicationChange): Promise<TaskResult> => {
  if (action === 'delete') return pruneObject(context, ref);
  const { plan, stable, rolloutId } = context;
  const missingResult = createTaskFailure('release-incomplete', `${formatObjectName(ref)} no longer exists`);
  const writeAndLogChange = (
    buildRequest: (live: KubeObject | null) => WriteRequest | TaskResult | null,
  ): Promise<TaskResult> =>
    writeWithConflictRetry(context, ref, buildRequest, `${LOG_VERB_BY_ACTION[action]} ${formatObjectName(ref)}`);
  if (action === 'restart')
    return writeAndLogChange((live) =>
      live === null
        ? missingResult
        : buildMergePatchRequest(ref, live, withPodTemplateAnnotation(live, CONFIG_VERSION_ANNOTATION, rolloutId)),
    );
  if (images !== undefined)
    return writeAndLogChange((live) => {
      if (live === null) return missingResult;
      const next = withWorkloadImages(live, images);
      if (buildMergePatchRequest(ref, live, next) === null) return null;
      return buildMergePatchRequest(
        ref,
        live,
        withPreviousVersionAnnotation(next, live, buildImagesOnlySpec(live), { digest: plan.digest, key: null }),
      );
    });
  return runWithDesiredObject(context, ref, (getDesiredObject) =>
    runWithRollbackKey(context, (key) =>
      writeAndLogChange((live) => {
        const isUndone = live !== null && plan.undoes !== undefined && wasChangedByRelease(live, plan.digest);
        const desired = isUndone ? null : getDesiredObject(live);
        if (desired === null) return null;
        const isNewStable = live === null && ref.kind === stable.kind && ref.name === stable.name;
        return isNewStable
          ? buildCreateObjectRequest(
              ref,
              withAddedAnnotations(withLastAppliedAnnotation(desired), {
                [RELEASE_RECORD_ANNOTATION]: serializeFirstReleaseRecord(context),
              }),
            )
          : buildApplyRequest(context, ref, desired, live, key);
      }),
    ),
  );
};

export const buildApplyChangeTask = (context: TaskContext, change: ApplicationChange): Task => ({
  key: buildTaskKey(change.action, change.ref),
  title: `${change.action} ${change.ref.kind} ${change.ref.name}`,
  run: () => applyPlannedChange(context, change),
});

export const buildAwaitReadyTask = (context: TaskContext, ref: ObjectRef, code: ReasonCode): Task => ({
  key: buildTaskKey('await', ref),
  run: (elapsedMs) =>
    runWithLiveObject(context, ref, async (live) => {
      const name = formatObjectName(ref);
      if (live === null) return createTaskFailure(code, `${name} no longer exists`);
      const readiness = getWorkloadReadiness(live);
      if (readiness.kind === 'ready') {
        context.log(`${name} is ready`);
        return TASK_DONE;
      }
      // The timeout scales with the number of replicas, because a rolling update replaces pods one after another.
      const limitMs =
        context.readyMs *
        Math.max(
          1,
          Number(asRecord(live['spec'])['replicas'] ?? asRecord(live['status'])['desiredNumberScheduled']) || 1,
        );
      const podList = await context.application.cluster.list(
        createListRef(POD, ref.namespace, formatPodLabelSelector(live)),
        createApiTimeoutSignal(),
      );
      const images = JSON.stringify(listWorkloadImages(live));
      const runsCurrentImages = (pod: KubeObject): boolean =>
        listWorkloadImages({ ...pod, spec: { template: pod } }).every(({ image }) => images.includes(image));
      const pods = (podList.kind === 'ok' ? podList.value : []).filter(
        (pod) => pod.metadata.deletionTimestamp === undefined,
      );
      // Only pods of the new version count, and only after a grace period. Old pods may be failing too, and a
      // dependency may have just been created.
      const permanentFailure =
        elapsedMs < STARTUP_GRACE_MS ? null : findPermanentStartFailure(pods.filter(runsCurrentImages));
      const podProblem = permanentFailure ?? describeWhyPodIsPending(pods);
      const why = `${readiness.why}${podProblem === null ? '' : `; ${context.application.secrets.hideValues(podProblem)}`}`;
      if (readiness.kind === 'failed' || permanentFailure !== null)
        return createTaskFailure(code, `${name} did not become ready (${why})`);
      if (elapsedMs >= limitMs)
        return createTaskFailure(code, `${name} was not ready within ${formatDuration(limitMs)} (${why})`);
      return { kind: 'waiting', why: `${name} (${why})` };
    }),
});

const STARTUP_GRACE_MS = 60_000;

/** An object that an earlier attempt left behind is recorded as created, because it is just as new to stable. */
const toRecordedChange = ({ ref, action, when }: ApplicationChange): ReleaseRecord['changes'][number] => ({
  ref,
  action: when === 'before' ? 'create' : action,
  when,
});

/** A repeated run of the same release has fewer changes, so the record keeps the changes of the first run. */
export const buildWriteReleaseRecordTask = (context: TaskContext, isComplete: boolean): Task => ({
  key: isComplete ? 'complete' : 'record',
  run: () =>
    writeWithConflictRetry(context, context.stable, (live) => {
      if (live === null) return null;
      const { via, digest, isFirst, changes, migrations } = context.plan;
      const oldRecord = readReleaseRecord(live);
      const earlierChanges = oldRecord?.digest === digest ? oldRecord.changes : [];
      const addedChanges = changes.filter(
        (change) => !earlierChanges.some(({ ref }) => buildTaskKey('', ref) === buildTaskKey('', change.ref)),
      );
      const record: ReleaseRecord = {
        ...{ via, digest, template: computePodTemplateDigest(live) },
        // No changes are recorded for Helm, which has its own history, or for a first release, which has nothing to
        // roll back to.
        changes:
          via === 'helm' || isFirst ? [] : [...earlierChanges, ...addedChanges].slice(0, 500).map(toRecordedChange),
        migrations: migrations
          .filter(({ ref, when }) => when === 'before' && ref.kind === 'Job')
          .map(({ ref }) => `Job ${ref.name}`),
        ...(isFirst && { isFirst }),
        ...(isComplete && { isComplete }),
      };
      return buildMergePatchRequest(
        context.stable,
        live,
        withAddedAnnotations(live, { [RELEASE_RECORD_ANNOTATION]: JSON.stringify(record) }),
      );
    }),
});
