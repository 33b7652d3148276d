// Removes what only a failed Helm upgrade has added. See helm/failed-upgrades.ts.

import { isSameConfig } from '../../../base/kube/config-names.ts';
import { getObjectAnnotation, type KubeObject } from '../../../base/kube/objects.ts';
import type { ObjectRef } from '../../../base/kube/refs.ts';
import { workloadReadsConfig } from '../../../base/kube/workloads.ts';
import { toCanonicalJson } from '../../../base/util/shape.ts';
import { ok } from '../../../base/util/units.ts';
import { withoutFailedUpgradeFields } from '../helm/failed-upgrades.ts';
import { HELM_RELEASE_NAME_ANNOTATION } from '../helm/ownership.ts';
import { simulateHelmUpgrade } from '../objects/merge.ts';
import { holdsDataOfOthers } from '../objects/retention.ts';
import { deleteObjectIfSafe } from './delete.ts';
import { handFieldsOverToHelm } from './hand-over.ts';
import { buildApplyChangeTask } from './objects.ts';
import { findObjectByRef, loadFailedUpgradeObjects, loadInstalledObjects, loadReleaseObject } from './release-files.ts';
import { TASK_DONE, type Task, type TaskInput, type TaskResult } from './result.ts';
import { buildTaskKey, readLiveObject, type TaskContext } from './task.ts';

/** Returns the manifest of an object that has a field which Helm would leave, and otherwise null. */
const findManifestWithLeftovers = async (
  context: TaskContext,
  ref: ObjectRef,
): Promise<TaskInput<KubeObject | null>> => {
  const live = await readLiveObject(context, ref);
  if (!live.ok || live.value === null) return live;
  const desired = await loadReleaseObject(context, ref);
  if (!desired.ok) return desired;
  const installed = findObjectByRef(await loadInstalledObjects(context), ref, context.stable.namespace);
  const byHelm = simulateHelmUpgrade(installed ?? {}, desired.value, live.value);
  const wanted = withoutFailedUpgradeFields(await loadFailedUpgradeObjects(context), desired.value, byHelm);
  return ok(toCanonicalJson(wanted) === toCanonicalJson(byHelm) ? null : desired.value);
};

/**
 * Writes such objects just before Helm runs, because `--wait` would fail on a leftover container that crashes. Their
 * config goes first. With server-side apply, Helm removes the fields itself.
 */
export const removeFailedUpgradeFields = async (context: TaskContext): Promise<TaskResult> => {
  const { helm, changes, configCopies } = context.plan;
  if (helm?.failedRevisions === undefined || helm.isServerSide) return TASK_DONE;
  const updated = changes
    .filter(
      ({ ref, action }) => action === 'update' && !configCopies.some((copy) => copy.isHook && isSameConfig(copy, ref)),
    )
    .map(({ ref }) => ref);
  const refs = new Set<ObjectRef>();
  for (const ref of updated) {
    const manifest = await findManifestWithLeftovers(context, ref);
    if (!manifest.ok) return manifest.problem;
    if (manifest.value === null) continue;
    for (const config of updated) if (workloadReadsConfig(manifest.value, config)) refs.add(config);
    refs.add(ref);
  }
  for (const ref of refs) {
    const written = await buildApplyChangeTask(context, { ref, action: 'update', when: 'after' }).run(0);
    const result = written.kind === 'done' ? await handFieldsOverToHelm(context, ref) : written;
    if (result.kind !== 'done') return result;
  }
  return TASK_DONE;
};

/** Helm has deleted the other objects by now. The saved state alone may not choose one, so it must be the release's. */
export const listDeleteFailedUpgradeObjectTasks = (context: TaskContext): readonly Task[] => {
  const { helm, changes } = context.plan;
  if (helm?.failedRevisions === undefined) return [];
  const deleteLeftover = async (ref: ObjectRef): Promise<TaskResult> => {
    const manifest = findObjectByRef(await loadFailedUpgradeObjects(context), ref, context.stable.namespace);
    const shouldDelete = (live: KubeObject): boolean =>
      manifest !== undefined &&
      getObjectAnnotation(live, HELM_RELEASE_NAME_ANNOTATION) === helm.release &&
      !holdsDataOfOthers(live);
    return deleteObjectIfSafe(context, { ref, shouldDelete, logVerb: 'Deleted' });
  };
  return changes
    .filter(({ action }) => action === 'delete')
    .map(({ ref }) => ({
      key: buildTaskKey('delete', ref),
      title: `delete ${ref.kind} ${ref.name}`,
      run: () => deleteLeftover(ref),
    }));
};
