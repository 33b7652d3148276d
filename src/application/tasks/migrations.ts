// Runs a migration Job or a Helm hook exactly once. A running one is never stopped.
import { withConfigCopies } from '../../kube/objects/config-names.ts';
import { MARK_PREFIX } from '../../kube/objects/fencing-tokens.ts';
import { jobOutcome } from '../../kube/objects/job-outcome.ts';
import { type KubeObject, listRef, POD } from '../../kube/objects/objects.ts';
import type { Migration } from '../../rollout/model/application.ts';
import type { JobOutcome } from '../../rollout/model/checks.ts';
import { formatDuration } from '../../util/format.ts';
import { canonical, fieldsOf } from '../../util/shape.ts';
import { annotated, annotationOf, CREATED_BY, createRequest, deleteRequest, patchRequest } from '../objects/apply.ts';
import { isJob, podSpecIn, withPodSpec } from '../objects/workloads.ts';
import { objectText, placed } from '../plan/compare.ts';
import type { SourceMigration } from '../source.ts';
import { asCreated } from './objects.ts';
import {
  DONE,
  deadline,
  failed,
  keyOf,
  noFiles,
  sourceOf,
  type Task,
  type TaskResult,
  update,
  type Work,
  withObject,
} from './task.ts';

const MARK = `${MARK_PREFIX}migration`;
/** It reads the copies of the config, so it differs from its manifest, and `kubectl apply` could not update it. */
const READS_COPIES = `${MARK_PREFIX}reads-copies`;

export const runsPods = ({ ref }: Migration): boolean => isJob(ref) || ref.kind === 'Pod';

/** Helm waits for Jobs and Pods. Any other hook is done when it exists. */
const outcomeOf = async (
  { application }: Work,
  { ref }: Migration,
  live: KubeObject,
): Promise<Pick<JobOutcome, 'state' | 'why'>> => {
  if (isJob(ref)) {
    const selector = `batch.kubernetes.io/controller-uid=${live.metadata.uid}`;
    const pods = await application.cluster.list(listRef(POD, ref.namespace, selector), deadline());
    return jobOutcome(live, pods.kind === 'ok' ? pods.value : []);
  }
  const phase = ref.kind === 'Pod' ? fieldsOf(live['status'])['phase'] : 'Succeeded';
  return phase === 'Failed'
    ? { state: 'failed', why: 'failed' }
    : { state: phase === 'Succeeded' ? 'passed' : 'started', why: null };
};

/** Without its TTL, which could delete it before its result is saved. */
const manifestOf = (work: Work, { ref, mark }: Migration, { object, origin }: SourceMigration): KubeObject => {
  const own = origin === 'release' ? asCreated(work, placed(object, ref)) : placed(object, ref);
  const marked = annotated(own, { [MARK]: mark, [CREATED_BY]: work.rolloutId });
  if (!isJob(ref)) return marked;
  const { ttlSecondsAfterFinished: _ttl, ...spec } = fieldsOf(marked['spec']);
  const job = { ...marked, spec };
  const copied = work.plan.via === 'helm' ? podSpecIn(job) : withConfigCopies(podSpecIn(job), work.plan.copies);
  return canonical(copied) === canonical(podSpecIn(job))
    ? job
    : annotated(withPodSpec(job, copied), { [READS_COPIES]: 'true' });
};

const start = (work: Work, migration: Migration, elapsedMs: number): Promise<TaskResult> => {
  const { ref, mark, replaces } = migration;
  const name = objectText(ref);
  const waiting = (why: string): TaskResult =>
    elapsedMs < (migration.timeoutMs ?? work.readyMs)
      ? { kind: 'waiting', why }
      : failed('migration-failed', `Timed out waiting for ${why}`);
  return withObject(work, ref, async (live) => {
    if (live !== null) {
      if (live.metadata.deletionTimestamp !== undefined) return waiting(`the deletion of the earlier ${name}`);
      const { state } = await outcomeOf(work, migration, live);
      const isThisRun = annotationOf(live, CREATED_BY) === work.rolloutId;
      if (!replaces || isThisRun || (annotationOf(live, MARK) === mark && (state === 'passed' || state === 'started')))
        return DONE;
      if (state === 'started') return waiting(`the earlier ${name}, which is still running`);
    }
    const source = (await sourceOf(work))?.migrations[migration.index];
    if (source === undefined) return failed('release-incomplete', noFiles(work));
    const removed =
      live === null
        ? DONE
        : await update(work, ref, (old) => (old?.metadata.uid === live.metadata.uid ? deleteRequest(ref, live) : null));
    if (removed.kind !== 'done') return removed;
    return update(work, ref, (found) => {
      if (found !== null) return waiting(`the deletion of the earlier ${name}`);
      work.log(`${runsPods(migration) ? 'Running' : 'Creating'} ${name}`);
      return createRequest(ref, manifestOf(work, migration, source));
    });
  });
};

const awaitEnd = (work: Work, migration: Migration, elapsedMs: number): Promise<TaskResult> => {
  const { ref, timeoutMs } = migration;
  const name = objectText(ref);
  const logs = `See \`kubectl logs ${ref.kind.toLowerCase()}/${ref.name} --namespace ${ref.namespace}\``;
  return withObject(work, ref, async (live) => {
    if (live === null) return failed('migration-failed', `${name} was deleted before it finished`);
    const { state, why } = await outcomeOf(work, migration, live);
    const cause = why === null ? '' : ` (${work.application.hide(why)})`;
    if (state === 'passed') {
      work.log(`${name} completed`);
      return DONE;
    }
    if (state === 'failed')
      return failed(
        'migration-failed',
        `${name} ${why ?? 'failed'}${migration.deleteOn.includes('failed') ? '' : `. ${logs}`}`,
      );
    if (state === 'unasked' || (state === 'asked' && elapsedMs >= work.readyMs))
      return failed('migration-failed', `${name} did not start${cause}`);
    if (timeoutMs !== undefined && elapsedMs >= timeoutMs)
      return failed(
        'migration-failed',
        `${name} did not finish within Helm's \`--timeout\` of ${formatDuration(timeoutMs)}${cause}`,
      );
    return { kind: 'waiting', why: `${name}${cause}` };
  });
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
  return runsPods(migration)
    ? [first, { key: keyOf(`await-${when}`, ref), run: (elapsedMs) => awaitEnd(work, migration, elapsedMs) }]
    : [first];
};

/** Applies its delete policy and its TTL. The state is saved first, so that the next run does not take it for lost. */
export const tidyMigration = (work: Work, migration: Migration, step: string, isPromoted = false): Task => {
  const { ref, deleteOn, ttl, mark } = migration;
  return {
    key: keyOf(`tidy-${step}-${migration.when}`, ref),
    ...(step !== 'clean-up' && { isSavedFirst: true }),
    run: () =>
      withObject(work, ref, async (live) => {
        if (live === null || annotationOf(live, MARK) !== mark || ref.kind === 'CustomResourceDefinition') return DONE;
        const { state } = await outcomeOf(work, migration, live);
        const isDeleted =
          (state === 'failed' && deleteOn.includes('failed')) ||
          (state === 'passed' &&
            (deleteOn.includes('succeeded') || (isPromoted && annotationOf(live, READS_COPIES) !== undefined)));
        return update(work, ref, (found) => {
          if (found === null || found.metadata.uid !== live.metadata.uid) return null;
          const spec = { ...fieldsOf(found['spec']), ttlSecondsAfterFinished: ttl };
          return isDeleted
            ? deleteRequest(ref, found)
            : ttl === undefined
              ? null
              : patchRequest(ref, found, { ...found, spec });
        });
      }),
  };
};
