// Hands the objects that the action has written back to Helm, so that neither this upgrade nor a later one meets a conflict.
import { OUR_MANAGER } from '../../kube/objects/field-managers.ts';
import type { KubeObject, ObjectRef } from '../../kube/objects/objects.ts';
import type { Cluster } from '../../ports/cluster.ts';
import { inBatches } from '../../util/batches.ts';
import type { Helm } from '../helm/client.ts';
import { describeConflict, findConflicts } from '../helm/conflicts.ts';
import { buildHandOver, needsRepair, selectLastingConflicts } from '../helm/ownership.ts';
import { type Item, objectText, placed } from '../plan/compare.ts';
import { withLiveObjectsNotIn } from './keep.ts';
import { findObject } from './release-files.ts';
import { DONE, deadline, failed, keyOf, type Task, type TaskResult, update, type Work } from './task.ts';

const handOver = (work: Work, ref: ObjectRef): Promise<TaskResult> =>
  update(work, ref, (live) => live && buildHandOver(ref, live));

/** Helm 4 fails on a field that another manager set last, even if its value was restored. */
export const handOverTask = (work: Work, ref: ObjectRef, step: string): Task => ({
  key: keyOf(`disown-${step}`, ref),
  title: `remove the field manager ${OUR_MANAGER} from ${objectText(ref)}`,
  run: () => handOver(work, ref),
});

/** Repeats the plan's check, because an autoscaler or a person may have set a field since. Helm would apply the rest, and then fail. */
export const clearConflicts = async (work: Work, helm: Helm, objects: readonly KubeObject[]): Promise<TaskResult> => {
  const { application, stable, plan } = work;
  if (plan.helm?.isServerSide !== true) return DONE;
  return withLiveObjectsNotIn(work, objects, [], async (existing) => {
    const candidates = existing.map(({ ref, live }) => ({
      ref,
      live,
      desired: placed(findObject(objects, ref, stable.namespace) ?? live, ref),
    }));
    for (const { ref, live, conflicts } of await findConflicts(
      application.cluster,
      helm.command,
      stable.namespace,
      candidates,
    )) {
      const lasting = selectLastingConflicts(live, conflicts, true);
      if (lasting.length > 0) {
        const { message, advice } = describeConflict(ref, lasting);
        return failed('promote-failed', `${message}. ${advice}`);
      }
      const result = await handOver(work, ref);
      if (result.kind !== 'done') return result;
    }
    return DONE;
  });
};

/** Removes the field manager that an earlier version left on the objects of a chart. The next release repeats what fails. */
export const repairObjects = async (
  cluster: Cluster,
  items: readonly Item[],
  log: (text: string) => void,
): Promise<void> => {
  await inBatches(items, async ({ ref, live }) => {
    if (live === null) return;
    const request = needsRepair(live) ? buildHandOver(ref, live) : null;
    const answer = request && (await cluster.send(request, { dryRun: false, signal: deadline() }));
    if (answer?.kind === 'ok') log(`Repaired the field managers that an earlier version left on ${objectText(ref)}`);
  });
};
