// Gives the fields that a whole release wrote to their earlier owners, or to Helm or kubectl, so that no server-side
// apply hits a field conflict.

import { createApiTimeout } from '../../../base/calls/retry.ts';
import { giveFieldsToOwners, isDeployToolEntry } from '../../../base/kube/field-owners.ts';
import { getObjectAnnotation, type KubeObject, type ManagedFieldsEntry, SERVICE } from '../../../base/kube/objects.ts';
import { createObjectRef, type ObjectRef, toCacheKey } from '../../../base/kube/refs.ts';
import { isJobOrPod } from '../../../base/kube/workloads.ts';
import { isHelmPlannedLast } from '../../../base/model/whole-release.ts';
import type { Cluster } from '../../../base/ports/cluster.ts';
import { mapConcurrently } from '../../../base/util/concurrency.ts';
import { updateManagedFields } from '../../../core/rollout/run.ts';
import type { HelmClient } from '../helm/client.ts';
import { buildFieldConflictFinding, findApplyConflicts } from '../helm/conflicts.ts';
import {
  giveChartFieldsToOwners,
  HELM_RELEASE_NAME_ANNOTATION,
  isHelmFieldsEntry,
  selectRemainingFieldConflicts,
} from '../helm/ownership.ts';
import { readCreatingRolloutId } from '../objects/apply.ts';
import { listOwnFieldsAsKubectl } from '../objects/managed-fields.ts';
import { formatObjectName, withNameAndNamespace } from '../plan/compare.ts';
import { readLiveObjectsExcept } from './keep.ts';
import { findObjectByRef } from './release-files.ts';
import { createTaskFailure, TASK_DONE, type Task, type TaskResult, toTaskError } from './result.ts';
import type { TaskContext } from './task.ts';

/**
 * Restored fields go to their earlier owners. Released fields go to the tool that deploys the files, and not to the
 * `kubectl edit` of an earlier hotfix, with which that tool would conflict.
 */
const handOverObject = async (context: TaskContext, ref: ObjectRef, isReleased: boolean): Promise<TaskResult> => {
  const { wholeRelease, plan, memberPlans } = context;
  const key = toCacheKey(ref);
  const recorded = [plan, ...memberPlans].find(({ fieldOwners }) => fieldOwners[key])?.fieldOwners[key] ?? [];
  const buildEntries = (live: KubeObject): readonly ManagedFieldsEntry[] => {
    const isLeftToHelm =
      plan.isDeployedByOtherTool && getObjectAnnotation(live, HELM_RELEASE_NAME_ANNOTATION) !== undefined;
    if (plan.helm !== undefined || isLeftToHelm)
      return giveChartFieldsToOwners(live, isReleased ? recorded.filter(isHelmFieldsEntry) : recorded);
    // A new object that outlives a rejected release has no earlier owner, and the team's next apply adopts it.
    if (!isReleased && readCreatingRolloutId(live) !== context.rolloutId) return giveFieldsToOwners(live, recorded);
    const owners = plan.isKubectlServerSide ? listOwnFieldsAsKubectl(live) : recorded.filter(isDeployToolEntry);
    return giveFieldsToOwners(live, owners);
  };
  const problem = await updateManagedFields(wholeRelease.cluster, ref, buildEntries, createApiTimeout());
  return problem === null ? TASK_DONE : toTaskError(ref, problem);
};

export const handFieldsOverToHelm = (context: TaskContext, ref: ObjectRef): Promise<TaskResult> =>
  handOverObject(context, ref, true);

/** Lists the objects that the release's tasks may have written. */
const listWrittenObjects = (
  { plan, stable, memberPlans }: TaskContext,
  isRolledBack: boolean,
): readonly ObjectRef[] => {
  const refs = [stable, ...(plan.extendedObjects ?? [])];
  for (const { target } of memberPlans) {
    refs.push({ ...stable, name: target.deployment });
    for (const { service } of target.wholeRelease?.portChanges ?? [])
      refs.push(createObjectRef(SERVICE, stable.namespace, service));
    for (const { ref } of target.wholeRelease?.scaleUps ?? []) refs.push(ref);
  }
  for (const { ref, action, when } of plan.changes) {
    const isAppliedAfterPromotion = !isRolledBack && (plan.helm === undefined || action === 'restart');
    if (action !== 'delete' && (when === 'before' || when === 'canary' || isAppliedAfterPromotion)) refs.push(ref);
  }
  return [...refs, ...plan.migrations.map(({ ref }) => ref).filter((ref) => !isJobOrPod(ref))];
};

const listRoutesAndAutoscalers = ({ memberPlans }: TaskContext): readonly ObjectRef[] =>
  memberPlans.flatMap(({ target }) => [
    ...target.routes,
    ...[target.autoscaler, target.hpa].flatMap((scaler) => scaler?.ref ?? []),
  ]);

/** Returns the task that runs before Helm does, or the one that ends a release. */
export const buildHandOverTask = (context: TaskContext, step: 'promote' | 'clean-up', isRolledBack = false): Task => ({
  key: `hand-over-${step}`,
  title: 'restore the field managers',
  run: async () => {
    const objects = listWrittenObjects(context, isRolledBack).map((ref) => ({ ref, isReleased: !isRolledBack }));
    // Unless Helm needs them first, the rollout gives back the routes and autoscalers itself.
    if (step === 'promote' && isHelmPlannedLast(context.plan))
      objects.push(...listRoutesAndAutoscalers(context).map((ref) => ({ ref, isReleased: false })));
    const uniqueObjects = [...new Map(objects.map((object) => [toCacheKey(object.ref), object])).values()];
    const results = await mapConcurrently(uniqueObjects, ({ ref, isReleased }) =>
      handOverObject(context, ref, isReleased),
    );
    return (
      results.find(({ kind }) => kind === 'unreachable') ?? results.find(({ kind }) => kind !== 'done') ?? TASK_DONE
    );
  },
});

/**
 * Checks for server-side apply conflicts again just before `helm upgrade`, because an autoscaler or a user may have set
 * a field since planning. On a conflict, Helm would apply the other objects and then fail.
 */
export const resolveFieldConflicts = async (
  context: TaskContext,
  helm: HelmClient,
  objects: readonly KubeObject[],
): Promise<TaskResult> => {
  const { wholeRelease, stable, plan } = context;
  if (plan.helm?.isServerSide !== true) return TASK_DONE;
  const liveObjects = await readLiveObjectsExcept(context, objects, []);
  if (!liveObjects.ok) return liveObjects.problem;
  const candidates = liveObjects.value.map(({ ref, live }) => ({
    ref,
    live,
    desired: withNameAndNamespace(findObjectByRef(objects, ref, stable.namespace) ?? live, ref),
  }));
  const conflictingObjects = await findApplyConflicts(wholeRelease.cluster, helm.command, stable.namespace, candidates);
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

/** Gives the action's fields of a chart's object to Helm. Returns the object's name, or null if that failed. */
export const handChartObjectOver = async (cluster: Cluster, ref: ObjectRef): Promise<string | null> => {
  const problem = await updateManagedFields(cluster, ref, giveChartFieldsToOwners, createApiTimeout());
  return problem === null ? formatObjectName(ref) : null;
};
