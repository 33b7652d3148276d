// Looks up what the release that a rollback undoes did to one object. Planning and the tasks both use this, so that
// the version that is analysed is the version that is written.

import { createApiTimeout } from '../../../base/calls/retry.ts';
import { type KubeObject, REPLICA_SET, readLastAppliedConfig, withSpecFields } from '../../../base/kube/objects.ts';
import { readReplicaSetTemplate } from '../../../base/kube/pod-template.ts';
import { createListRef, type ObjectRef, toCacheKey } from '../../../base/kube/refs.ts';
import { getWorkloadPodTemplate, listWorkloadImages, withWorkloadImages } from '../../../base/kube/workloads.ts';
import type { RecordedRelease, ReplacedObject } from '../../../base/model/rollback-record.ts';
import type { CallResult } from '../../../base/ports/cluster.ts';
import { readPreviousManifest } from '../../../base/stored/upgrade/previous-annotations.ts';
import { toCanonicalJson } from '../../../base/util/shape.ts';
import { ok, problem } from '../../../base/util/units.ts';
import { findPreviousReplicaSet } from '../../../core/workloads/new-version.ts';
import { simulateKubectlApply } from '../objects/apply.ts';
import { parseReleaseRecord } from '../objects/record.ts';
import type { WholeRelease } from '../run/session.ts';
import { createTaskFailure, type TaskInput, toTaskError } from '../tasks/result.ts';
import { readLiveObject, type TaskContext } from '../tasks/task.ts';
import { readRollbackRecords } from './record-store.ts';
import { groupReplacedObjects, listEntriesOfObject, toRecordedContent } from './replaced.ts';

export interface UndoneRelease extends RecordedRelease {
  readonly wholeRelease: WholeRelease;
  readonly stable: ObjectRef;
}

const hasSamePodTemplate = (a: KubeObject | null, b: KubeObject | null): boolean =>
  toCanonicalJson(getWorkloadPodTemplate(a)) === toCanonicalJson(getWorkloadPodTemplate(b));

/**
 * Works out the earlier version of an object that is not in the rollback record. A Deployment gets its pod template
 * from its ReplicaSet, because its last-applied manifest lacks hand edits and `image` releases.
 */
const reconstructEarlierVersion = async (
  { wholeRelease: { cluster }, stable, record }: UndoneRelease,
  ref: ObjectRef,
  live: KubeObject,
): Promise<CallResult<KubeObject | null>> => {
  const previous = await readPreviousManifest(cluster, stable, record, live);
  if (previous.kind !== 'ok') return previous;
  const manifest = previous.value;
  if (manifest !== null && record.via === 'followers')
    return { kind: 'ok', value: withWorkloadImages(live, listWorkloadImages(manifest)) };
  const earlier = manifest && simulateKubectlApply(manifest, live);
  if (ref.kind !== 'Deployment') return { kind: 'ok', value: earlier };

  const hadCanary = record.changes.some(
    (change) => change.when === 'canary' && toCacheKey(change.ref) === toCacheKey(ref),
  );
  const hasNewTemplate = hadCanary
    ? record.openRollback === undefined
    : manifest !== null && !hasSamePodTemplate(manifest, readLastAppliedConfig(live));
  if (!hasNewTemplate) {
    const unchanged = earlier ?? (hadCanary ? live : null);
    return { kind: 'ok', value: unchanged && withSpecFields(unchanged, { template: getWorkloadPodTemplate(live) }) };
  }
  const replicaSets = await cluster.list(createListRef(REPLICA_SET, ref.namespace), createApiTimeout());
  if (replicaSets.kind !== 'ok') return replicaSets;
  const replicaSet = findPreviousReplicaSet(live, replicaSets.value);
  if (replicaSet === null) return { kind: 'ok', value: hadCanary ? null : earlier };
  return { kind: 'ok', value: withSpecFields(earlier ?? live, { template: readReplicaSetTemplate(replicaSet) }) };
};

/** Lists the release's writes to one object. The list is empty if they are not known. */
export const readUndoneWrites = async (
  release: UndoneRelease,
  ref: ObjectRef,
  live: KubeObject | null,
): Promise<CallResult<readonly ReplacedObject[]>> => {
  const entries = listEntriesOfObject(release.rollbackEntries, ref);
  if (entries.length > 0 || live === null) return { kind: 'ok', value: entries };
  const earlier = await reconstructEarlierVersion(release, ref, live);
  if (earlier.kind !== 'ok') return earlier;
  if (earlier.value === null) return { kind: 'ok', value: [] };
  return { kind: 'ok', value: [{ ref, before: toRecordedContent(earlier.value), after: toRecordedContent(live) }] };
};

/** Lists the objects that the release created, in the order of their creation. */
export const listCreatedRefs = ({ record, rollbackEntries }: UndoneRelease): readonly ObjectRef[] => {
  const entriesByObject = groupReplacedObjects(rollbackEntries);
  const recordedRefs = [...entriesByObject.values()].flatMap(([first]) => (first?.before === null ? [first.ref] : []));
  const otherChanges = record.changes.filter(
    ({ ref, action }) => action === 'create' && !entriesByObject.has(toCacheKey(ref)),
  );
  return [...otherChanges.map(({ ref }) => ref), ...recordedRefs];
};

/** Stable's annotation describes the undone release until the rollback is complete. */
const readUndoneRelease = async (context: TaskContext): Promise<TaskInput<UndoneRelease>> => {
  const { wholeRelease, stable, plan } = context;
  const digest = plan.undoneDigest ?? plan.helm?.undoneDigest ?? '';
  for (const name of new Set([stable.name, ...(plan.group ?? [])])) {
    const live = await readLiveObject(context, { ...stable, name });
    if (!live.ok) return live;
    const record = parseReleaseRecord(live.value);
    if (record?.digest !== digest) continue;
    const entries = await readRollbackRecords(wholeRelease, stable.namespace, record.rollbackRecords ?? []);
    if (entries.kind === 'ok') return ok({ wholeRelease, stable, record, rollbackEntries: entries.value });
    if (entries.kind !== 'missing') return problem(toTaskError(stable, entries));
    if (plan.haltMessage !== undefined) return ok({ wholeRelease, stable, record, rollbackEntries: [] });
    return problem(createTaskFailure('release-incomplete', 'The rollback record was deleted during the rollback'));
  }
  const record = { via: plan.via, digest, changes: [], ...(plan.group && { group: plan.group }) };
  return ok({ wholeRelease, stable, record, rollbackEntries: [] });
};

export const loadUndoneRelease = async (context: TaskContext): Promise<TaskInput<UndoneRelease>> => {
  const { wholeRelease, stable } = context;
  const { undoneReleases } = wholeRelease;
  const cachedRelease = undoneReleases.get(context.plan.digest);
  const release =
    cachedRelease === undefined ? await readUndoneRelease(context) : ok({ ...cachedRelease, wholeRelease, stable });
  if (release.ok) undoneReleases.set(context.plan.digest, release.value);
  return release;
};
