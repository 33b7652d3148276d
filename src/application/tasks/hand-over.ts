// Transfers the fields that the action wrote back to Helm, so that neither this upgrade nor a later one hits a field
// conflict.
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

const handFieldsOverToHelm = (context: Work, ref: ObjectRef): Promise<TaskResult> =>
  update(context, ref, (live) => live && buildHandOver(ref, live));

/** Helm 4 fails on a field that another manager set last, even if the original value was restored. */
export const handOverTask = (context: Work, ref: ObjectRef, step: string): Task => ({
  key: keyOf(`disown-${step}`, ref),
  title: `remove the field manager ${OUR_MANAGER} from ${objectText(ref)}`,
  run: () => handFieldsOverToHelm(context, ref),
});

/**
 * Repeats the plan's conflict check, because an autoscaler or a user may have set a field since. On a conflict, Helm
 * would apply the other objects and then fail.
 */
export const clearConflicts = async (
  context: Work,
  helm: Helm,
  objects: readonly KubeObject[],
): Promise<TaskResult> => {
  const { application, stable, plan } = context;
  if (plan.helm?.isServerSide !== true) return DONE;
  return withLiveObjectsNotIn(context, objects, [], async (liveObjects) => {
    const candidates = liveObjects.map(({ ref, live }) => ({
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
      const remainingConflicts = selectLastingConflicts(live, conflicts, true);
      if (remainingConflicts.length > 0) {
        const { message, advice } = describeConflict(ref, remainingConflicts);
        return failed('promote-failed', `${message}. ${advice}`);
      }
      const result = await handFieldsOverToHelm(context, ref);
      if (result.kind !== 'done') return result;
    }
    return DONE;
  });
};

/**
 * Removes the field manager that an earlier version of the action left on a chart's objects. Failures are ignored,
 * because the next release tries again.
 */
export const repairObjects = async (
  cluster: Cluster,
  items: readonly Item[],
  log: (text: string) => void,
): Promise<void> => {
  await inBatches(items, async ({ ref, live }) => {
    if (live === null) return;
    const request = needsRepair(live) ? buildHandOver(ref, live) : null;
    const result = request && (await cluster.send(request, { dryRun: false, signal: deadline() }));
    if (result?.kind === 'ok') log(`Repaired the field managers that an earlier version left on ${objectText(ref)}`);
  });
};
