// Runs a migration Job or a Helm hook exactly once. A running migration is never stopped.
import { conditionOf } from '../../kube/objects/conditions.ts';
import { withConfigCopies } from '../../kube/objects/config-names.ts';
import { MARK_PREFIX } from '../../kube/objects/fencing-tokens.ts';
import type { KubeObject, Request } from '../../kube/objects/objects.ts';
import type { Migration } from '../../rollout/model/application.ts';
import { formatDuration } from '../../util/format.ts';
import { canonical, fieldsOf, textOf } from '../../util/shape.ts';
import type { Ms } from '../../util/units.ts';
import { buildWriteAsHelm } from '../helm/ownership.ts';
import { annotated, annotationOf, CREATED_BY, createRequest, patchRequest } from '../objects/apply.ts';
import { isJob, podSpecIn, withPodSpec } from '../objects/workloads.ts';
import { objectText, placed } from '../plan/compare.ts';
import type { SourceMigration } from '../source.ts';
import { deleteObject, findReasonToKeep } from './delete.ts';
import { withReleaseOwnership } from './early-objects.ts';
import { type RunState, readRunState, runsPods } from './job-state.ts';
import { type LiveObject, withLiveObjectsNotIn } from './keep.ts';
import { withSource } from './release-files.ts';
import { DONE, failed, keyOf, type Task, type TaskResult, update, type Work, withObject } from './task.ts';

const MIGRATION_ANNOTATION = `${MARK_PREFIX}migration`;
/**
 * This annotation marks a Job that reads the canary's config copies. Such a Job differs from its manifest, so `kubectl
 * apply` could not update it.
 */
const READS_COPIES_ANNOTATION = `${MARK_PREFIX}reads-copies`;
/**
 * A Job that has just ended is not replaced for this long. It may belong to another service's run, which polls every
 * second and needs to read its result.
 */
const RESULT_READ_GRACE_MS: Ms = 5_000;

const belongsToMigration = (live: KubeObject, { mark }: Migration): boolean =>
  annotationOf(live, MIGRATION_ANNOTATION) === mark;

/** Removes the Job's `ttlSecondsAfterFinished`, so that Kubernetes cannot delete the Job before its result is saved. */
const buildMigrationManifest = (
  context: Work,
  { ref, mark }: Migration,
  { object, origin }: SourceMigration,
): KubeObject => {
  const baseObject = origin === 'release' ? withReleaseOwnership(context, placed(object, ref)) : placed(object, ref);
  const annotatedObject = annotated(baseObject, { [MIGRATION_ANNOTATION]: mark, [CREATED_BY]: context.rolloutId });
  if (!isJob(ref)) return annotatedObject;
  const { ttlSecondsAfterFinished: _ttl, ...spec } = fieldsOf(annotatedObject['spec']);
  const job = { ...annotatedObject, spec };
  const podSpec = context.plan.via === 'helm' ? podSpecIn(job) : withConfigCopies(podSpecIn(job), context.plan.copies);
  return canonical(podSpec) === canonical(podSpecIn(job))
    ? job
    : annotated(withPodSpec(job, podSpec), { [READS_COPIES_ANNOTATION]: 'true' });
};

/**
 * Helm 4 applies a hook such as a CRD in place, and would fail on fields owned by another manager, so such hooks are
 * written as Helm.
 */
const buildMigrationWriteRequest = (
  context: Work,
  { ref }: Migration,
  manifest: KubeObject,
  live: KubeObject | null,
): Request | null =>
  runsPods(ref)
    ? createRequest(ref, manifest)
    : buildWriteAsHelm(ref, manifest, live, context.plan.helm?.isServerSide === true);

const waitOrTimeOut = (limitMs: Ms, elapsedMs: Ms, why: string): TaskResult =>
  elapsedMs < limitMs ? { kind: 'waiting', why } : failed('migration-failed', `Timed out waiting for ${why}`);

const hasJobJustEnded = (job: KubeObject, now: Ms): boolean =>
  ['Complete', 'Failed', 'FailureTarget'].some((type) => {
    const ageMs = now - Date.parse(textOf(conditionOf(job['status'], type)?.['lastTransitionTime']) ?? '');
    return Math.abs(ageMs) < RESULT_READ_GRACE_MS;
  });

const shouldDeleteByHookPolicy = ({ deleteOn }: Migration, { state }: RunState): boolean =>
  (state === 'failed' && deleteOn.includes('failed')) || (state === 'passed' && deleteOn.includes('succeeded'));

