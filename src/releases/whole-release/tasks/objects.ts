// Tasks that apply, restart or prune one object of the release.

import { createApiTimeout } from '../../../base/calls/retry.ts';
import { RELEASE_RECORD_ANNOTATION } from '../../../base/kube/last-release.ts';
import { type KubeObject, type WriteRequest, withSpecFields } from '../../../base/kube/objects.ts';
import { createListRef, type ObjectRef, toCacheKey } from '../../../base/kube/refs.ts';
import { CONFIG_VERSION_ANNOTATION } from '../../../base/kube/restarts.ts';
import { getWorkloadPodTemplate, withPodTemplateAnnotation, withWorkloadImages } from '../../../base/kube/workloads.ts';
import type { ObjectChange, ReleaseRecord } from '../../../base/model/whole-release.ts';
import { toCanonicalJson } from '../../../base/util/shape.ts';
import { ok, problem } from '../../../base/util/units.ts';
import { buildCreateRequest, buildMergePatchRequest, withAddedAnnotations } from '../objects/apply.ts';
import { holdsDataOfOthers, withLivePods } from '../objects/retention.ts';
import { formatObjectName } from '../plan/compare.ts';
import { isObjectPrunable } from '../plan/prune.ts';
import { listCreatedRefs, loadUndoneRelease } from '../rollback/undone-release.ts';
import { deleteObjectIfSafe } from './delete.ts';
import { describeKeptSize, isUnplannedScaleDown } from './late-scale-down.ts';
import { loadNextVersion } from './next-version.ts';
import { describeMissingFiles, loadChartOrManifestsMatchingPlan } from './release-files.ts';
import { createTaskFailure, type Task, type TaskInput, type TaskResult, toTaskError } from './result.ts';
import { buildTaskKey, type TaskContext, writeWithRetry } from './task.ts';

const serializeFirstReleaseRecord = ({ plan: { via, digest } }: TaskContext): string =>
  JSON.stringify({ via, digest, isFirst: true, changes: [], migrations: [] } satisfies ReleaseRecord);

/**
 * Deletes an object that is no longer in the manifests. Only a workflow job that has the manifests and the `prune`
 * input may do so, because the saved state alone is not trusted to choose objects for deletion.
 */
const pruneObject = async (context: TaskContext, ref: ObjectRef): Promise<TaskResult> => {
  const { cluster, spec } = context.wholeRelease;
  const selector = spec?.pruneSelector ?? null;
  if (selector === null || (await loadChartOrManifestsMatchingPlan(context)) === null)
    return createTaskFailure('release-incomplete', describeMissingFiles(context));
  // The object's labels may have changed since planning, so the API server evaluates the `prune` selector again. The
  // object is deleted only if it still has the labels that this query returned.
  const listResult = await cluster.list(
    { ...createListRef(ref, ref.namespace, selector), fieldSelector: `metadata.name=${ref.name}` },
    createApiTimeout(),
  );
  if (listResult.kind !== 'ok') return toTaskError(ref, listResult);
  const match = listResult.value.find(({ metadata }) => metadata.name === ref.name);
  const isStillPrunable = (live: KubeObject): boolean =>
    live.metadata.uid === match?.metadata.uid &&
    toCanonicalJson(live.metadata.labels) === toCanonicalJson(match?.metadata.labels) &&
    isObjectPrunable(live);
  return deleteObjectIfSafe(context, { ref, shouldDelete: isStillPrunable, logVerb: 'Pruned' });
};

/** Deletes an object that the undone release created. The rollback record must confirm what the saved state says. */
const deleteCreatedObject = async (context: TaskContext, ref: ObjectRef): Promise<TaskResult> => {
  const release = await loadUndoneRelease(context);
  if (!release.ok) return release.problem;
  const isCreated = listCreatedRefs(release.value).some((other) => toCacheKey(other) === toCacheKey(ref));
  return deleteObjectIfSafe(context, {
    ref,
    shouldDelete: (live) => isCreated && !holdsDataOfOthers(live),
    logVerb: 'Deleted',
  });
};

/** Returns the object as this change leaves it, or null if it stays as it is. */
export const loadChangedVersion = async (
  context: TaskContext,
  { ref, action, when, images }: ObjectChange,
  live: KubeObject | null,
): Promise<TaskInput<KubeObject | null>> => {
  if (action === 'restart' || images !== undefined) {
    if (live === null)
      return problem(createTaskFailure('release-incomplete', `${formatObjectName(ref)} no longer exists`));
    if (images !== undefined) return ok(withWorkloadImages(live, images));
    return ok(withPodTemplateAnnotation(live, CONFIG_VERSION_ANNOTATION, context.rolloutId));
  }
  const next = await loadNextVersion(context, ref, live);
  if (!next.ok || next.value === null || live === null) return next;
  // Only the promotion writes the pod template that the canary has tested.
  const isPromoted = when === 'canary' && ref.kind === context.stable.kind && context.plan.helm === undefined;
  return isPromoted ? ok(withSpecFields(next.value, { template: getWorkloadPodTemplate(live) })) : next;
};

const LOG_VERB_BY_ACTION = { create: 'Created', update: 'Applied', restart: 'Restarted' } as const;

const applyPlannedChange = async (context: TaskContext, change: ObjectChange): Promise<TaskResult> => {
  const { ref, action } = change;
  const { plan, stable } = context;
  if (action === 'delete') return (plan.undoneDigest === undefined ? pruneObject : deleteCreatedObject)(context, ref);
  let keepsSize = false;
  const buildRequest = async (live: KubeObject | null): Promise<WriteRequest | TaskResult | null> => {
    const next = await loadChangedVersion(context, change, live);
    if (!next.ok) return next.problem;
    if (next.value === null) return null;
    if (live !== null) {
      keepsSize = isUnplannedScaleDown(context, live, next.value);
      return buildMergePatchRequest(ref, live, keepsSize ? withLivePods(next.value, live) : next.value);
    }
    if (ref.kind !== stable.kind || ref.name !== stable.name) return buildCreateRequest(ref, next.value);
    const record = { [RELEASE_RECORD_ANNOTATION]: serializeFirstReleaseRecord(context) };
    return buildCreateRequest(ref, withAddedAnnotations(next.value, record));
  };
  const logLine = `${LOG_VERB_BY_ACTION[action]} ${formatObjectName(ref)}`;
  const result = await writeWithRetry(context, ref, buildRequest, logLine);
  return result.kind === 'done' && keepsSize ? { kind: 'done', note: describeKeptSize(ref.name) } : result;
};

export const buildApplyChangeTask = (context: TaskContext, change: ObjectChange): Task => ({
  key: buildTaskKey(change.action, change.ref),
  title: `${change.action} ${change.ref.kind} ${change.ref.name}`,
  run: () => applyPlannedChange(context, change),
});
