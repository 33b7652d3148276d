// Reads and writes the `last-release` annotation on stable.

import { readObjects } from '../../../base/calls/read-objects.ts';
import { JsonPatch, type PatchOperation } from '../../../base/kube/json-patch.ts';
import {
  belongsToWholeRelease,
  buildLastRollbackFields,
  LAST_RELEASE_ANNOTATION,
  type LastRelease,
  parseLastReleaseAnnotation,
} from '../../../base/kube/last-release.ts';
import type { KubeObject, ObjectCache, WriteRequest } from '../../../base/kube/objects.ts';
import { type ObjectRef, toCacheKey } from '../../../base/kube/refs.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { pickRunAttempt } from '../../../base/model/run-order.ts';
import type { Target } from '../../../base/model/target.ts';
import type { Cluster } from '../../../base/ports/cluster.ts';
import type { Ms } from '../../../base/util/units.ts';
import type { ReconcileContext } from './context.ts';

const READ_TIMEOUT_MS: Ms = 10_000;

/**
 * Reads stable's `last-release` annotation. The result is empty if stable cannot be read, which the pre-flight checks
 * report.
 */
export const readLastRelease = async (cluster: Cluster, stable: ObjectRef): Promise<LastRelease> => {
  const read = await readObjects(cluster, [stable], AbortSignal.timeout(READ_TIMEOUT_MS));
  return parseLastReleaseAnnotation(read.kind === 'read' ? read.cache.get(stable) : null);
};

export const isRollbackRelease = ({ template, manifestHash }: Target): boolean =>
  template !== null && manifestHash === undefined;

/** Builds the new value of the `last-release` annotation, or returns null if it must not change. */
const buildLastReleaseRecord = (
  { workload, clock }: ReconcileContext,
  rollout: Rollout,
  cache: ObjectCache,
  stable: KubeObject,
): LastRelease | null => {
  const { run, target } = rollout.plan;
  const previous = parseLastReleaseAnnotation(stable);
  const profile = { ...previous.profile, ...rollout.analysis.serviceProfile };
  const profileField = Object.keys(profile).length > 0 && { profile };
  // The deploy step of a late, older run would replace the version that this one has passed.
  if (rollout.phase === 'passing')
    return { ...previous, ...profileField, ...(run.order !== undefined && { releasedBy: pickRunAttempt(run) }) };
  if (!rollout.promotion.isUndoing) {
    const isTemplateOnly = target.wholeRelease === undefined && belongsToWholeRelease(stable);
    // A re-run of a rollback that is incomplete must complete it.
    const isRollback = isRollbackRelease(target) && rollout.wholeRelease?.failure === undefined;
    return {
      ...(isRollback ? buildLastRollbackFields(previous, run) : pickRunAttempt(run)),
      ...(isTemplateOnly && { templateOnlyAt: Math.round(clock.now()) }),
      ...profileField,
    };
  }
  // If `command: rollback` is undone, its ReplicaSet stays available to later rollbacks, because that version has
  // served users before.
  if (isRollbackRelease(target)) return null;
  const abandoned = workload.revisionsOfRelease?.(cache, target) ?? [];
  if (abandoned.length === 0) return null;
  return { ...previous, abandoned: [...new Set([...(previous.abandoned ?? []), ...abandoned])] };
};

const buildLastReleaseOperations = (stable: KubeObject, record: LastRelease): readonly PatchOperation[] => {
  const text = JSON.stringify(record);
  if (text === (stable.metadata.annotations?.[LAST_RELEASE_ANNOTATION] ?? '{}')) return [];
  return stable.metadata.annotations === undefined
    ? [JsonPatch.add('/metadata/annotations', { [LAST_RELEASE_ANNOTATION]: text })]
    : [JsonPatch.add(`/metadata/annotations/${LAST_RELEASE_ANNOTATION.replaceAll('/', '~1')}`, text)];
};

/**
 * Adds the `last-release` annotation to the patch that ends this run's ownership of stable after a promotion or a
 * pass. That patch tests the ownership, so a run that lost its lock cannot write the annotation.
 */
export const withLastReleaseAnnotation = (
  context: ReconcileContext,
  rollout: Rollout,
  cache: ObjectCache,
  request: WriteRequest,
): WriteRequest => {
  const { namespace, deployment } = rollout.plan.target;
  const ref = context.workload.getStableRef(namespace, deployment);
  const stable = cache.get(ref);
  const isAccepted = rollout.phase === 'promoting' || rollout.phase === 'passing';
  if (!isAccepted || stable === null || toCacheKey(request.ref) !== toCacheKey(ref)) return request;
  const record = buildLastReleaseRecord(context, rollout, cache, stable);
  if (record === null || !Array.isArray(request.body)) return request;
  return { ...request, body: [...request.body, ...buildLastReleaseOperations(stable, record)] };
};
