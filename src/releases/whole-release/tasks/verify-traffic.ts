// The task that follows the traffic paths on the live objects, and restores what has broken one.

import { isSameKind, toObjectKey, toRefKey, withObjectsReplaced } from '../../../base/kube/identity.ts';
import {
  DEPLOYMENT,
  getObjectAnnotation,
  type KubeObject,
  LAST_APPLIED_ANNOTATION,
  SERVICE,
  type WriteRequest,
  withSpecFields,
} from '../../../base/kube/objects.ts';
import { getWorkloadPodTemplate, isRollingWorkloadKind } from '../../../base/kube/workloads.ts';
import type { ReplacedObject } from '../../../base/model/rollback-record.ts';
import type { PlannedWholeRelease } from '../../../base/model/whole-release.ts';
import { listRouteTypes } from '../../../base/traffic/backends.ts';
import { describePathFault } from '../../../base/traffic/outage.ts';
import {
  followTrafficPaths,
  hasOnlyUnreadyPods,
  type TrafficObjects,
  type TrafficPath,
  toPathId,
  withUnreadyPodsAsFault,
} from '../../../base/traffic/paths.ts';
import { type Ms, ok, problem } from '../../../base/util/units.ts';
import { readTrafficObjects } from '../../../preflight/routes/read-traffic.ts';
import { buildCreateRequest, buildMergePatchRequest, withAddedAnnotations } from '../objects/apply.ts';
import { formatObjectName } from '../plan/compare.ts';
import { buildRollbackRecordRef, readOpenRollbackRecord } from '../rollback/record-store.ts';
import { groupReplacedObjects, withoutAllocatedAddresses } from '../rollback/replaced.ts';
import { formatObjectNames } from './early-objects.ts';
import { handFieldsOverToHelm } from './hand-over.ts';
import { createTaskFailure, TASK_DONE, type Task, type TaskInput, type TaskResult, toTaskError } from './result.ts';
import { type TaskContext, writeWithRetry } from './task.ts';

type TrafficCheck = NonNullable<PlannedWholeRelease['trafficCheck']>;

/** A pod may be restarting, so a path without a ready one gets this long. */
const UNREADY_GRACE_MS: Ms = 30_000;

const listCheckedPaths = (check: TrafficCheck, live: TrafficObjects, objects = live.objects): readonly TrafficPath[] =>
  followTrafficPaths(live, objects)
    .filter(({ entry }) => check.entries.some((ref) => toRefKey(ref) === toObjectKey(entry)))
    .filter((path) => !check.ignoredPaths.includes(toPathId(path)));

const listFaults = (check: TrafficCheck, live: TrafficObjects, objects = live.objects): readonly string[] => {
  const keys = new Set(objects.map(toObjectKey));
  // A route reports a missing Service itself, if it needs it.
  const routes = check.entries.filter((ref) => !isSameKind(ref, SERVICE));
  const faults = (routes.length > 0 ? routes : check.entries)
    .filter((ref) => !keys.has(toRefKey(ref)))
    .map(({ kind, name }) => `${kind} ${name} does not exist`);
  for (const path of listCheckedPaths(check, live, objects)) {
    // A workload that is about to be created again has no status yet.
    const { fault } = path.pods.every(({ owner }) => 'status' in owner) ? withUnreadyPodsAsFault(path) : path;
    if (fault !== null) faults.push(describePathFault({ ...path, fault }));
  }
  return faults;
};

/** A webhook or a hook may have changed the object beyond what was recorded, so its whole spec goes back. */
const toEarlierVersion = (before: KubeObject, live: KubeObject | null): KubeObject => {
  if (live === null) return withoutAllocatedAddresses(before);
  if (isRollingWorkloadKind(live)) return withSpecFields(live, { template: getWorkloadPodTemplate(before) });
  const lastApplied = getObjectAnnotation(before, LAST_APPLIED_ANNOTATION);
  const restored = { ...live, spec: before['spec'] };
  return lastApplied === undefined
    ? restored
    : withAddedAnnotations(restored, { [LAST_APPLIED_ANNOTATION]: lastApplied });
};

