// Creates, promotes, reverts and deletes the temporary copies of changed ConfigMaps and Secrets, through which the
// canary's pods get the new config before stable does.

import { MANAGED_BY_LABEL, MANAGED_BY_VALUE } from '../../../base/kube/managed.ts';
import {
  CONFIG_MAP,
  getObjectAnnotation,
  type KubeObject,
  LAST_APPLIED_ANNOTATION,
  readLastAppliedConfig,
  SECRET,
  type WriteRequest,
} from '../../../base/kube/objects.ts';
import { createObjectRef, type ObjectRef } from '../../../base/kube/refs.ts';
import type { ConfigCopy } from '../../../base/model/whole-release.ts';
import type { UnknownRecord } from '../../../base/util/shape.ts';
import { ok, problem } from '../../../base/util/units.ts';
import {
  buildCreateRequest,
  buildMergePatchRequest,
  CREATED_BY_ANNOTATION,
  simulateKubectlApply,
  withLastAppliedAnnotation,
} from '../objects/apply.ts';
import { formatObjectName, withNameAndNamespace } from '../plan/compare.ts';
import { buildRollbackRecordRef, readOpenRollbackRecord } from '../rollback/record-store.ts';
import { restoreReplacedObject } from '../rollback/replaced.ts';
import { readUndoneWrites } from '../rollback/undone-release.ts';
import { deleteObjectIfSafe } from './delete.ts';
import { predictTestedHookContent } from './kept-hooks.ts';
import { loadNextVersion } from './next-version.ts';
import { createTaskFailure, type Task, type TaskInput, type TaskResult, toTaskError } from './result.ts';
import { buildTaskKey, readLiveObject, type TaskContext, writeWithRetry } from './task.ts';

/**
 * Deletes the canary's copy of a ConfigMap or Secret, but only if its metadata shows that the action created it for
 * this rollout. The name comes from the saved state, which is not trusted to choose objects for deletion.
 */
export const buildDeleteTemporaryConfigTask = (context: TaskContext, ref: ObjectRef): Task => {
  const isCopyOfThisRollout = (live: KubeObject): boolean =>
    getObjectAnnotation(live, CREATED_BY_ANNOTATION) === context.rolloutId &&
    live.metadata.labels?.[MANAGED_BY_LABEL] === MANAGED_BY_VALUE;
  return {
    key: buildTaskKey('remove', ref),
    title: `delete ${formatObjectName(ref)}`,
    run: () =>
      deleteObjectIfSafe(context, {
        ref,
        shouldDelete: isCopyOfThisRollout,
        logVerb: 'Deleted',
        isTemporaryCopy: true,
      }),
  };
};

export const buildConfigMapOrSecretRef = ({ stable }: TaskContext, kind: ConfigCopy['kind'], name: string): ObjectRef =>
  createObjectRef(kind === 'Secret' ? SECRET : CONFIG_MAP, stable.namespace, name);

const pickConfigContent = ({ data, binaryData, stringData, type }: KubeObject): UnknownRecord => ({
  data,
  binaryData,
  stringData,
  type,
});

/**
 * Creates the canary's copy of a changed ConfigMap or Secret. With `apply`, the copy also stores the new manifest in an
 * annotation, so that a workflow job without the manifest files can apply it at promotion.
 */
export const buildCreateConfigCopyTask = (context: TaskContext, { kind, name, copy, isHook }: ConfigCopy): Task => {
  const original = buildConfigMapOrSecretRef(context, kind, name);
  const ref = buildConfigMapOrSecretRef(context, kind, copy);
  const buildCopyRequest = async (existing: KubeObject | null): Promise<WriteRequest | TaskResult | null> => {
    if (existing !== null) return null;
    const live = await readLiveObject(context, original);
    if (!live.ok) return live.problem;
    const next = await (isHook ? predictTestedHookContent : loadNextVersion)(context, original, live.value);
    if (!next.ok) return next.problem;
    const content = next.value ?? live.value;
    if (content === null) return null;
    const manifest = context.plan.via === 'helm' ? undefined : getObjectAnnotation(content, LAST_APPLIED_ANNOTATION);
    const metadata = {
      name: copy,
      namespace: ref.namespace,
      labels: { [MANAGED_BY_LABEL]: MANAGED_BY_VALUE },
      annotations: {
        ...(manifest && { [LAST_APPLIED_ANNOTATION]: manifest }),
        [CREATED_BY_ANNOTATION]: context.rolloutId,
      },
    };
    return buildCreateRequest(ref, { apiVersion: 'v1', kind, metadata, ...pickConfigContent(content) });
  };
  const logLine = `Created ${kind} ${copy} with the new content of ${name}`;
  return { key: buildTaskKey('create', ref), run: () => writeWithRetry(context, ref, buildCopyRequest, logLine) };
};

