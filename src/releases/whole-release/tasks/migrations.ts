// Runs a migration Job or a Helm hook exactly once. A running migration is never stopped.

import { createApiTimeout } from '../../../base/calls/retry.ts';
import { findStatusCondition } from '../../../base/kube/conditions.ts';
import { withConfigCopies } from '../../../base/kube/config-names.ts';
import { ANNOTATION_PREFIX } from '../../../base/kube/fencing-tokens.ts';
import { getObjectAnnotation, type KubeObject, type WriteRequest } from '../../../base/kube/objects.ts';
import type { ObjectRef } from '../../../base/kube/refs.ts';
import { getWorkloadPodSpec, isJobKind, isJobOrPod, withWorkloadPodSpec } from '../../../base/kube/workloads.ts';
import type { PlannedMigration } from '../../../base/model/whole-release.ts';
import { formatDuration } from '../../../base/util/format.ts';
import { asRecord, asString, toCanonicalJson } from '../../../base/util/shape.ts';
import { type Ms, ok, problem } from '../../../base/util/units.ts';
import { buildWriteRequestAsHelmFieldManager } from '../helm/ownership.ts';
import {
  buildCreateRequest,
  buildMergePatchRequest,
  CREATED_BY_ANNOTATION,
  MIGRATION_ANNOTATION,
  withAddedAnnotations,
} from '../objects/apply.ts';
import { formatObjectName, withNameAndNamespace } from '../plan/compare.ts';
import type { SourceMigration } from '../source/manifests.ts';
import { deleteObjectIfSafe } from './delete.ts';
import { withHelmOrKubectlOwnershipMetadata } from './early-objects.ts';
import { updateHookInPlace, withHookContent } from './hooks.ts';
import { type RunState, readMigrationRunState } from './job-state.ts';
import { readLiveObjectsExcept } from './keep.ts';
import { findReasonToKeepHook } from './kept-hooks.ts';
import { loadReleaseObject, loadReleaseSource } from './release-files.ts';
import { createTaskFailure, TASK_DONE, type Task, type TaskInput, type TaskResult, toTaskError } from './result.ts';
import { buildTaskKey, readLiveObject, type TaskContext, writeWithRetry } from './task.ts';

/**
 * This annotation marks a migration Job that was changed to read the canary's temporary copies of ConfigMaps or
 * Secrets. The Job then differs from its manifest, so `kubectl apply` could not update it.
 */
const READS_COPIES_ANNOTATION = `${ANNOTATION_PREFIX}reads-copies`;
/**
 * The time for which a migration Job is not replaced after it has ended. Another service's release may have started a
 * Job with the same name, and that release polls only once a second for the result.
 */
const RESULT_READ_GRACE_MS: Ms = 5_000;

const belongsToMigration = (live: KubeObject, { idempotencyKey }: PlannedMigration): boolean =>
  getObjectAnnotation(live, MIGRATION_ANNOTATION) === idempotencyKey;

/**
 * Builds the manifest with which a migration is created. A Job's `ttlSecondsAfterFinished` is removed, so that
 * Kubernetes cannot delete the Job before its result is saved.
 */
const buildMigrationManifest = (
  context: TaskContext,
  { ref, idempotencyKey, when }: PlannedMigration,
  { object, origin }: Pick<SourceMigration, 'object' | 'origin'>,
): KubeObject => {
  const baseObject =
    origin === 'release'
      ? withHelmOrKubectlOwnershipMetadata(context, withNameAndNamespace(object, ref))
      : withNameAndNamespace(object, ref);
  const annotatedObject = withAddedAnnotations(baseObject, {
    [MIGRATION_ANNOTATION]: idempotencyKey,
    [CREATED_BY_ANNOTATION]: context.rolloutId,
  });
  // Helm runs a pre-upgrade hook before it writes the chart's ordinary config, so such a hook sees only new hooks.
  const copies = context.plan.configCopies.filter(
    ({ isHook }) => when === 'before' && (isHook || context.plan.via !== 'helm'),
  );
  if (ref.kind === 'Pod')
    return { ...annotatedObject, spec: withConfigCopies(asRecord(annotatedObject['spec']), copies) };
  if (!isJobKind(ref)) return annotatedObject;
  const { ttlSecondsAfterFinished: _ttl, ...spec } = asRecord(annotatedObject['spec']);
  const job = { ...annotatedObject, spec };
  const podSpec = withConfigCopies(getWorkloadPodSpec(job), copies);
  if (origin === 'hook') return withWorkloadPodSpec(job, podSpec);
  if (toCanonicalJson(podSpec) === toCanonicalJson(getWorkloadPodSpec(job))) return job;
  return withAddedAnnotations(withWorkloadPodSpec(job, podSpec), { [READS_COPIES_ANNOTATION]: 'true' });
};