/** Handles an existing Job or Pod that has the migration's name. Returns null if it should be replaced. */
const checkExistingMigrationRun = async (
  context: Work,
  migration: Migration,
  live: KubeObject,
  elapsedMs: Ms,
): Promise<TaskResult | null> => {
  const { ref, replaces } = migration;
  const run = await readRunState(context.application, live);
  const isThisRollout = annotationOf(live, CREATED_BY) === context.rolloutId;
  if (belongsToMigration(live, migration) && (isThisRollout || run.state === 'passed' || run.isRunning)) return DONE;
  if (run.isRunning)
    return waitOrTimeOut(
      migration.timeoutMs ?? context.readyMs,
      elapsedMs,
      `the earlier ${objectText(ref)}, which is still running`,
    );
  if (!isThisRollout && hasJobJustEnded(live, context.application.clock.now()))
    return { kind: 'waiting', why: `the earlier ${objectText(ref)}, which has just ended` };
  if (replaces || shouldDeleteByHookPolicy(migration, run)) return null;
  const command = `kubectl delete ${ref.kind.toLowerCase()} ${ref.name} --namespace ${ref.namespace}`;
  return failed(
    'migration-failed',
    `${objectText(ref)} exists already, and its hook-delete-policy does not let Helm replace it. Add \`before-hook-creation\` to the policy, or run \`${command}\``,
  );
};

const startMigration = (context: Work, migration: Migration, elapsedMs: Ms): Promise<TaskResult> => {
  const { ref, index, replaces } = migration;
  const name = objectText(ref);
  const waitForEarlierDeletion = (): TaskResult =>
    waitOrTimeOut(migration.timeoutMs ?? context.readyMs, elapsedMs, `the deletion of the earlier ${name}`);
  const runWithMigrationManifest = (use: (manifest: KubeObject) => Promise<TaskResult>): Promise<TaskResult> =>
    withSource(context, ({ migrations }) => {
      const source = migrations[index];
      if (source === undefined) return failed('release-incomplete', `The release no longer has ${name}`);
      return use(buildMigrationManifest(context, migration, source));
    });
  const createMigrationObject = (manifest: KubeObject): Promise<TaskResult> =>
    update(
      context,
      ref,
      (live) =>
        live === null ? buildMigrationWriteRequest(context, migration, manifest, null) : waitForEarlierDeletion(),
      `${runsPods(ref) ? 'Running' : 'Creating'} ${name}`,
    );

  return withObject(context, ref, async (earlierObject) => {
    if (earlierObject === null) return runWithMigrationManifest(createMigrationObject);
    if (earlierObject.metadata.deletionTimestamp !== undefined) return waitForEarlierDeletion();
    if (runsPods(ref)) {
      const result = await checkExistingMigrationRun(context, migration, earlierObject, elapsedMs);
      if (result !== null) return result;
    } else {
      if (!replaces || belongsToMigration(earlierObject, migration)) return DONE;
      const reason = await findReasonToKeep(context.application, earlierObject);
      // An existing volume or claim is left unchanged, because nearly all of its spec is immutable.
      if (reason !== null && ref.kind.startsWith('PersistentVolume')) return DONE;
      if (reason !== null) {
        const logLine = `Updated the hook ${name} instead of replacing it, because ${reason}`;
        return runWithMigrationManifest((manifest) =>
          update(context, ref, (live) => buildMigrationWriteRequest(context, migration, manifest, live), logLine),
        );
      }
    }
    return runWithMigrationManifest(async (manifest) => {
      const isEarlierObject = (live: KubeObject): boolean => live.metadata.uid === earlierObject.metadata.uid;
      const deleteResult = await deleteObject(context, { ref, isWanted: isEarlierObject, verb: 'Deleted the earlier' });
      return deleteResult.kind === 'done' ? createMigrationObject(manifest) : deleteResult;
    });
  });
};

