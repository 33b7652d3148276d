// Takes back what a release wrote before its verdict, once it is rejected. Whatever must stay is reported.

import { createApiTimeout } from '../../../base/calls/retry.ts';
import { isSameImage } from '../../../base/kube/image-name.ts';
import { getObjectAnnotation, type KubeObject, readLastAppliedConfig } from '../../../base/kube/objects.ts';
import { hashWithoutRestarts } from '../../../base/kube/pod-template.ts';
import type { ObjectRef } from '../../../base/kube/refs.ts';
import { getWorkloadPodTemplate, listWorkloadImages } from '../../../base/kube/workloads.ts';
import type { Plan } from '../../../base/model/plan.ts';
import type { ReplacedObject } from '../../../base/model/rollback-record.ts';
import { toCanonicalJson } from '../../../base/util/shape.ts';
import { ok, problem } from '../../../base/util/units.ts';
import { readStoredHelmRevision } from '../helm/storage.ts';
import { ADDED_ENTRIES_ANNOTATION, withoutAddedEntries } from '../objects/additions.ts';
import {
  buildCreateRequest,
  buildMergePatchRequest,
  CREATED_BY_ANNOTATION,
  readCreatingRolloutId,
} from '../objects/apply.ts';
import { holdsDataOfOthers, withDataPreserved } from '../objects/retention.ts';
import { formatObjectName } from '../plan/compare.ts';
import { buildRollbackRecordRef, readOpenRollbackRecord } from '../rollback/record-store.ts';
import { listEntriesOfObject, restoreReplacedObject } from '../rollback/replaced.ts';
import { readHookDeleteResults } from '../source/annotated-jobs.ts';
import { findCreatedObjectsToKeep } from './created-objects.ts';
import { deleteObjectIfSafe } from './delete.ts';
import { formatDeleteCommands, formatObjectNames } from './early-objects.ts';
import { buildKeepExtensionTask } from './extensions.ts';
import { listEarlyHooks, withoutHookMarks } from './hooks.ts';
import type { LiveObject } from './keep.ts';
import { isClaimOperatorResource } from './owned-claims.ts';
import { TASK_DONE, type Task, type TaskInput, type TaskResult, toTaskError } from './result.ts';
import { buildTaskKey, readLiveObject, type TaskContext, writeWithRetry } from './task.ts';

const MAY_BE_NEEDED = 'Stable was deployed by other means during the rollout, and may need that';

/** True if stable's new pod template came from the team's own `helm upgrade` or `kubectl apply`, or may have. */
const wasDeployedFromFiles = async (
  { wholeRelease, plan, stable }: TaskContext,
  live: KubeObject,
): Promise<boolean> => {
  if (plan.helm === undefined) {
    const applied = readLastAppliedConfig(live) ?? live;
    return toCanonicalJson(listWorkloadImages(applied)) === toCanonicalJson(listWorkloadImages(live));
  }
  const next = { namespace: stable.namespace, releaseName: plan.helm.release, revision: plan.helm.revision + 1 };
  return (await readStoredHelmRevision(wholeRelease.cluster, next, createApiTimeout())).kind !== 'missing';
};

const runsRejectedImages = ({ target }: Plan, live: KubeObject): boolean =>
  target.images.every(({ image }) => listWorkloadImages(live).some((running) => isSameImage(running.image, image)));

/** A hotfix with `kubectl set image` was not built for this release's objects, unless it sets the release's image. */
const mayStableNeedRelease = async (context: TaskContext): Promise<TaskInput<boolean>> => {
  for (const member of context.memberPlans) {
    const stable = await readLiveObject(context, { ...context.stable, name: member.target.deployment });
    if (!stable.ok) return stable;
    const live = stable.value;
    if (live === null || hashWithoutRestarts(getWorkloadPodTemplate(live)) === member.stableTemplateHash) continue;
    if (runsRejectedImages(member, live) || (await wasDeployedFromFiles(context, live))) return ok(true);
  }
  return ok(false);
};