/** The only migrations of a rollback are hooks of the earlier Helm revision. */
export const loadMigrationManifest = async (
  context: TaskContext,
  migration: PlannedMigration,
): Promise<TaskInput<KubeObject>> => {
  if (context.plan.helm?.rollbackTo !== undefined) {
    const hook = await loadReleaseObject(context, migration.ref);
    return hook.ok ? ok(buildMigrationManifest(context, migration, { object: hook.value, origin: 'hook' })) : hook;
  }
  const source = await loadReleaseSource(context);
  if (!source.ok) return source;
  const sourceMigration = source.value.migrations[migration.index];
  if (sourceMigration !== undefined) return ok(buildMigrationManifest(context, migration, sourceMigration));
  return problem(
    createTaskFailure('release-incomplete', `The release no longer has ${formatObjectName(migration.ref)}`),
  );
};

/**
 * Builds the request that creates or updates a migration or hook. A hook that is not a Job or Pod, such as a CRD, is
 * written under Helm's field manager. Helm 4 later applies such a hook in place, and would fail on fields that another
 * manager owns.
 */
const buildMigrationWriteRequest = (
  context: TaskContext,
  { ref }: PlannedMigration,
  manifest: KubeObject,
  live: KubeObject | null,
): WriteRequest | null =>
  isJobOrPod(ref)
    ? buildCreateRequest(ref, manifest)
    : buildWriteRequestAsHelmFieldManager(ref, manifest, live, context.plan.helm?.isServerSide === true);

/** An existing volume or claim is left unchanged, because nearly all of its spec is immutable. */
const isVolumeOrClaim = ({ kind }: ObjectRef): boolean => kind.startsWith('PersistentVolume');

/** Returns an existing hook that is no Job or Pod as this release will leave it. Null means that it stays as it is. */
export const predictHookContent = async (
  context: TaskContext,
  hook: PlannedMigration,
  live: KubeObject,
): Promise<TaskInput<KubeObject | null>> => {
  const manifest = await loadMigrationManifest(context, hook);
  if (!manifest.ok) return manifest;
  if ((await findReasonToKeepHook(context, hook, live)) === null) return ok(withHookContent(live, manifest.value));
  const request = buildMigrationWriteRequest(context, hook, manifest.value, live);
  if (request === null || isVolumeOrClaim(hook.ref)) return ok(null);
  const options = { dryRun: true, signal: createApiTimeout() };
  const stored = await context.wholeRelease.cluster.send({ ...request, dropsUnknownFields: true }, options);
  return stored.kind === 'ok' ? ok(stored.value) : problem(toTaskError(hook.ref, stored));
};

const waitOrTimeOut = (limitMs: Ms, elapsedMs: Ms, why: string): TaskResult =>
  elapsedMs < limitMs
    ? { kind: 'waiting', why, remainingMs: limitMs - elapsedMs }
    : createTaskFailure('migration-failed', `Timed out waiting for ${why}`);

const hasJobJustEnded = (job: KubeObject, now: Ms): boolean =>
  ['Complete', 'Failed', 'FailureTarget'].some((type) => {
    const ageMs = now - Date.parse(asString(findStatusCondition(job['status'], type)?.['lastTransitionTime']) ?? '');
    return Math.abs(ageMs) < RESULT_READ_GRACE_MS;
  });

const shouldDeleteByHookPolicy = ({ deleteOn }: PlannedMigration, { state }: RunState): boolean =>
  (state === 'failed' && deleteOn.includes('failed')) || (state === 'passed' && deleteOn.includes('succeeded'));

/** Handles an existing Job or Pod that has the migration's name. Returns null if it should be replaced. */
const checkExistingMigrationRun = async (
  context: TaskContext,
  migration: PlannedMigration,
  live: KubeObject,
  elapsedMs: Ms,
): Promise<TaskResult | null> => {
  const { ref, replaces } = migration;
  const run = await readMigrationRunState(context.wholeRelease, live);
  const isThisRollout = getObjectAnnotation(live, CREATED_BY_ANNOTATION) === context.rolloutId;
  if (belongsToMigration(live, migration) && (isThisRollout || run.state === 'passed' || run.isRunning))
    return TASK_DONE;
  if (run.isRunning)
    return waitOrTimeOut(
      migration.timeoutMs ?? context.readyTimeoutMs,
      elapsedMs,
      `the earlier ${formatObjectName(ref)}, which is still running`,
    );
  if (!isThisRollout && hasJobJustEnded(live, context.wholeRelease.clock.now()))
    return { kind: 'waiting', why: `the earlier ${formatObjectName(ref)}, which has just ended` };
  if (replaces || shouldDeleteByHookPolicy(migration, run)) return null;
  const command = `kubectl delete ${ref.kind.toLowerCase()} ${ref.name} --namespace ${ref.namespace}`;
  return createTaskFailure(
    'migration-failed',
    `${formatObjectName(ref)} exists already, and its hook-delete-policy does not let Helm replace it. Add \`before-hook-creation\` to the policy, or run \`${command}\``,
  );
};

