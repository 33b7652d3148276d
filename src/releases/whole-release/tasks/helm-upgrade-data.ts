// Keeps `helm upgrade` from deleting data. The plan has rejected the deletions that it could see, but another upgrade
// may have added a claim during the canary, or somebody may have removed its `keep` policy.

import type { KubeObject } from '../../../base/kube/objects.ts';
import { toCacheKey } from '../../../base/kube/refs.ts';
import type { GeneratedDocument } from '../../../base/model/whole-release.ts';
import { mapConcurrently } from '../../../base/util/concurrency.ts';
import { ok } from '../../../base/util/units.ts';
import type { HelmClient } from '../helm/client.ts';
import { ROLLBACK_ON_FAILURE_FLAGS } from '../helm/command.ts';
import { buildDocumentId } from '../helm/generated.ts';
import { findReplacedRevision, type HelmRevision } from '../helm/history.ts';
import { toYamlSafeJson } from '../helm/inputs.ts';
import { hasKeepResourcePolicy, withLivePods } from '../objects/retention.ts';
import { formatDeleteCommands, formatObjectNames } from './early-objects.ts';
import { loadRevisionContent } from './helm-rollback.ts';
import { type LiveObject, readLiveObjectsExcept, runWithTemporaryKeepPolicy } from './keep.ts';
import { describeKeptSize, isUnplannedScaleDown } from './late-scale-down.ts';
import { loadNextVersion } from './next-version.ts';
import { describeDataLostWithObject } from './owned-claims.ts';
import { findObjectByRef } from './release-files.ts';
import { createTaskFailure, type TaskInput, type TaskResult } from './result.ts';
import type { TaskContext } from './task.ts';

/** Reads the objects with data that the chart no longer has, except those that the plan may delete. */
const readDroppedDataObjects = async (
  context: TaskContext,
  helm: HelmClient,
  history: readonly HelmRevision[],
  chartObjects: readonly KubeObject[],
): Promise<TaskInput<readonly LiveObject[]>> => {
  const replaced = await loadRevisionContent(context, helm, findReplacedRevision(history)?.number);
  if (!replaced.ok) return replaced;
  const dropped = await readLiveObjectsExcept(context, replaced.value.objects, chartObjects);
  if (!dropped.ok) return dropped;
  const allowedKeys = (context.plan.allowedDeletions ?? []).map(toCacheKey);
  const candidates = dropped.value.filter(({ ref }) => !allowedKeys.includes(toCacheKey(ref)));
  const losses = await mapConcurrently(candidates, ({ live }) =>
    describeDataLostWithObject(context.wholeRelease.cluster, live),
  );
  return ok(candidates.filter((_, index) => losses[index] !== null));
};

/**
 * Reads the existing objects that this upgrade adopts. If it fails, Helm's automatic rollback would delete them, along
 * with any data that the canary wrote to them.
 */
const readObjectsAtRiskInRollback = async (
  context: TaskContext,
  helm: HelmClient,
  history: readonly HelmRevision[],
  chartObjects: readonly KubeObject[],
): Promise<TaskInput<readonly LiveObject[]>> => {
  if (!helm.command.hasFlag(...ROLLBACK_ON_FAILURE_FLAGS)) return ok([]);
  const installed = await loadRevisionContent(context, helm, history.findLast(({ wasLive }) => wasLive)?.number);
  return installed.ok ? readLiveObjectsExcept(context, chartObjects, installed.value.objects) : installed;
};

/** Returns the chart's StatefulSets that must keep their present size, with that size. */
const readStatefulSetsThatKeepTheirSize = async (
  context: TaskContext,
  chartObjects: readonly KubeObject[],
): Promise<TaskInput<readonly KubeObject[]>> => {
  const manifests = chartObjects.filter(({ kind }) => kind === 'StatefulSet');
  const statefulSets = await readLiveObjectsExcept(context, manifests, []);
  if (!statefulSets.ok) return statefulSets;
  const resized: KubeObject[] = [];
  for (const { ref, live } of statefulSets.value) {
    const upgraded = await loadNextVersion(context, ref, live);
    if (!upgraded.ok) return upgraded;
    const manifest = findObjectByRef(manifests, ref, context.stable.namespace);
    if (manifest !== undefined && upgraded.value !== null && isUnplannedScaleDown(context, live, upgraded.value))
      resized.push(withLivePods(manifest, live));
  }
  return ok(resized);
};

/**
 * Runs the upgrade while every object that it must not delete has a temporary `keep` policy. `upgrade` gets the
 * documents that replace those of the chart.
 */
export const runUpgradeWithDataKept = async (
  context: TaskContext,
  helm: HelmClient,
  history: readonly HelmRevision[],
  chartObjects: readonly KubeObject[],
  upgrade: (documents: readonly GeneratedDocument[]) => Promise<TaskResult>,
): Promise<TaskResult> => {
  const dropped = await readDroppedDataObjects(context, helm, history, chartObjects);
  if (!dropped.ok) return dropped.problem;
  const adopted = await readObjectsAtRiskInRollback(context, helm, history, chartObjects);
  if (!adopted.ok) return adopted.problem;
  const resized = await readStatefulSetsThatKeepTheirSize(context, chartObjects);
  if (!resized.ok) return resized.problem;
  const [scaled] = resized.value;
  if (scaled !== undefined && helm.command.hasFlag(...ROLLBACK_ON_FAILURE_FLAGS)) {
    const text = `StatefulSet ${scaled.metadata.name} was scaled during the release. If the upgrade failed, Helm would scale it down, which deletes volume claims. Update \`replicas\` in the chart, and run again`;
    return createTaskFailure('promote-failed', text);
  }
  const documents = resized.value.map((manifest) => ({
    id: buildDocumentId(manifest, false),
    text: `# With the replicas that it had, so that no volume claim is deleted\n${toYamlSafeJson(manifest)}\n`,
    keys: [],
  }));
  const keptRefs = [...dropped.value, ...adopted.value].map(({ ref }) => ref);
  const result = await runWithTemporaryKeepPolicy(context, keptRefs, () => upgrade(documents));
  if (result.kind !== 'done') return result;

  const notes = resized.value.map(({ metadata }) => describeKeptSize(metadata.name));
  // An object that has become a hook is still part of the chart.
  const hookKeys = context.plan.migrations.map(({ ref }) => toCacheKey(ref));
  const rescuedRefs = dropped.value
    .filter(({ ref, live }) => !hasKeepResourcePolicy(live) && !hookKeys.includes(toCacheKey(ref)))
    .map(({ ref }) => ref);
  if (rescuedRefs.length === 0) return notes.length === 0 ? result : { kind: 'done', note: notes.join('. ') };
  notes.push(
    `Kept ${formatObjectNames(rescuedRefs)}, which \`helm upgrade\` would have deleted with its data. If that data is not needed, run:`,
  );
  return { kind: 'done', note: notes.join('. '), snippet: formatDeleteCommands(rescuedRefs) };
};
