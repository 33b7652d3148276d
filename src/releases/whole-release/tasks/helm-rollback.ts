import { createApiTimeout } from '../../../base/calls/retry.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import type { ObjectRef } from '../../../base/kube/refs.ts';
import type { ReplacedObject } from '../../../base/model/rollback-record.ts';
import type { GeneratedDocument } from '../../../base/model/whole-release.ts';
import { ok, problem } from '../../../base/util/units.ts';
import type { HelmClient } from '../helm/client.ts';
import { buildDocumentId, restoreSavedDocumentsInHelmRelease } from '../helm/generated.ts';
import { toYamlSafeJson } from '../helm/inputs.ts';
import type { AsyncHelmResult } from '../helm/program.ts';
import { buildReplaceManifestRequest, readStoredHelmRevision, type StoredRevision } from '../helm/storage.ts';
import { buildMergePatchRequest, withAddedAnnotations } from '../objects/apply.ts';
import { HELM_REVISION_ANNOTATION } from '../objects/record.ts';
import { isHookRetainedOnRollback } from '../objects/retention.ts';
import { formatObjectName, isSameKubeObject } from '../plan/compare.ts';
import type { InstalledRevision } from '../run/session.ts';
import { findCreatedObjectsToKeep } from './created-objects.ts';
import { findReasonToKeepObject } from './delete.ts';
import { correctWorkloadsAfterRollback, readAutoscaledWorkloads } from './helm-workloads.ts';
import { type LiveObject, readLiveObjectsExcept, runWithTemporaryKeepPolicy } from './keep.ts';
import { correctRevision } from './release-files.ts';
import { createTaskFailure, TASK_DONE, type TaskInput, type TaskResult, toTaskError } from './result.ts';
import { type TaskContext, writeWithRetry } from './task.ts';

type RevisionContent = Pick<InstalledRevision, 'objects' | 'rollbackHooks'> & {
  readonly release?: InstalledRevision['release'];
};

/** Loads the objects and rollback hooks of a Helm revision. Without a revision number, both lists are empty. */
export const loadRevisionContent = async (
  context: TaskContext,
  helm: HelmClient,
  number: number | undefined,
): Promise<TaskInput<RevisionContent>> => {
  if (number === undefined) return ok({ objects: [], rollbackHooks: [] });
  const revision = await context.wholeRelease.readRevision(helm, number);
  return revision.ok ? revision : problem({ kind: 'unreachable', why: revision.problem[0]?.message ?? '' });
};

/**
 * Annotates stable with the revision number before Helm starts, so that the next run can recognise a pending revision
 * as this action's.
 */
export const annotateStableAndRunHelm = async (
  context: TaskContext,
  revision: number,
  logLine: string,
  run: () => AsyncHelmResult<null>,
): Promise<TaskResult> => {
  const annotation = { [HELM_REVISION_ANNOTATION]: String(revision) };
  const annotateResult = await writeWithRetry(
    context,
    context.stable,
    (live) => live && buildMergePatchRequest(context.stable, live, withAddedAnnotations(live, annotation)),
  );
  if (annotateResult.kind !== 'done') return annotateResult;
  context.log(logLine);
  const result = await run();
  return result.ok ? TASK_DONE : createTaskFailure('promote-failed', result.problem.message);
};

/**
 * Returns the reason to skip Helm's rollback hooks, or null if they can run. Helm deletes a hook's existing object
 * before recreating it, even with `helm.sh/resource-policy: keep`, which could lose data or stop a running Job.
 */
const findReasonToSkipRollbackHooks = async (
  context: TaskContext,
  hooks: readonly LiveObject[],
): Promise<string | null> => {
  for (const { ref, live } of hooks) {
    const reason = isHookRetainedOnRollback(live)
      ? 'it may hold data'
      : await findReasonToKeepObject(context.wholeRelease, live);
    if (reason !== null)
      return `The rollback hooks did not run. Helm would have deleted ${formatObjectName(ref)}, and ${reason}`;
  }
  return null;
};

/** Gives a stored revision the manifest that `chooseManifest` returns. With null, it stays as it is. */
const storeManifest = async (
  { wholeRelease: { cluster }, stable }: TaskContext,
  helm: HelmClient,
  revision: number,
  chooseManifest: (stored: StoredRevision) => string | null,
): Promise<TaskResult> => {
  const revisionRef = { namespace: stable.namespace, releaseName: helm.command.releaseName, revision };
  const stored = await readStoredHelmRevision(cluster, revisionRef, createApiTimeout());
  if (stored.kind !== 'ok') return toTaskError(stable, stored);
  const manifest = chooseManifest(stored.value);
  if (manifest === null) return TASK_DONE;
  const options = { dryRun: false, signal: createApiTimeout() };
  const result = await cluster.send(buildReplaceManifestRequest(stored.value, manifest), options);
  return result.kind === 'ok' ? TASK_DONE : toTaskError(stored.value.ref, result);
};

/**
 * `helm rollback` takes no post-renderer, and applies the manifest that is stored with the revision. So that manifest
 * has the corrected objects while Helm runs, and the new revision keeps them.
 */
const runWithCorrectedManifest = async (
  context: TaskContext,
  helm: HelmClient,
  revision: number,
  { objects, release }: RevisionContent,
  correctedObjects: readonly KubeObject[],
  run: () => Promise<TaskResult>,
): Promise<TaskResult> => {
  const documents = objects.flatMap((object, index): GeneratedDocument[] => {
    const corrected = correctedObjects[index] ?? object;
    const text = `# Corrected by a rollback, to what ran and to the data that is in use\n${toYamlSafeJson(corrected)}\n`;
    return corrected === object ? [] : [{ id: buildDocumentId(object, false), text, keys: [] }];
  });
  if (release === undefined || documents.length === 0) return run();
  const { manifest } = await restoreSavedDocumentsInHelmRelease(context.wholeRelease.tools, release, documents);
  const storeResult = await storeManifest(context, helm, revision, () => manifest);
  if (storeResult.kind !== 'done') return storeResult;
  const result = await run();
  // If this fails, the old revision keeps the corrections, which a later rollback to it would need too.
  await storeManifest(context, helm, revision, () => release.manifest);
  return result;
};

