// Promotes a chart's ConfigMaps and Secrets where Helm does not write them together with stable: hooks, and all of them
// if Helm runs last. A backup of the old content lets any job undo that, also one without the chart.

import { truncateNameWithHash } from '../../../base/kube/fencing-tokens.ts';
import { MANAGED_BY_LABEL, MANAGED_BY_VALUE } from '../../../base/kube/managed.ts';
import { getObjectAnnotation, type KubeObject, type WriteRequest } from '../../../base/kube/objects.ts';
import type { ObjectRef } from '../../../base/kube/refs.ts';
import type { ConfigCopy } from '../../../base/model/whole-release.ts';
import { asRecord } from '../../../base/util/shape.ts';
import { ok } from '../../../base/util/units.ts';
import { buildCreateRequest, buildMergePatchRequest, CREATED_BY_ANNOTATION } from '../objects/apply.ts';
import { formatObjectName } from '../plan/compare.ts';
import { buildConfigMapOrSecretRef } from './config-copies.ts';
import { withHelmOrKubectlOwnershipMetadata } from './early-objects.ts';
import { isKeptHook, predictTestedHookContent } from './kept-hooks.ts';
import { loadReleaseObject } from './release-files.ts';
import type { Task, TaskInput, TaskResult } from './result.ts';
import { createTaskFailure } from './result.ts';
import type { TaskContext } from './task.ts';
import { buildTaskKey, readLiveObject, writeWithRetry } from './task.ts';

export const buildConfigBackupRef = (context: TaskContext, { kind, copy }: ConfigCopy): ObjectRef =>
  buildConfigMapOrSecretRef(context, kind, truncateNameWithHash(`${copy}-old`, 253));

const readOwnConfigCopy = async (context: TaskContext, ref: ObjectRef): Promise<TaskInput<KubeObject | null>> => {
  const copy = await readLiveObject(context, ref);
  return copy.ok && getObjectAnnotation(copy.value, CREATED_BY_ANNOTATION) !== context.rolloutId ? ok(null) : copy;
};

const withConfigDataOf = (
  { data: _data, binaryData: _binaryData, ...config }: KubeObject,
  source: KubeObject,
): KubeObject => ({
  ...config,
  ...(source['data'] != null && { data: source['data'] }),
  ...(source['binaryData'] != null && { binaryData: source['binaryData'] }),
});

const backUpConfig = async (context: TaskContext, copy: ConfigCopy, original: ObjectRef): Promise<TaskResult> => {
  const live = await readLiveObject(context, original);
  if (!live.ok) return live.problem;
  const ref = buildConfigBackupRef(context, copy);
  const labels = { [MANAGED_BY_LABEL]: MANAGED_BY_VALUE };
  const annotations = { [CREATED_BY_ANNOTATION]: context.rolloutId };
  const empty = { apiVersion: 'v1', kind: copy.kind, metadata: { name: ref.name, labels, annotations } };
  return writeWithRetry(context, ref, (existing) =>
    existing === null ? buildCreateRequest(ref, withConfigDataOf(empty, live.value ?? empty)) : null,
  );
};

const writeAnalysedConfig = async (context: TaskContext, config: ConfigCopy, ref: ObjectRef): Promise<TaskResult> => {
  const { kind, copy } = config;
  const liveCopy = await readOwnConfigCopy(context, buildConfigMapOrSecretRef(context, kind, copy));
  if (!liveCopy.ok) return liveCopy.problem;
  const analysed = liveCopy.value;
  if (analysed === null)
    return createTaskFailure('promote-failed', `${kind} ${copy}, which has the analysed config, was deleted`);
  const buildRequest = async (live: KubeObject | null): Promise<WriteRequest | TaskResult | null> => {
    if (live !== null) {
      // Other writers may have changed a kept hook since it was copied, so it is merged again.
      const isKept = await isKeptHook(context, ref, live);
      const next = isKept ? await predictTestedHookContent(context, ref, live) : ok(analysed);
      return next.ok ? buildMergePatchRequest(ref, live, withConfigDataOf(live, next.value)) : next.problem;
    }
    const desired = await loadReleaseObject(context, ref);
    if (!desired.ok) return desired.problem;
    return buildCreateRequest(ref, withHelmOrKubectlOwnershipMetadata(context, desired.value));
  };
  return writeWithRetry(context, ref, buildRequest, `Applied ${formatObjectName(ref)}`);
};

export const listPromoteChartConfigTasks = (context: TaskContext, copy: ConfigCopy): readonly Task[] => {
  const ref = buildConfigMapOrSecretRef(context, copy.kind, copy.name);
  return [
    { key: buildTaskKey('back-up', ref), run: () => backUpConfig(context, copy, ref) },
    { key: buildTaskKey('promote', ref), run: () => writeAnalysedConfig(context, copy, ref) },
  ];
};

/** Gives each key its old value back, unless another client has written its own since. */
const revertConfigKeys = (live: KubeObject, analysed: KubeObject, backup: KubeObject): KubeObject => {
  const [data, binaryData] = ['data', 'binaryData'].map((field) => {
    const [current, released, old] = [asRecord(live[field]), asRecord(analysed[field]), asRecord(backup[field])];
    const entries = Object.keys({ ...old, ...current })
      .map((key) => [key, current[key] === released[key] ? old[key] : current[key]])
      .filter(([, value]) => value !== undefined);
    return entries.length === 0 ? undefined : Object.fromEntries(entries);
  });
  return withConfigDataOf(live, { ...live, data, binaryData });
};

export const buildRevertChartConfigTask = (context: TaskContext, copy: ConfigCopy): Task => {
  const ref = buildConfigMapOrSecretRef(context, copy.kind, copy.name);
  const restoreBackup = async (): Promise<TaskResult> => {
    const backup = await readOwnConfigCopy(context, buildConfigBackupRef(context, copy));
    if (!backup.ok) return backup.problem;
    const analysed = await readOwnConfigCopy(context, { ...ref, name: copy.copy });
    if (!analysed.ok) return analysed.problem;
    return writeWithRetry(context, ref, (live) => {
      if (live === null || backup.value === null) return null;
      return buildMergePatchRequest(ref, live, revertConfigKeys(live, analysed.value ?? live, backup.value));
    });
  };
  return { key: buildTaskKey('revert', ref), title: `restore ${formatObjectName(ref)}`, run: restoreBackup };
};