const startMigration = async (
  context: TaskContext,
  migration: PlannedMigration,
  elapsedMs: Ms,
): Promise<TaskResult> => {
  const { ref } = migration;
  const name = formatObjectName(ref);
  const waitForEarlierDeletion = (): TaskResult =>
    waitOrTimeOut(migration.timeoutMs ?? context.readyTimeoutMs, elapsedMs, `the deletion of the earlier ${name}`);

  // An object with the migration's name may exist from an earlier release. It may have to finish first, or be kept
  // because it holds data.
  const earlier = await readLiveObject(context, ref);
  if (!earlier.ok) return earlier.problem;
  const earlierObject = earlier.value;
  let reasonToKeep: string | null = null;
  if (earlierObject !== null) {
    if (earlierObject.metadata.deletionTimestamp !== undefined) return waitForEarlierDeletion();
    if (isJobOrPod(ref)) {
      const result = await checkExistingMigrationRun(context, migration, earlierObject, elapsedMs);
      if (result !== null) return result;
    } else {
      if (belongsToMigration(earlierObject, migration)) return TASK_DONE;
      reasonToKeep = await findReasonToKeepHook(context, migration, earlierObject);
      if (reasonToKeep !== null && isVolumeOrClaim(ref)) return TASK_DONE;
    }
  }

  // The migration's manifest is loaded before the earlier object is deleted. A workflow job that lacks the manifest
  // then fails without deleting an object that it cannot recreate.
  const manifestResult = await loadMigrationManifest(context, migration);
  if (!manifestResult.ok) return manifestResult.problem;
  const manifest = manifestResult.value;

  if (reasonToKeep !== null)
    return writeWithRetry(
      context,
      ref,
      (live) => buildMigrationWriteRequest(context, migration, manifest, live),
      `Updated the hook ${name} instead of replacing it, because ${reasonToKeep}`,
    );
  if (earlierObject !== null) {
    const updateResult = isJobOrPod(ref) ? null : await updateHookInPlace(context, migration, manifest);
    if (updateResult !== null) return updateResult;
    const isEarlierObject = (live: KubeObject): boolean => live.metadata.uid === earlierObject.metadata.uid;
    const deleteResult = await deleteObjectIfSafe(context, {
      ref,
      shouldDelete: isEarlierObject,
      logVerb: 'Deleted the earlier',
    });
    if (deleteResult.kind !== 'done') return deleteResult;
  }
  return writeWithRetry(
    context,
    ref,
    (live) =>
      live === null ? buildMigrationWriteRequest(context, migration, manifest, null) : waitForEarlierDeletion(),
    `${isJobOrPod(ref) ? 'Running' : 'Creating'} ${name}`,
  );
};

const waitForMigrationEnd = async (
  context: TaskContext,
  migration: PlannedMigration,
  elapsedMs: Ms,
): Promise<TaskResult> => {
  const { ref, timeoutMs, deleteOn } = migration;
  const name = formatObjectName(ref);
  const run = await readLiveObject(context, ref);
  if (!run.ok) return run.problem;
  const live = run.value;
  if (live === null) return createTaskFailure('migration-failed', `${name} was deleted before it finished`);
  if (!belongsToMigration(live, migration))
    return createTaskFailure(
      'migration-failed',
      `${name} was replaced by another ${ref.kind} of that name before its result was read`,
    );
  const { state, why, isRunning, disruption } = await readMigrationRunState(context.wholeRelease, live);
  const cause = why === null ? '' : ` (${why})`;
  if (state === 'passed') {
    context.log(`${name} completed`);
    return TASK_DONE;
  }
  if (disruption != null)
    return createTaskFailure(
      'migration-failed',
      `${name} did not complete: ${disruption}. It was not started again, because it may have done part of its work`,
    );
  if (state === 'failed') {
    const logs = `. See \`kubectl logs ${ref.kind.toLowerCase()}/${ref.name} --namespace ${ref.namespace}\``;
    return createTaskFailure(
      'migration-failed',
      `${name} ${why ?? 'failed'}${deleteOn.includes('failed') ? '' : logs}`,
    );
  }
  const remainingMs = (timeoutMs ?? context.readyTimeoutMs) - elapsedMs;
  if (state === 'unasked' || (!isRunning && remainingMs <= 0))
    return createTaskFailure('migration-failed', `${name} did not start${cause}`);
  if (timeoutMs !== undefined && remainingMs <= 0)
    return createTaskFailure(
      'migration-failed',
      `${name} did not finish within Helm's \`--timeout\` of ${formatDuration(timeoutMs)}${cause}`,
    );
  const hasLimit = !isRunning || timeoutMs !== undefined;
  return { kind: 'waiting', why: `${name}${cause}`, ...(hasLimit && { remainingMs }) };
};