const reportStillChanged = (ref: ObjectRef, why: string): TaskResult => ({
  kind: 'done',
  note: `${formatObjectName(ref)} still has the changes of this release. ${why}`,
});

const removeAddedEntries = async (context: TaskContext, ref: ObjectRef): Promise<TaskResult> => {
  const mayBeNeeded = await mayStableNeedRelease(context);
  if (!mayBeNeeded.ok) return mayBeNeeded.problem;
  return writeWithRetry(context, ref, async (live) => {
    if (live === null || getObjectAnnotation(live, ADDED_ENTRIES_ANNOTATION) === undefined) return null;
    const isCrd = live.kind === 'CustomResourceDefinition';
    if (!mayBeNeeded.value && !isCrd) return buildMergePatchRequest(ref, live, withoutAddedEntries(live));
    const result = await buildKeepExtensionTask(context, ref).run(0);
    const why = isCrd ? 'Objects may have stored data in its new fields' : MAY_BE_NEEDED;
    return result.kind === 'done' ? reportStillChanged(ref, why) : result;
  });
};

const readReplacedHooks = async (context: TaskContext): Promise<TaskInput<readonly ReplacedObject[]>> => {
  if (listEarlyHooks(context).length === 0) return ok([]);
  const ref = buildRollbackRecordRef(context.stable, context.rolloutId);
  const saved = await readOpenRollbackRecord(context.wholeRelease, ref, ['prepare']);
  if (saved.kind === 'ok') return ok(saved.value);
  return saved.kind === 'missing' ? ok([]) : problem(toTaskError(ref, saved));
};

const restoreHook = async (context: TaskContext, ref: ObjectRef): Promise<TaskResult> => {
  const hooks = await readReplacedHooks(context);
  if (!hooks.ok) return hooks.problem;
  const entries = listEntriesOfObject(hooks.value, ref);
  if (entries[0]?.before === null) return TASK_DONE;
  const mayBeNeeded = await mayStableNeedRelease(context);
  if (!mayBeNeeded.ok) return mayBeNeeded.problem;

  const restore = (): Promise<TaskResult> =>
    writeWithRetry(
      context,
      ref,
      async (live) => {
        // A hook that is gone was deleted by this release, under its policy or to replace it.
        const restored = restoreReplacedObject(
          live === null ? entries.map((entry) => ({ ...entry, after: null })) : entries,
          live,
        );
        if (live === null || restored === null) return restored && buildCreateRequest(ref, restored);
        if (getObjectAnnotation(live, CREATED_BY_ANNOTATION) !== context.rolloutId) return null;
        if (entries.length === 0) return reportStillChanged(ref, 'Its earlier content was not recorded');
        if (mayBeNeeded.value) return reportStillChanged(ref, MAY_BE_NEEDED);
        const next = withDataPreserved(restored, live);
        if (next !== restored || (await isClaimOperatorResource(context.wholeRelease.cluster, live)))
          return reportStillChanged(ref, 'It may hold data');
        return buildMergePatchRequest(ref, live, withoutHookMarks(next));
      },
      `Restored the hook ${formatObjectName(ref)}`,
    );
  const result = await restore();
  if (result.kind !== 'failed' || result.reason.code !== 'refused-by-cluster') return result;
  // The release changed an immutable field, so it had replaced the hook.
  const shouldDelete = (live: KubeObject): boolean =>
    getObjectAnnotation(live, CREATED_BY_ANNOTATION) === context.rolloutId;
  const deleteResult = await deleteObjectIfSafe(context, { ref, shouldDelete, logVerb: null });
  return deleteResult === TASK_DONE ? restore() : deleteResult;
};

const readOwnObjects = async (
  context: TaskContext,
  refs: readonly ObjectRef[],
): Promise<TaskInput<readonly LiveObject[]>> => {
  const objects: LiveObject[] = [];
  for (const ref of refs) {
    const result = await readLiveObject(context, ref);
    if (!result.ok) return result;
    const live = result.value;
    if (live !== null && !live.metadata.deletionTimestamp && readCreatingRolloutId(live) === context.rolloutId)
      objects.push({ ref, live });
  }
  return ok(objects);
};

