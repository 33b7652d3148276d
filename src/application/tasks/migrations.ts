// Runs a migration Job or a Helm hook exactly once. A running one is never stopped.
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

const MARK = `${MARK_PREFIX}migration`;
/** It reads the copies of the config, so it differs from its manifest, and `kubectl apply` could not update it. */
const READS_COPIES = `${MARK_PREFIX}reads-copies`;
/** Another service may have a Job of the same name. Its run polls every second, and has read the result by then. */
const RESULT_READ_MS: Ms = 5_000;

const isMarkedAs = (live: KubeObject, { mark }: Migration): boolean => annotationOf(live, MARK) === mark;

/** Leaves out the Job's TTL, which could delete it before its result is saved. */
const buildManifest = (work: Work, { ref, mark }: Migration, { object, origin }: SourceMigration): KubeObject => {
  const own = origin === 'release' ? withReleaseOwnership(work, placed(object, ref)) : placed(object, ref);
  const marked = annotated(own, { [MARK]: mark, [CREATED_BY]: work.rolloutId });
  if (!isJob(ref)) return marked;
  const { ttlSecondsAfterFinished: _ttl, ...spec } = fieldsOf(marked['spec']);
  const job = { ...marked, spec };
  const copied = work.plan.via === 'helm' ? podSpecIn(job) : withConfigCopies(podSpecIn(job), work.plan.copies);
  return canonical(copied) === canonical(podSpecIn(job))
    ? job
    : annotated(withPodSpec(job, copied), { [READS_COPIES]: 'true' });
};

/** Helm 4 applies a hook such as a CRD in place, and would fail on the fields of another manager. */
const buildWrite = (work: Work, { ref }: Migration, manifest: KubeObject, live: KubeObject | null): Request | null =>
  runsPods(ref)
    ? createRequest(ref, manifest)
    : buildWriteAsHelm(ref, manifest, live, work.plan.helm?.isServerSide === true);

const waitUpTo = (limitMs: Ms, elapsedMs: Ms, why: string): TaskResult =>
  elapsedMs < limitMs ? { kind: 'waiting', why } : failed('migration-failed', `Timed out waiting for ${why}`);

const hasJustEnded = (job: KubeObject, now: Ms): boolean =>
  ['Complete', 'Failed', 'FailureTarget'].some((type) => {
    const ageMs = now - Date.parse(textOf(conditionOf(job['status'], type)?.['lastTransitionTime']) ?? '');
    return Math.abs(ageMs) < RESULT_READ_MS;
  });

const isDeletedByPolicy = ({ deleteOn }: Migration, { state }: RunState): boolean =>
  (state === 'failed' && deleteOn.includes('failed')) || (state === 'passed' && deleteOn.includes('succeeded'));

/** Decides about a Job or Pod that has the migration's name. Returns null if it is to be replaced. */
const checkExistingRun = async (
  work: Work,
  migration: Migration,
  live: KubeObject,
  elapsedMs: Ms,
): Promise<TaskResult | null> => {
  const { ref, replaces } = migration;
  const run = await readRunState(work.application, live);
  const isThisRollout = annotationOf(live, CREATED_BY) === work.rolloutId;
  if (isMarkedAs(live, migration) && (isThisRollout || run.state === 'passed' || run.isRunning)) return DONE;
  if (run.isRunning)
    return waitUpTo(
      migration.timeoutMs ?? work.readyMs,
      elapsedMs,
      `the earlier ${objectText(ref)}, which is still running`,
    );
  if (!isThisRollout && hasJustEnded(live, work.application.clock.now()))
    return { kind: 'waiting', why: `the earlier ${objectText(ref)}, which has just ended` };
  if (replaces || isDeletedByPolicy(migration, run)) return null;
  const command = `kubectl delete ${ref.kind.toLowerCase()} ${ref.name} --namespace ${ref.namespace}`;
  return failed(
    'migration-failed',
    `${objectText(ref)} exists already, and its hook-delete-policy does not let Helm replace it. Add \`before-hook-creation\` to the policy, or run \`${command}\``,
  );
};

const start = (work: Work, migration: Migration, elapsedMs: Ms): Promise<TaskResult> => {
  const { ref, index, replaces } = migration;
  const name = objectText(ref);
  const awaitDeletion = (): TaskResult =>
    waitUpTo(migration.timeoutMs ?? work.readyMs, elapsedMs, `the deletion of the earlier ${name}`);
  const withManifest = (use: (manifest: KubeObject) => Promise<TaskResult>): Promise<TaskResult> =>
    withSource(work, ({ migrations }) => {
      const source = migrations[index];
      if (source === undefined) return failed('release-incomplete', `The release no longer has ${name}`);
      return use(buildManifest(work, migration, source));
    });
  const create = (manifest: KubeObject): Promise<TaskResult> =>
    update(
      work,
      ref,
      (live) => (live === null ? buildWrite(work, migration, manifest, null) : awaitDeletion()),
      `${runsPods(ref) ? 'Running' : 'Creating'} ${name}`,
    );

  return withObject(work, ref, async (earlier) => {
    if (earlier === null) return withManifest(create);
    if (earlier.metadata.deletionTimestamp !== undefined) return awaitDeletion();
    if (runsPods(ref)) {
      const result = await checkExistingRun(work, migration, earlier, elapsedMs);
      if (result !== null) return result;
    } else {
      if (!replaces || isMarkedAs(earlier, migration)) return DONE;
      const reason = await findReasonToKeep(work.application, earlier);
      // Nearly all of a volume's spec is immutable.
      if (reason !== null && ref.kind.startsWith('PersistentVolume')) return DONE;
      if (reason !== null) {
        const line = `Updated the hook ${name} instead of replacing it, because ${reason}`;
        return withManifest((manifest) =>
          update(work, ref, (live) => buildWrite(work, migration, manifest, live), line),
        );
      }
    }
    return withManifest(async (manifest) => {
      const isEarlier = (live: KubeObject): boolean => live.metadata.uid === earlier.metadata.uid;
      const deleted = await deleteObject(work, { ref, isWanted: isEarlier, verb: 'Deleted the earlier' });
      return deleted.kind === 'done' ? create(manifest) : deleted;
    });
  });
};