const waitForMigrationEnd = (context: Work, migration: Migration, elapsedMs: Ms): Promise<TaskResult> => {
  const { ref, timeoutMs, deleteOn } = migration;
  const name = objectText(ref);
  return withObject(context, ref, async (live) => {
    if (live === null) return failed('migration-failed', `${name} was deleted before it finished`);
    if (!belongsToMigration(live, migration))
      return failed(
        'migration-failed',
        `${name} was replaced by another ${ref.kind} of that name before its result was read`,
      );
    const { state, why, isRunning } = await readRunState(context.application, live);
    const cause = why === null ? '' : ` (${context.application.secrets.hideValues(why)})`;
    if (state === 'passed') {
      context.log(`${name} completed`);
      return DONE;
    }
    if (state === 'failed') {
      const logs = `. See \`kubectl logs ${ref.kind.toLowerCase()}/${ref.name} --namespace ${ref.namespace}\``;
      return failed('migration-failed', `${name} ${why ?? 'failed'}${deleteOn.includes('failed') ? '' : logs}`);
    }
    if (state === 'unasked' || (!isRunning && elapsedMs >= (timeoutMs ?? context.readyMs)))
      return failed('migration-failed', `${name} did not start${cause}`);
    if (timeoutMs !== undefined && elapsedMs >= timeoutMs)
      return failed(
        'migration-failed',
        `${name} did not finish within Helm's \`--timeout\` of ${formatDuration(timeoutMs)}${cause}`,
      );
    return { kind: 'waiting', why: `${name}${cause}` };
  });
};

/**
 * Waits for hooks from an earlier release that are still running, because Helm would delete them when it runs the hooks
 * itself.
 */
export const awaitEarlierHooks = (context: Work, timeoutMs: Ms): Task => {
  const waitForRunningHooks = async (hooks: readonly LiveObject[], elapsedMs: Ms): Promise<TaskResult> => {
    for (const { ref, live } of hooks) {
      const { isRunning } = await readRunState(context.application, live);
      if (isRunning)
        return waitOrTimeOut(timeoutMs, elapsedMs, `the earlier ${objectText(ref)}, which is still running`);
    }
    return DONE;
  };
  return {
    key: 'await-earlier-hooks',
    run: (elapsedMs) =>
      withSource(context, ({ chart }) => {
        const jobs = chart?.hooks.map(({ object }) => object).filter(runsPods) ?? [];
        return withLiveObjectsNotIn(context, jobs, [], (hooks) => waitForRunningHooks(hooks, elapsedMs));
      }),
  };
};

export const startKey = ({ ref, when }: Migration): string => keyOf(`start-${when}`, ref);

export const runMigration = (context: Work, migration: Migration): readonly Task[] => {
  const { ref, when } = migration;
  const startTask: Task = {
    key: startKey(migration),
    title: `run ${ref.kind} ${ref.name}`,
    isSavedFirst: true,
    run: (elapsedMs) => startMigration(context, migration, elapsedMs),
  };
  return runsPods(ref)
    ? [
        startTask,
        { key: keyOf(`await-${when}`, ref), run: (elapsedMs) => waitForMigrationEnd(context, migration, elapsedMs) },
      ]
    : [startTask];
};

/**
 * Applies a migration's delete policy and restores its TTL. The state is saved first, so that a later run does not
 * mistake the deleted Job for a lost one.
 */
export const tidyMigration = (context: Work, migration: Migration, step: string, isPromoted = false): Task => {
  const { ref, ttl } = migration;
  const shouldDeleteMigration = async (live: KubeObject): Promise<boolean> => {
    // Helm never deletes a CRD because of a hook policy (pkg/action/hooks.go), so keeping one needs no note.
    if (!belongsToMigration(live, migration) || ref.kind === 'CustomResourceDefinition') return false;
    const run = await readRunState(context.application, live);
    const readsCopies = annotationOf(live, READS_COPIES_ANNOTATION) !== undefined;
    return shouldDeleteByHookPolicy(migration, run) || (run.state === 'passed' && isPromoted && readsCopies);
  };
  const buildRestoreTtlRequest = (live: KubeObject | null): Request | null => {
    if (live === null || !belongsToMigration(live, migration) || live.metadata.deletionTimestamp !== undefined)
      return null;
    return patchRequest(ref, live, { ...live, spec: { ...fieldsOf(live['spec']), ttlSecondsAfterFinished: ttl } });
  };
  return {
    key: keyOf(`tidy-${step}-${migration.when}`, ref),
    ...(step !== 'clean-up' && { isSavedFirst: true }),
    run: async () => {
      const deleteResult = await deleteObject(context, { ref, isWanted: shouldDeleteMigration, verb: 'Deleted' });
      // The clean-up step repeats this task, and reports an object that could not be deleted.
      if (deleteResult.kind === 'done' && step !== 'clean-up' && ttl === undefined) return DONE;
      return deleteResult === DONE && ttl !== undefined ? update(context, ref, buildRestoreTtlRequest) : deleteResult;
    },
  };
};
