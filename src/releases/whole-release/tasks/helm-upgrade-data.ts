// Keeps `helm upgrade` from deleting data. The plan has rejected the deletions that it could see, but another upgrade
// may have added a claim during the canary, or somebody may have removed its `keep` policy.

import type { KubeObject } from '../../../base/kube/objects.ts';
import { toCacheKey } from '../../../base/kube/refs.ts';
import { mapConcurrently } from '../../../base/util/concurrency.ts';
import { ok } from '../../../base/util/units.ts';
import type { HelmClient } from '../helm/client.ts';
import { ROLLBACK_ON_FAILURE_FLAGS } from '../helm/command.ts';
import { findReplacedRevision, type HelmRevision } from '../helm/history.ts';
import { hasKeepResourcePolicy } from '../objects/retention.ts';
import { formatDeleteCommands, formatObjectNames } from './early-objects.ts';
import { loadRevisionContent } from './helm-rollback.ts';
import { type LiveObject, readLiveObjectsExcept, runWithTemporaryKeepPolicy } from './keep.ts';
import { describeDataLostWithObject } from './owned-claims.ts';
import type { TaskInput, TaskResult } from './result.ts';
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
  const allowedKeys = (context.plan.helm?.allowedDeletions ?? []).map(toCacheKey);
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

/** Runs the upgrade while every object that it must not delete has a temporary `keep` policy. */
export const runUpgradeWithDataKept = async (
  context: TaskContext,
  helm: HelmClient,
  history: readonly HelmRevision[],
  chartObjects: readonly KubeObject[],
  upgrade: () => Promise<TaskResult>,
): Promise<TaskResult> => {
  const dropped = await readDroppedDataObjects(context, helm, history, chartObjects);
  if (!dropped.ok) return dropped.problem;
  const adopted = await readObjectsAtRiskInRollback(context, helm, history, chartObjects);
  if (!adopted.ok) return adopted.problem;
  const keptRefs = [...dropped.value, ...adopted.value].map(({ ref }) => ref);
  const result = await runWithTemporaryKeepPolicy(context, keptRefs, upgrade);

  const rescuedRefs = dropped.value.filter(({ live }) => !hasKeepResourcePolicy(live)).map(({ ref }) => ref);
  if (result.kind !== 'done' || rescuedRefs.length === 0) return result;
  const note = `Kept ${formatObjectNames(rescuedRefs)}, which \`helm upgrade\` would have deleted with its data. If that data is not needed, run:`;
  return { kind: 'done', note, snippet: formatDeleteCommands(rescuedRefs) };
};