/** Chooses few of the release's own writes that must be undone to repair the paths. Workloads are spared first. */
const chooseWritesToUndo = (
  check: TrafficCheck,
  live: TrafficObjects,
  entries: readonly ReplacedObject[],
): readonly ReplacedObject[] => {
  const countFaults = (undone: readonly ReplacedObject[]): number => {
    const replacements = undone.map(({ ref, before }) => {
      const object = live.objects.find((candidate) => toObjectKey(candidate) === toRefKey(ref)) ?? null;
      return [toRefKey(ref), before && toEarlierVersion(before, object)] as const;
    });
    return listFaults(check, live, withObjectsReplaced(live.objects, new Map(replacements))).length;
  };
  const firstWrites = [...groupReplacedObjects(entries).values()].flatMap(([first]) => (first?.before ? first : []));
  const candidates = [DEPLOYMENT, SERVICE, ...listRouteTypes(live.routeKinds)].flatMap((type) =>
    firstWrites.filter(({ ref }) => isSameKind(ref, type)),
  );
  let undone = candidates;
  for (const candidate of candidates) {
    const fewer = undone.filter((entry) => entry !== candidate);
    if (countFaults(fewer) <= countFaults(undone)) undone = fewer;
  }
  return countFaults(undone) < countFaults([]) ? undone : [];
};

const readLiveTraffic = async (
  { wholeRelease, stable, plan }: TaskContext,
  { entries }: TrafficCheck,
): Promise<TaskInput<TrafficObjects | null>> => {
  const refs = [...entries, ...plan.changes.map(({ ref }) => ref)];
  const read = await readTrafficObjects(wholeRelease, stable.namespace, { refs });
  return read.kind === 'ok' ? ok(read.value) : problem(toTaskError(stable, read));
};

const verifyTraffic = async (context: TaskContext, check: TrafficCheck, elapsedMs: Ms): Promise<TaskResult> => {
  const { wholeRelease, stable, rolloutId, plan } = context;
  const live = await readLiveTraffic(context, check);
  if (!live.ok) return live.problem;
  if (live.value === null) return TASK_DONE;
  const faults = listFaults(check, live.value);
  if (faults.length === 0) return TASK_DONE;

  const record = await readOpenRollbackRecord(wholeRelease, buildRollbackRecordRef(stable, rolloutId), [
    'promote',
    'upgrade',
    'finish',
  ]);
  if (record.kind === 'unreachable' || record.kind === 'throttled') return toTaskError(stable, record);
  const undone = chooseWritesToUndo(check, live.value, record.kind === 'ok' ? record.value : []);
  if (undone.length === 0) {
    if (elapsedMs < UNREADY_GRACE_MS && listCheckedPaths(check, live.value).some(hasOnlyUnreadyPods))
      return { kind: 'waiting', why: 'a ready pod behind each Service', remainingMs: UNREADY_GRACE_MS - elapsedMs };
    const advice = 'Correct that object, or release files in which it is correct with `skip-analysis`';
    return createTaskFailure('release-incomplete', `${faults[0]}. ${advice}`);
  }

  for (const { ref, before } of undone) {
    if (before === null) continue;
    const buildRequest = (object: KubeObject | null): WriteRequest | null => {
      const earlier = toEarlierVersion(before, object);
      return object === null ? buildCreateRequest(ref, earlier) : buildMergePatchRequest(ref, object, earlier);
    };
    const result = await writeWithRetry(context, ref, buildRequest, `Restored ${formatObjectName(ref)}`);
    if (result.kind === 'unreachable') return result;
    if (plan.helm !== undefined) await handFieldsOverToHelm(context, ref);
  }
  const names = formatObjectNames(undone.map(({ ref }) => ref));
  const repaired = await readLiveTraffic(context, check);
  const isRepaired = repaired.ok && repaired.value !== null && listFaults(check, repaired.value).length === 0;
  const text = isRepaired
    ? `${faults[0]?.replace(' fail,', ' failed,')}. The action restored ${names}, so requests reach the pods again`
    : `${faults[0]}. Restoring ${names} has not repaired that yet`;
  return createTaskFailure('release-incomplete', text);
};

export const listVerifyTrafficTasks = (context: TaskContext, key = 'verify-traffic'): readonly Task[] => {
  const { trafficCheck } = context.plan;
  return trafficCheck === undefined
    ? []
    : [{ key, run: (elapsedMs) => verifyTraffic(context, trafficCheck, elapsedMs) }];
};
