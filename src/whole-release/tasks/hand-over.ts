// Transfers the fields that the action wrote back to Helm or kubectl, so that no server-side apply hits a field conflict.
import { OWN_FIELD_MANAGER } from '../../kube/objects/field-managers.ts';
import { buildJsonPatchRequest, buildTestOperation } from '../../kube/objects/json-patch.ts';
import type { KubeObject, ObjectRef } from '../../kube/objects/objects.ts';
import { isHelmPlannedLast } from '../../model/application.ts';
import type { Cluster } from '../../ports/cluster.ts';
import { mapInBatches } from '../../util/batches.ts';
import { toJson } from '../../workloads/deployment/read/shape.ts';
import type { HelmClient } from '../helm/client.ts';
import { buildFieldConflictFinding, findServerSideApplyConflicts } from '../helm/conflicts.ts';
import {
  buildPatchToRemoveOwnFieldManager,
  needsManagedFieldsRepair,
  selectRemainingFieldConflicts,
} from '../helm/ownership.ts';
import { transferOwnFieldsToKubectl } from '../objects/managed-fields.ts';
import { formatObjectName, type PlannedObject, withNameAndNamespace } from '../plan/compare.ts';
import { readLiveObjectsExcept } from './keep.ts';
import { findObjectByRef } from './release-files.ts';
import {
  buildTaskKey,
  createApiTimeoutSignal,
  createTaskFailure,
  TASK_DONE,
  type Task,
  type TaskContext,
  type TaskResult,
  writeWithConflictRetry,
} from './task.ts';

export const handFieldsOverToHelm = (context: TaskContext, ref: ObjectRef): Promise<TaskResult> =>
  writeWithConflictRetry(context, ref, (live) => live && buildPatchToRemoveOwnFieldManager(ref, live));

/**
 * Removes the action from an object's field managers. Otherwise Helm 4 would hit a conflict on any field that the
 * action set last, even if the original value was restored.
 */
const buildRemoveOwnFieldManagerTask = (context: TaskContext, ref: ObjectRef, step: string): Task => ({
  key: buildTaskKey(`disown-${step}`, ref),
  title: `remove the field manager ${OWN_FIELD_MANAGER} from ${formatObjectName(ref)}`,
  run: () => handFieldsOverToHelm(context, ref),
});

/**
 * Gives the action's fields to `kubectl apply --server-side`. The team's next apply would otherwise fail on a route's
 * rules, or on a default that the API server filled in for the action.
 */
const buildHandFieldsToKubectlTask = (context: TaskContext, ref: ObjectRef): Task => ({
  key: buildTaskKey('hand-to-kubectl', ref),
  title: `give the fields of ${formatObjectName(ref)} back to kubectl`,
  run: () =>
    writeWithConflictRetry(context, ref, (live) => {
      const managedFields = live && transferOwnFieldsToKubectl(live);
      if (live === null || managedFields === null) return null;
      return buildJsonPatchRequest(ref, [
        buildTestOperation('/metadata/resourceVersion', live.metadata.resourceVersion ?? ''),
        { op: 'add', path: '/metadata/managedFields', value: toJson(managedFields) },
      ]);
    }),
});

const withoutDuplicateRefs = (refs: readonly ObjectRef[]): readonly ObjectRef[] => [
  ...new Map(refs.map((ref) => [buildTaskKey('', ref), ref])).values(),
];

const listRoutesAndAutoscalers = ({ members }: TaskContext): readonly ObjectRef[] =>
  members.flatMap(({ target }) => [
    ...target.routes,
    ...[target.autoscaler, target.hpa].flatMap((scaler) => scaler?.ref ?? []),
  ]);

/** Lists the tasks that give the fields that the action wrote to Helm or kubectl. */
export const listHandOverTasks = (
  context: TaskContext,
  step: 'promote' | 'clean-up',
  written: readonly ObjectRef[],
): readonly Task[] => {
  const { plan, stable, members } = context;
  if (plan.helm === undefined) {
    if (!plan.isKubectlServerSide) return [];
    const changed = plan.changes.filter(({ action }) => action !== 'delete').map(({ ref }) => ref);
    const refs = withoutDuplicateRefs([...changed, ...listRoutesAndAutoscalers(context)]);
    return refs.map((ref) => buildHandFieldsToKubectlTask(context, ref));
  }
  const refs = [stable, ...members.map(({ target }) => ({ ...stable, name: target.deployment })), ...written];
  if (step === 'promote') refs.push(...plan.changes.filter(({ when }) => when === 'before').map(({ ref }) => ref));
  // Unless Helm runs last, this rollout still manages the routes and autoscalers, which are then not in the chart.
  if (isHelmPlannedLast(plan)) refs.push(...listRoutesAndAutoscalers(context));
  return withoutDuplicateRefs(refs).map((ref) => buildRemoveOwnFieldManagerTask(context, ref, step));
};

/**
 * Checks for server-side apply conflicts again just before `helm upgrade`, because an autoscaler or a user may have set
 * a field since planning. On a conflict, Helm would apply the other objects and then fail.
 */
export const resolveFieldConflicts = async (
  context: TaskContext,
  helm: HelmClient,
  objects: readonly KubeObject[],
): Promise<TaskResult> => {
  const { application, stable, plan } = context;
  if (plan.helm?.isServerSide !== true) return TASK_DONE;
  const liveObjects = await readLiveObjectsExcept(context, objects, []);
  if (!liveObjects.ok) return liveObjects.problem;
  const candidates = liveObjects.value.map(({ ref, live }) => ({
    ref,
    live,
    desired: withNameAndNamespace(findObjectByRef(objects, ref, stable.namespace) ?? live, ref),
  }));
  const conflictingObjects = await findServerSideApplyConflicts(
    application.cluster,
    helm.command,
    stable.namespace,
    candidates,
  );
  for (const { ref, live, conflicts } of conflictingObjects) {
    const remainingConflicts = selectRemainingFieldConflicts(live, conflicts, true);
    if (remainingConflicts.length > 0) {
      const { message, advice } = buildFieldConflictFinding(ref, remainingConflicts);
      return createTaskFailure('promote-failed', `${message}. ${advice}`);
    }
    const result = await handFieldsOverToHelm(context, ref);
    if (result.kind !== 'done') return result;
  }
  return TASK_DONE;
};

/**
 * Removes the field manager that an earlier version of the action left on a chart's objects. Failures are ignored,
 * because the next release tries again.
 */
export const repairFieldManagers = async (
  cluster: Cluster,
  items: readonly PlannedObject[],
  log: (text: string) => void,
): Promise<void> => {
  await mapInBatches(items, async ({ ref, live }) => {
    if (live === null || !needsManagedFieldsRepair(live)) return;
    const request = buildPatchToRemoveOwnFieldManager(ref, live);
    if (request === null) return;
    const result = await cluster.send(request, { dryRun: false, signal: createApiTimeoutSignal() });
    if (result.kind === 'ok')
      log(`Repaired the field managers that an earlier version left on ${formatObjectName(ref)}`);
  });
};
