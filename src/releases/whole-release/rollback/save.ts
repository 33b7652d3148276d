import { createApiTimeout } from '../../../base/calls/retry.ts';
import { CONFIG_MAP, DEPLOYMENT, type KubeObject, SECRET } from '../../../base/kube/objects.ts';
import { createListRef, createObjectRef } from '../../../base/kube/refs.ts';
import { getWorkloadPodSpec, withWorkloadPodSpec } from '../../../base/kube/workloads.ts';
import type { ReplacedObject } from '../../../base/model/rollback-record.ts';
import type { CallProblem } from '../../../base/ports/cluster.ts';
import { mapConcurrently } from '../../../base/util/concurrency.ts';
import { asRecordArray, type UnknownRecord } from '../../../base/util/shape.ts';
import { ok, problem } from '../../../base/util/units.ts';
import { ADDED_ENTRIES_ANNOTATION, readAddedEntryIds, withoutAddedEntries } from '../objects/additions.ts';
import { withoutAnnotationKeys } from '../objects/apply.ts';
import { listRollbackRecordNames } from '../objects/record.ts';
import { deleteObjectIfSafe } from '../tasks/delete.ts';
import { predictStoredObject } from '../tasks/dry-run.ts';
import { TASK_DONE, type Task, type TaskInput, type TaskResult, toTaskError } from '../tasks/result.ts';
import { readLiveObject, type TaskContext } from '../tasks/task.ts';
import {
  appendToRollbackRecord,
  buildRollbackRecordRef,
  hasRecordedStep,
  isRollbackRecord,
  openRollbackRecord,
  type RecordedStep,
} from './record-store.ts';
import { toRecordedContent } from './replaced.ts';
import type { UpcomingWrite } from './upcoming-writes.ts';

/** `followers` changes only images. Its Role cannot create Secrets, so nothing else may go into its record. */
const reduceToImages = (workload: KubeObject): KubeObject => {
  const { apiVersion, kind, metadata } = workload;
  const pickImages = (list: unknown): readonly UnknownRecord[] =>
    asRecordArray(list).map(({ name, image }) => ({ name, image }));
  const { containers, initContainers } = getWorkloadPodSpec(workload);
  return withWorkloadPodSpec(
    { apiVersion, kind, metadata: { name: metadata.name, namespace: metadata.namespace ?? '' } },
    { containers: pickImages(containers), initContainers: pickImages(initContainers) },
  );
};

const buildEntry = async (
  context: TaskContext,
  { ref, predictResult, toOriginal }: UpcomingWrite,
): Promise<TaskInput<ReplacedObject>> => {
  const live = predictResult === 'created' ? ok(null) : await readLiveObject(context, ref);
  if (!live.ok) return live;
  if (live.value === null || predictResult === 'created') return ok({ ref, before: null, after: null });
  const toContent = context.plan.via === 'followers' ? reduceToImages : toRecordedContent;
  const before = toContent(toOriginal?.(live.value) ?? live.value);
  if (predictResult === 'deleted') return ok({ ref, before, after: null });
  const next = await predictResult(withoutAddedEntries(live.value));
  if (!next.ok) {
    // A job without the files still knows the entries that were added for the canary. The clean-up removes their list.
    if (next.problem.kind !== 'failed' || readAddedEntryIds(live.value).length === 0) return next;
    return ok({ ref, before, after: toContent(withoutAnnotationKeys(live.value, [ADDED_ENTRIES_ANNOTATION])) });
  }
  if (next.value === null) return ok({ ref, before, after: before });
  const stored = await predictStoredObject(context.wholeRelease.cluster, ref, live.value, next.value);
  return ok({ ref, before, after: toContent(stored) });
};

const readRecordOwners = async (context: TaskContext): Promise<TaskInput<readonly KubeObject[]>> => {
  const owners: KubeObject[] = [];
  for (const name of context.plan.group ?? [context.stable.name]) {
    const live = await readLiveObject(context, { ...context.stable, name });
    if (!live.ok) return live;
    if (live.value !== null) owners.push(live.value);
  }
  return ok(owners);
};