/** Returns a ConfigMap or Secret with the content that the canary has tested in its copy. */
export const loadPromotedConfig = async (
  context: TaskContext,
  { kind, name, copy }: ConfigCopy,
  live: KubeObject | null,
): Promise<TaskInput<KubeObject | null>> => {
  const ref = buildConfigMapOrSecretRef(context, kind, name);
  if (context.plan.via === 'helm' || context.plan.undoneDigest !== undefined)
    return loadNextVersion(context, ref, live);
  const liveCopy = await readLiveObject(context, buildConfigMapOrSecretRef(context, kind, copy));
  if (!liveCopy.ok) return liveCopy;
  const isOwnCopy = getObjectAnnotation(liveCopy.value, CREATED_BY_ANNOTATION) === context.rolloutId;
  const manifest = isOwnCopy ? readLastAppliedConfig(liveCopy.value) : null;
  if (manifest === null)
    return problem(createTaskFailure('promote-failed', `${kind} ${copy}, which has the analysed config, was deleted`));
  const desired = withNameAndNamespace(manifest, ref);
  return ok(live === null ? withLastAppliedAnnotation(desired) : simulateKubectlApply(desired, live));
};

export const buildPromoteConfigCopyTask = (context: TaskContext, copy: ConfigCopy): Task => {
  const ref = buildConfigMapOrSecretRef(context, copy.kind, copy.name);
  const buildRequest = async (live: KubeObject | null): Promise<WriteRequest | TaskResult | null> => {
    const next = await loadPromotedConfig(context, copy, live);
    if (!next.ok) return next.problem;
    if (next.value === null) return null;
    return live === null ? buildCreateRequest(ref, next.value) : buildMergePatchRequest(ref, live, next.value);
  };
  return {
    key: buildTaskKey('promote', ref),
    run: () => writeWithRetry(context, ref, buildRequest, `Applied ${formatObjectName(ref)}`),
  };
};

/** Puts back a ConfigMap or Secret that an undone promotion has written. */
export const buildRevertConfigTask = (context: TaskContext, { kind, name }: ConfigCopy, wasPromoted: boolean): Task => {
  const { wholeRelease, stable, plan, rolloutId } = context;
  const ref = buildConfigMapOrSecretRef(context, kind, name);
  const note = `${formatObjectName(ref)} keeps its new content. To restore it, apply the earlier manifest`;
  const revertConfig = async (): Promise<TaskResult> => {
    const saved = await readOpenRollbackRecord(wholeRelease, buildRollbackRecordRef(stable, rolloutId), ['promote']);
    if (saved.kind !== 'ok' && saved.kind !== 'missing') return toTaskError(ref, saved);
    const release = {
      wholeRelease,
      stable,
      record: { ...plan, changes: [] },
      rollbackEntries: saved.kind === 'ok' ? saved.value : [],
    };
    return writeWithRetry(context, ref, async (live) => {
      const writes = await readUndoneWrites(release, ref, live);
      if (writes.kind !== 'ok') return toTaskError(ref, writes);
      if (live === null) return null;
      if (!writes.value[0]?.before) return wasPromoted ? { kind: 'done', note } : null;
      return buildMergePatchRequest(ref, live, restoreReplacedObject(writes.value, live) ?? live);
    });
  };
  return { key: buildTaskKey('revert', ref), title: `restore ${formatObjectName(ref)}`, run: revertConfig };
};
