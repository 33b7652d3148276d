// Works out what a release makes of one live object. Its tasks write this, and its rollback record predicts it.

import type { KubeObject } from '../../../base/kube/objects.ts';
import { type ObjectRef, toCacheKey } from '../../../base/kube/refs.ts';
import { withPinnedImages } from '../../../base/kube/workloads.ts';
import { ok, problem } from '../../../base/util/units.ts';
import { withoutFailedUpgradeFields } from '../helm/failed-upgrades.ts';
import { simulateKubectlApply, withLastAppliedAnnotation } from '../objects/apply.ts';
import { simulateHelmUpgrade } from '../objects/merge.ts';
import { simulateDeployByOtherTool } from '../objects/other-tool.ts';
import { withAutoscaledReplicas } from '../objects/replicas.ts';
import { withDataPreserved } from '../objects/retention.ts';
import { restoreReplacedObject } from '../rollback/replaced.ts';
import { loadUndoneRelease, readUndoneWrites } from '../rollback/undone-release.ts';
import { findObjectByRef, loadFailedUpgradeObjects, loadInstalledObjects, loadReleaseObject } from './release-files.ts';
import { type TaskInput, toTaskError } from './result.ts';
import type { TaskContext } from './task.ts';

const loadEarlierVersion = async (
  context: TaskContext,
  ref: ObjectRef,
  live: KubeObject | null,
): Promise<TaskInput<KubeObject | null>> => {
  const release = await loadUndoneRelease(context);
  if (!release.ok) return release;
  const writes = await readUndoneWrites(release.value, ref, live);
  if (writes.kind !== 'ok') return problem(toTaskError(ref, writes));
  const restored = restoreReplacedObject(writes.value, live);
  return ok(restored && withDataPreserved(restored, live));
};

/** Returns an object of `apply` as kubectl, or the team's own tool, would leave it. */
const simulateManifestApply = ({ plan }: TaskContext, desired: KubeObject, live: KubeObject | null): KubeObject => {
  if (live === null) return withLastAppliedAnnotation(desired);
  return plan.isDeployedByOtherTool ? simulateDeployByOtherTool(desired, live) : simulateKubectlApply(desired, live);
};

const loadVersionFromFiles = async (
  context: TaskContext,
  ref: ObjectRef,
  live: KubeObject | null,
): Promise<TaskInput<KubeObject>> => {
  const desired = await loadReleaseObject(context, ref);
  if (!desired.ok) return desired;
  if (context.plan.helm === undefined) return ok(simulateManifestApply(context, desired.value, live));
  if (live === null) return desired;
  const installed = findObjectByRef(await loadInstalledObjects(context), ref, context.stable.namespace);
  const upgraded = simulateHelmUpgrade(installed ?? {}, desired.value, live);
  return ok(withoutFailedUpgradeFields(await loadFailedUpgradeObjects(context), desired.value, upgraded));
};

/** Returns the object as the release leaves it, before the API server fills in defaults, or null to leave it alone. */
export const loadNextVersion = async (
  context: TaskContext,
  ref: ObjectRef,
  live: KubeObject | null,
): Promise<TaskInput<KubeObject | null>> => {
  const { undoneDigest, imagePins, autoscaledWorkloads = [] } = context.plan;
  const version = await (undoneDigest === undefined ? loadVersionFromFiles : loadEarlierVersion)(context, ref, live);
  if (!version.ok || version.value === null) return version;
  const next = withPinnedImages(version.value, imagePins);
  const isAutoscaled = autoscaledWorkloads.some((other) => toCacheKey(other) === toCacheKey(ref));
  return ok(isAutoscaled && live !== null ? withAutoscaledReplicas(next, live) : next);
};