/** The team's own tool deletes such a Secret after each deploy, and Helm fails if it exists beforehand. */
const isTemporaryHookSecret = (live: KubeObject): boolean =>
  live.kind === 'Secret' && readHookDeleteResults(live).includes('succeeded');

const removeNewObjects = async (context: TaskContext, earlyRefs: readonly ObjectRef[]): Promise<TaskResult> => {
  const { wholeRelease, stable, plan } = context;
  const hooks = await readReplacedHooks(context);
  if (!hooks.ok) return hooks.problem;
  const refs = [...earlyRefs, ...hooks.value.filter(({ before }) => before === null).map(({ ref }) => ref)];
  const created = await readOwnObjects(context, refs);
  if (!created.ok) return created.problem;
  if (created.value.length === 0) return TASK_DONE;
  const mayBeNeeded = await mayStableNeedRelease(context);
  if (!mayBeNeeded.ok) return mayBeNeeded.problem;
  if (mayBeNeeded.value) {
    const names = formatObjectNames(created.value.map(({ ref }) => ref));
    return { kind: 'done', note: `The new objects of this release stay: ${names}. ${MAY_BE_NEEDED}` };
  }

  const options = { rejectedDeployments: plan.group ?? [] };
  const candidates = created.value.filter(({ live }) => !(plan.isDeployedByOtherTool && isTemporaryHookSecret(live)));
  const keptRefs = await findCreatedObjectsToKeep(wholeRelease, stable.namespace, candidates, options);
  if (keptRefs === null) return { kind: 'unreachable', why: "the users of the release's new objects" };
  for (const { ref, live } of created.value.toReversed()) {
    if (keptRefs.includes(ref)) continue;
    const shouldDelete = (current: KubeObject): boolean =>
      current.metadata.uid === live.metadata.uid && !holdsDataOfOthers(current);
    // An object that may not be deleted is listed below, with those that are kept.
    const result = await deleteObjectIfSafe(context, { ref, shouldDelete, logVerb: 'Deleted' });
    if (result.kind === 'unreachable') return result;
  }

  const remaining = await readOwnObjects(context, refs);
  if (!remaining.ok) return remaining.problem;
  const remainingRefs = remaining.value.map(({ ref }) => ref);
  if (remainingRefs.length === 0) return TASK_DONE;
  const undeleted = remainingRefs.filter((ref) => !keptRefs.includes(ref));
  let text = `These new objects stay, because they may hold data or be in use: ${formatObjectNames(keptRefs)}. `;
  if (keptRefs.length === 0) text = '';
  if (undeleted.length > 0) text += `Could not delete ${formatObjectNames(undeleted)}. `;
  if (context.hasPassed) return { kind: 'done', note: `${text}They are left to your deploy command` };
  text += 'The next release adopts them. If nothing needs them, this removes them with their data:';
  return { kind: 'done', note: text, snippet: formatDeleteCommands(remainingRefs.toReversed()) };
};

export const listUndoEarlyWritesTasks = (context: TaskContext): readonly Task[] => {
  const { extendedObjects = [], changes } = context.plan;
  const hookRefs = listEarlyHooks(context).map(({ ref }) => ref);
  const earlyRefs = changes.filter(({ when }) => when === 'before').map(({ ref }) => ref);
  const tasks: Task[] = [];
  for (const ref of extendedObjects)
    tasks.push({
      key: buildTaskKey('end-extension', ref),
      title: `restore ${formatObjectName(ref)}`,
      run: () => removeAddedEntries(context, ref),
    });
  for (const ref of hookRefs)
    tasks.push({
      key: buildTaskKey('restore-hook', ref),
      title: `restore ${formatObjectName(ref)}`,
      run: () => restoreHook(context, ref),
    });
  if (earlyRefs.length + hookRefs.length > 0)
    tasks.push({
      key: 'remove-new-objects',
      title: `remove ${formatObjectNames([...earlyRefs, ...hookRefs])}`,
      run: () => removeNewObjects(context, earlyRefs),
    });
  return tasks;
};
