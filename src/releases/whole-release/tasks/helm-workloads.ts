// Keeps Helm from undoing an autoscaler's work, and from restoring the wrong build under a moving tag.

import type { KubeObject } from '../../../base/kube/objects.ts';
import { toCacheKey } from '../../../base/kube/refs.ts';
import { isRollingWorkloadKind, withPinnedImages } from '../../../base/kube/workloads.ts';
import type { GeneratedDocument, ImagePin } from '../../../base/model/whole-release.ts';
import { ok } from '../../../base/util/units.ts';
import { buildDocumentId } from '../helm/generated.ts';
import { toYamlSafeJson } from '../helm/inputs.ts';
import { buildMergePatchRequest } from '../objects/apply.ts';
import { withAutoscaledReplicas } from '../objects/replicas.ts';
import { handFieldsOverToHelm } from './hand-over.ts';
import type { LiveObject } from './keep.ts';
import { findObjectByRef } from './release-files.ts';
import type { TaskInput, TaskResult } from './result.ts';
import { TASK_DONE } from './result.ts';
import type { TaskContext } from './task.ts';
import { readLiveObject, writeWithRetry } from './task.ts';

export const readAutoscaledWorkloads = async (context: TaskContext): Promise<TaskInput<readonly LiveObject[]>> => {
  const workloads: LiveObject[] = [];
  for (const ref of context.plan.autoscaledWorkloads ?? []) {
    const live = await readLiveObject(context, ref);
    if (!live.ok) return live;
    if (live.value !== null) workloads.push({ ref, live: live.value });
  }
  return ok(workloads);
};

/** Returns the documents that replace those of the chart, so that autoscaled workloads keep their size. */
export const listResizedDocuments = (
  { stable }: TaskContext,
  objects: readonly KubeObject[],
  workloads: readonly LiveObject[],
): readonly GeneratedDocument[] =>
  workloads.flatMap(({ ref, live }) => {
    const desired = findObjectByRef(objects, ref, stable.namespace);
    const resized = desired && withAutoscaledReplicas(desired, live);
    if (resized === undefined || resized === desired) return [];
    const text = `# With the replicas that the autoscaler has set\n${toYamlSafeJson(resized)}\n`;
    return [{ id: buildDocumentId(resized, false), text, keys: [] }];
  });

/**
 * `helm rollback` takes no post-renderer, so its result is corrected afterwards. `autoscaled` has the workloads as they
 * were before it ran.
 */
export const correctWorkloadsAfterRollback = async (
  context: TaskContext,
  autoscaled: readonly LiveObject[],
  pins: readonly ImagePin[] = [],
): Promise<TaskResult> => {
  const changedRefs = pins.length === 0 ? [] : context.plan.changes.map(({ ref }) => ref).filter(isRollingWorkloadKind);
  for (const ref of [...changedRefs, ...autoscaled.map((workload) => workload.ref)]) {
    const before = autoscaled.find((workload) => toCacheKey(workload.ref) === toCacheKey(ref))?.live;
    const result = await writeWithRetry(
      context,
      ref,
      (live) =>
        live && buildMergePatchRequest(ref, live, withPinnedImages(withAutoscaledReplicas(live, before ?? live), pins)),
    );
    if (result.kind !== 'done') return result;
    const handOver = await handFieldsOverToHelm(context, ref);
    if (handOver.kind !== 'done') return handOver;
  }
  return TASK_DONE;
};