const awaitEnd = (work: Work, migration: Migration, elapsedMs: Ms): Promise<TaskResult> => {
  const { ref, timeoutMs, deleteOn } = migration;
  const name = objectText(ref);
  return withObject(work, ref, async (live) => {
    if (live === null) return failed('migration-failed', `${name} was deleted before it finished`);
    if (!isMarkedAs(live, migration))
      return failed(
        'migration-failed',
        `${name} was replaced by another ${ref.kind} of that name before its result was read`,
      );
    const { state, why, isRunning } = await readRunState(work.application, live);
    const cause = why === null ? '' : ` (${work.application.secrets.hideValues(why)})`;
    if (state === 'passed') {
      work.log(`${name} completed`);
      return DONE;
    }
    if (state === 'failed') {
      const logs = `. See \`kubectl logs ${ref.kind.toLowerCase()}/${ref.name} --namespace ${ref.namespace}\``;
      return failed('migration-failed', `${name} ${why ?? 'failed'}${deleteOn.includes('failed') ? '' : logs}`);
    }
    if (state === 'unasked' || (!isRunning && elapsedMs >= (timeoutMs ?? work.readyMs)))
      return failed('migration-failed', `${name} did not start${cause}`);
    if (timeoutMs !== undefined && elapsedMs >= timeoutMs)
      return failed(
        'migration-failed',
        `${name} did not finish within Helm's \`--timeout\` of ${formatDuration(timeoutMs)}${cause}`,
      );
    return { kind: 'waiting', why: `${name}${cause}` };
  });
};

/** If Helm runs the hooks itself, it would delete one that is still running from an earlier release. */
export const awaitEarlierHooks = (work: Work, timeoutMs: Ms): Task => {
  const check = async (hooks: readonly LiveObject[], elapsedMs: Ms): Promise<TaskResult> => {
    for (const { ref, live } of hooks) {
      const { isRunning } = await readRunState(work.application, live);
      if (isRunning) return waitUpTo(timeoutMs, elapsedMs, `the earlier ${objectText(ref)}, which is still running`);
    }
    return DONE;
  };
  return {
    key: 'await-earlier-hooks',
    run: (elapsedMs) =>
      withSource(work, ({ chart }) => {
        const jobs = chart?.hooks.map(({ object }) => object).filter(runsPods) ?? [];
        return withLiveObjectsNotIn(work, jobs, [], (hooks) => check(hooks, elapsedMs));
      }),
  };
};

export const startKey = ({ ref, when }: Migration): string => keyOf(`start-${when}`, ref);

export const runMigration = (work: Work, migration: Migration): readonly Task[] => {
  const { ref, when } = migration;
  const first: Task = {
    key: startKey(migration),
    title: `run ${ref.kind} ${ref.name}`,
    isSavedFirst: true,
    run: (elapsedMs) => start(work, migration, elapsedMs),
  };
  return runsPods(ref)
    ? [first, { key: keyOf(`await-${when}`, ref), run: (elapsedMs) => awaitEnd(work, migration, elapsedMs) }]
    : [first];
};

/** Applies its delete policy and its TTL. The state is saved first, so that the next run does not take it for lost. */
export const tidyMigration = (work: Work, migration: Migration, step: string, isPromoted = false): Task => {
  const { ref, ttl } = migration;
  const isFinishedWith = async (live: KubeObject): Promise<boolean> => {
    // Helm never deletes a CRD for a hook policy (pkg/action/hooks.go), so keeping one needs no note.
    if (!isMarkedAs(live, migration) || ref.kind === 'CustomResourceDefinition') return false;
    const run = await readRunState(work.application, live);
    const readsCopies = annotationOf(live, READS_COPIES) !== undefined;
    return isDeletedByPolicy(migration, run) || (run.state === 'passed' && isPromoted && readsCopies);
  };
  const restoreTtl = (live: KubeObject | null): Request | null => {
    if (live === null || !isMarkedAs(live, migration) || live.metadata.deletionTimestamp !== undefined) return null;
    return patchRequest(ref, live, { ...live, spec: { ...fieldsOf(live['spec']), ttlSecondsAfterFinished: ttl } });
  };
  return {
    key: keyOf(`tidy-${step}-${migration.when}`, ref),
    ...(step !== 'clean-up' && { isSavedFirst: true }),
    run: async () => {
      const deleted = await deleteObject(work, { ref, isWanted: isFinishedWith, verb: 'Deleted' });
      // The clean-up repeats this task, and reports an object that has to stay.
      if (deleted.kind === 'done' && step !== 'clean-up' && ttl === undefined) return DONE;
      return deleted === DONE && ttl !== undefined ? update(work, ref, restoreTtl) : deleted;
    },
  };
};
