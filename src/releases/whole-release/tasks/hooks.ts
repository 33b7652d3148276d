// Updates a Helm hook that is no Job or Pod in place. Helm would delete it and create it again, but stable is still
// serving: its tokens name their ServiceAccount's UID, and it needs the rules that a Role is about to lose.

import { createApiTimeout } from '../../../base/calls/retry.ts';
import { getObjectAnnotation, type KubeObject, type WriteRequest } from '../../../base/kube/objects.ts';
import type { ObjectRef } from '../../../base/kube/refs.ts';
import { isJobOrPod } from '../../../base/kube/workloads.ts';
import type { PlannedMigration } from '../../../base/model/whole-release.ts';
import {
  ADDED_ENTRIES_ANNOTATION,
  listAdditiveEntryIds,
  withAdditions,
  withoutAddedEntries,
} from '../objects/additions.ts';
import {
  buildMergePatchRequest,
  CREATED_BY_ANNOTATION,
  MIGRATION_ANNOTATION,
  withAddedAnnotations,
  withoutAnnotationKeys,
} from '../objects/apply.ts';
import { holdsDataOfOthers, isStatelessKind } from '../objects/retention.ts';
import { withStringDataEncoded } from '../objects/secret-data.ts';
import { formatObjectName } from '../plan/compare.ts';
import { deleteObjectIfSafe } from './delete.ts';
import { type Task, type TaskResult, toTaskError } from './result.ts';
import { buildTaskKey, type TaskContext, writeWithRetry } from './task.ts';

/** Lists the hooks that are no Jobs or Pods. Stable may use them. */
export const listObjectHooks = ({ plan }: TaskContext): readonly PlannedMigration[] =>
  plan.migrations.filter(({ ref }) => !isJobOrPod(ref));

/** Lists those of them that are written before the verdict. */
export const listEarlyHooks = (context: TaskContext): readonly PlannedMigration[] =>
  listObjectHooks(context).filter(({ when }) => when === 'before');

/** Returns the live hook with only the manifest's content, and what the cluster has added to a ServiceAccount. */
export const withHookContent = (live: KubeObject, manifest: KubeObject): KubeObject => {
  const { labels = {}, annotations = {} } = manifest.metadata;
  const { status, secrets } = live;
  return { secrets, ...withStringDataEncoded(manifest), status, metadata: { ...live.metadata, labels, annotations } };
};

/**
 * Updates the hook. Before a canary, it also keeps its old entries, such as a Role's rules, until the verdict. Returns
 * null if the manifest changes an immutable field, such as a RoleBinding's `roleRef`, so that it must be replaced.
 */
export const updateHookInPlace = async (
  context: TaskContext,
  { ref, when }: PlannedMigration,
  manifest: KubeObject,
): Promise<TaskResult | null> => {
  let mustBeReplaced = false;
  const buildRequest = async (live: KubeObject | null): Promise<WriteRequest | TaskResult | null> => {
    const trial = live && buildMergePatchRequest(ref, live, withHookContent(live, manifest), false);
    mustBeReplaced = live === null;
    if (live === null || trial === null) return null;
    const options = { dryRun: true, signal: createApiTimeout() };
    const stored = await context.wholeRelease.cluster.send({ ...trial, dropsUnknownFields: true }, options);
    mustBeReplaced = stored.kind === 'invalid';
    if (stored.kind !== 'ok') return mustBeReplaced ? null : toTaskError(ref, stored);

    const { managedFields: _dryRunManagers, ...metadata } = stored.value.metadata;
    const { managedFields = [] } = live.metadata;
    const next = { ...stored.value, metadata: { ...metadata, managedFields } };
    const extended = when === 'before' && context.rolloutPlan !== null ? withAdditions(next, live) : next;
    const oldIds = listAdditiveEntryIds(extended).filter((id) => !listAdditiveEntryIds(next).includes(id));
    const annotations = oldIds.length === 0 ? {} : { [ADDED_ENTRIES_ANNOTATION]: oldIds.join(' ') };
    return buildMergePatchRequest(ref, live, withAddedAnnotations(extended, annotations));
  };
  const result = await writeWithRetry(context, ref, buildRequest, `Updated the hook ${formatObjectName(ref)}`);
  return mustBeReplaced ? null : result;
};

/** Removes the annotations with which a rollout recognises the hooks that it has written. */
export const withoutHookMarks = (hook: KubeObject): KubeObject =>
  withoutAnnotationKeys(hook, [CREATED_BY_ANNOTATION, MIGRATION_ANNOTATION, ADDED_ENTRIES_ANNOTATION]);

/** After the promotion, removes the entries that only the old version needed, and this rollout's marks. */
export const buildFinishHookTask = (context: TaskContext, ref: ObjectRef): Task => ({
  key: buildTaskKey('drop-old-entries', ref),
  title: `remove the old entries of ${formatObjectName(ref)}`,
  run: () =>
    writeWithRetry(
      context,
      ref,
      (live) => live && buildMergePatchRequest(ref, live, withoutHookMarks(withoutAddedEntries(live))),
    ),
});

/** `helm rollback` has deleted the undone revision's other objects, but it never deletes an upgrade hook. */
export const buildDeleteNewHookTask = (context: TaskContext, ref: ObjectRef): Task => ({
  key: buildTaskKey('delete-hook', ref),
  run: () => {
    const shouldDelete = (live: KubeObject): boolean =>
      getObjectAnnotation(live, 'helm.sh/hook') !== undefined && isStatelessKind(live) && !holdsDataOfOthers(live);
    return deleteObjectIfSafe(context, { ref, shouldDelete, logVerb: 'Deleted the hook' });
  },
});