/**
 * Waits for hooks from an earlier release that are still running, because Helm would delete them when it runs the hooks
 * itself.
 */
export const buildAwaitEarlierHooksTask = (context: TaskContext, timeoutMs: Ms): Task => ({
  key: 'await-earlier-hooks',
  run: async (elapsedMs) => {
    const source = await loadReleaseSource(context);
    if (!source.ok) return source.problem;
    const jobs = source.value.chart?.hooks.map(({ object }) => object).filter(isJobOrPod) ?? [];
    const hooks = await readLiveObjectsExcept(context, jobs, []);
    if (!hooks.ok) return hooks.problem;
    for (const { ref, live } of hooks.value) {
      const { isRunning } = await readMigrationRunState(context.wholeRelease, live);
      if (isRunning)
        return waitOrTimeOut(timeoutMs, elapsedMs, `the earlier ${formatObjectName(ref)}, which is still running`);
    }
    return TASK_DONE;
  },
});

export const buildStartMigrationTaskKey = ({ ref, when }: PlannedMigration): string =>
  buildTaskKey(`start-${when}`, ref);

export const listMigrationTasks = (context: TaskContext, migration: PlannedMigration): readonly Task[] => {
  const { ref, when } = migration;
  const startTask: Task = {
    key: buildStartMigrationTaskKey(migration),
    title: `run ${ref.kind} ${ref.name}`,
    needsCheckpoint: true,
    run: (elapsedMs) => startMigration(context, migration, elapsedMs),
  };
  if (!isJobOrPod(ref)) return [startTask];
  const awaitTask: Task = {
    key: buildTaskKey(`await-${when}`, ref),
    run: (elapsedMs) => waitForMigrationEnd(context, migration, elapsedMs),
  };
  return [startTask, awaitTask];
};

/**
 * Applies a migration's delete policy and restores its `ttlSecondsAfterFinished`. Except in the final clean-up, the
 * rollout's state is saved first. A later run then knows the Job's result, and does not report the deleted Job as lost.
 */
export const buildMigrationCleanupTask = (
  context: TaskContext,
  migration: PlannedMigration,
  step: string,
  isPromoted = false,
): Task => {
  const { ref, ttlSeconds } = migration;
  const shouldDeleteMigration = async (live: KubeObject): Promise<boolean> => {
    // A CRD hook is kept without a note to the user, because Helm's hook delete policies never delete a CRD either
    // (pkg/action/hooks.go).
    if (!belongsToMigration(live, migration) || ref.kind === 'CustomResourceDefinition') return false;
    const run = await readMigrationRunState(context.wholeRelease, live);
    // The team's own tool creates the Job again, and Helm refuses to if one of that name exists.
    if (context.plan.isDeployedByOtherTool && step === 'clean-up' && isJobOrPod(ref) && run.state === 'passed')
      return true;
    const readsCopies = getObjectAnnotation(live, READS_COPIES_ANNOTATION) !== undefined;
    return shouldDeleteByHookPolicy(migration, run) || (run.state === 'passed' && isPromoted && readsCopies);
  };
  const buildRestoreTtlRequest = (live: KubeObject | null): WriteRequest | null => {
    if (live === null || !belongsToMigration(live, migration) || live.metadata.deletionTimestamp !== undefined)
      return null;
    return buildMergePatchRequest(ref, live, {
      ...live,
      spec: { ...asRecord(live['spec']), ttlSecondsAfterFinished: ttlSeconds },
    });
  };
  return {
    key: buildTaskKey(`tidy-${step}-${migration.when}`, ref),
    ...(step !== 'clean-up' && { needsCheckpoint: true }),
    run: async () => {
      const deleteResult = await deleteObjectIfSafe(context, {
        ref,
        shouldDelete: shouldDeleteMigration,
        logVerb: 'Deleted',
      });
      // A warning that the migration could not be deleted is dropped here, because the final clean-up repeats this task
      // and reports it then.
      if (deleteResult.kind === 'done' && step !== 'clean-up' && ttlSeconds === undefined) return TASK_DONE;
      if (deleteResult !== TASK_DONE || ttlSeconds === undefined) return deleteResult;
      return writeWithRetry(context, ref, buildRestoreTtlRequest);
    },
  };
};