interface HelmRollbackOptions {
  readonly latestRevision: number;
  readonly targetRevision: number;
  /** The revision whose objects are in the cluster. After a failed rollback, it is not the latest one. */
  readonly installedRevision: number;
  /** The entries of the rollback record of the release that is being undone. */
  readonly rollbackEntries: readonly ReplacedObject[];
  /** Returns true for additional objects that the rollback must not delete. */
  readonly isKept: (ref: ObjectRef) => boolean;
}

/**
 * Runs `helm rollback`, with a second attempt for one failure. Helm can fail if an object to restore exists in the
 * cluster but is not in the latest revision. The failed rollback creates a revision that has the object, so the second
 * attempt can succeed.
 */
const runHelmRollbackWithRetry = async (
  context: TaskContext,
  helm: HelmClient,
  { latestRevision, targetRevision, installedRevision }: HelmRollbackOptions,
  installedContent: RevisionContent,
  targetContent: RevisionContent,
): Promise<TaskResult> => {
  const hooks = await readLiveObjectsExcept(context, targetContent.rollbackHooks, []);
  if (!hooks.ok) return hooks.problem;
  const restoredObjects = await readLiveObjectsExcept(context, targetContent.objects, installedContent.objects);
  if (!restoredObjects.ok) return restoredObjects.problem;
  const note = await findReasonToSkipRollbackHooks(context, hooks.value);

  // Helm takes the latest revision for what is in the cluster, even if it is a rollback that failed. It would then
  // remove no field and no object. So such a revision gets the manifest of what is really there.
  const { namespace } = context.stable;
  const restoredTexts = targetContent.objects
    .filter((object) => !installedContent.objects.some((other) => isSameKubeObject(namespace, object, other)))
    .map((object) => `\n---\n# Restored by a rollback\n${toYamlSafeJson(object)}\n`);
  const liveManifest = [installedContent.release?.manifest ?? '', ...restoredTexts].join('');
  const rollBackAfter = async (revision: number, logLine: string): Promise<TaskResult> => {
    if (revision !== installedRevision)
      await storeManifest(context, helm, revision, ({ isRollback, wasLive }) =>
        isRollback && !wasLive ? liveManifest : null,
      );
    return annotateStableAndRunHelm(context, revision + 1, logLine, () => helm.rollback(targetRevision, note === null));
  };

  const logLine = `Running helm rollback ${helm.command.releaseName} ${targetRevision}`;
  let result = await rollBackAfter(latestRevision, logLine);
  if (result.kind === 'failed' && restoredObjects.value.length > 0)
    result = await rollBackAfter(
      latestRevision + 1,
      `${logLine} again. A first attempt can fail on an existing object`,
    );
  return result.kind === 'done' && note !== null ? { kind: 'done', note } : result;
};

/**
 * Every `helm rollback` that the action runs goes through this function, which protects objects that may hold data from
 * deletion.
 */
export const rollBackHelmRelease = async (
  context: TaskContext,
  helm: HelmClient,
  rollback: HelmRollbackOptions,
): Promise<TaskResult> => {
  const latest = await loadRevisionContent(context, helm, rollback.latestRevision);
  if (!latest.ok) return latest.problem;
  const installed = await loadRevisionContent(context, helm, rollback.installedRevision);
  if (!installed.ok) return installed.problem;
  const target = await loadRevisionContent(context, helm, rollback.targetRevision);
  if (!target.ok) return target.problem;
  const objects = await correctRevision(
    context,
    helm,
    rollback.targetRevision,
    installed.value.objects,
    rollback.rollbackEntries,
  );
  if (!objects.ok) return objects.problem;

  const { wholeRelease, stable } = context;
  const isInstalled = (object: KubeObject): boolean =>
    installed.value.objects.some((other) => isSameKubeObject(stable.namespace, object, other));
  const presentObjects = [...installed.value.objects, ...latest.value.objects.filter((object) => !isInstalled(object))];
  const droppedObjects = await readLiveObjectsExcept(context, presentObjects, target.value.objects);
  if (!droppedObjects.ok) return droppedObjects.problem;
  const options = { remainingObjects: objects.value };
  const retainedRefs = await findCreatedObjectsToKeep(wholeRelease, stable.namespace, droppedObjects.value, options);
  if (retainedRefs === null) return { kind: 'unreachable', why: 'the users of the objects that Helm would delete' };
  const keptRefs = droppedObjects.value
    .map(({ ref }) => ref)
    .filter((ref) => retainedRefs.includes(ref) || rollback.isKept(ref));
  for (const ref of keptRefs) context.log(`Keeping ${formatObjectName(ref)}, which \`helm rollback\` would delete`);

  const autoscaled = await readAutoscaledWorkloads(context);
  if (!autoscaled.ok) return autoscaled.problem;
  const result = await runWithTemporaryKeepPolicy(context, keptRefs, () =>
    runWithCorrectedManifest(context, helm, rollback.targetRevision, target.value, objects.value, () =>
      runHelmRollbackWithRetry(context, helm, rollback, installed.value, target.value),
    ),
  );
  const correction = await correctWorkloadsAfterRollback(context, autoscaled.value);
  return correction.kind === 'done' ? result : correction;
};