const isRefusal = ({ kind }: CallProblem): boolean => kind === 'forbidden' || kind === 'invalid';

const saveEntries = async (
  context: TaskContext,
  step: RecordedStep,
  writes: readonly UpcomingWrite[],
): Promise<TaskResult> => {
  const { wholeRelease, stable, plan, rolloutId } = context;
  const ref = buildRollbackRecordRef(stable, rolloutId);
  const reportFailure = (error: CallProblem): TaskResult => {
    if (!isRefusal(error)) return toTaskError(ref, error);
    const note = `Could not store the rollback record, so the \`rollback\` command will restore only stable's pod template. It needs \`create\` on Secrets and ConfigMaps (${error.message})`;
    return { kind: 'done', note };
  };
  const owners = await readRecordOwners(context);
  if (!owners.ok) return owners.problem;
  const index = await openRollbackRecord(wholeRelease, ref, owners.value);
  if (index.kind !== 'ok') return reportFailure(index);
  if (hasRecordedStep(index.value, step)) return TASK_DONE;

  const results = await mapConcurrently(writes, (write) => buildEntry(context, write));
  // A write that cannot be predicted, as in a job without the files, cannot be made either. Its own task reports that.
  for (const result of results) if (!result.ok && result.problem.kind !== 'failed') return result.problem;
  const entries = results.flatMap((result) => (result.ok ? [result.value] : []));

  const kind = plan.via === 'followers' ? CONFIG_MAP : SECRET;
  const result = await appendToRollbackRecord(wholeRelease, index.value, step, entries, kind);
  if (result.kind === 'ok') return TASK_DONE;
  if (kind === CONFIG_MAP || !isRefusal(result)) return reportFailure(result);
  // A team may withhold all permissions on Secrets from a release with `apply`.
  const fallback = await appendToRollbackRecord(wholeRelease, index.value, step, entries, CONFIG_MAP);
  if (fallback.kind !== 'ok') return reportFailure(fallback);
  // An earlier step has given the warning already.
  if (JSON.stringify(index.value['data'] ?? {}).includes(CONFIG_MAP.kind)) return TASK_DONE;
  const note = `Could not create a Secret, so the rollback record is in ConfigMaps, and lacks Secrets and workloads with \`env\` values or arguments. Allow \`get\` and \`create\` on Secrets`;
  return { kind: 'done', note };
};

/** Lists the task that records these writes. A release goes on without a record, because the user is warned. */
export const listSaveReplacedObjectsTasks = (
  context: TaskContext,
  step: RecordedStep,
  writes: readonly UpcomingWrite[],
): readonly Task[] =>
  writes.length === 0 || context.plan.isFirst
    ? []
    : [{ key: `save-${step}`, run: () => saveEntries(context, step, writes) }];

const listRecordsInUse = async (context: TaskContext): Promise<TaskInput<readonly string[]>> => {
  const { wholeRelease, stable } = context;
  const result = await wholeRelease.cluster.list(createListRef(DEPLOYMENT, stable.namespace), createApiTimeout());
  if (result.kind !== 'ok') return problem(toTaskError(stable, result));
  return ok(result.value.flatMap(listRollbackRecordNames));
};

/** Deletes the last release's records after a promotion, and this release's own record otherwise. */
export const buildDeleteUnusedRecordsTask = (context: TaskContext): Task => ({
  key: 'delete-unused-records',
  title: 'delete an unused rollback record',
  run: async () => {
    const { stable, plan, rolloutId } = context;
    const usedNames = await listRecordsInUse(context);
    if (!usedNames.ok) return usedNames.problem;
    for (const name of [buildRollbackRecordRef(stable, rolloutId).name, ...(plan.staleRollbackRecords ?? [])]) {
      if (usedNames.value.includes(name)) continue;
      const ref = createObjectRef(CONFIG_MAP, stable.namespace, name);
      const options = { ref, shouldDelete: isRollbackRecord, logVerb: null, isTemporaryCopy: true } as const;
      const result = await deleteObjectIfSafe(context, options);
      if (result.kind !== 'done') return result;
    }
    return TASK_DONE;
  },
});
