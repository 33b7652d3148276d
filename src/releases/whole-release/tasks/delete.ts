// Deletes objects for a release with the `helm`, `apply` or `migrations` input. Every such deletion by the action goes
// through this file, which keeps any of the user's objects that may hold data.

import { createApiTimeout } from '../../../base/calls/retry.ts';
import { buildDeleteRequest } from '../../../base/kube/managed.ts';
import type { KubeObject, WriteRequest } from '../../../base/kube/objects.ts';
import { createListRef, createObjectRef, type ObjectRef, type ResourceKind } from '../../../base/kube/refs.ts';
import { isJobOrPod } from '../../../base/kube/workloads.ts';
import type { Cluster } from '../../../base/ports/cluster.ts';
import {
  hasActiveJobs,
  hasKeepResourcePolicy,
  isDataHoldingKind,
  isStatefulSetThatDeletesItsPvcs,
  mayOwnVolumeClaims,
} from '../objects/retention.ts';
import { formatObjectName } from '../plan/compare.ts';
import type { WholeRelease } from '../run/session.ts';
import { readMigrationRunState } from './job-state.ts';
import type { TaskResult } from './result.ts';
import { type TaskContext, writeWithRetry } from './task.ts';

export const VOLUME_CLAIM: ResourceKind = {
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  plural: 'persistentvolumeclaims',
};

/**
 * The most levels of owner references that are followed from a PersistentVolumeClaim. Several are needed, because an
 * operator's resource may own a StatefulSet that owns the claim.
 */
const MAX_OWNER_DEPTH = 4;

/**
 * True if the object with this `uid` owns `object`, directly or through other owners. Returns null if an owner cannot
 * be read. Owners that are Pods are skipped, because a pod owns only the claims of its ephemeral volumes.
 */
const isTransitivelyOwnedBy = async (
  cluster: Cluster,
  object: KubeObject,
  uid: string,
  depth: number,
): Promise<boolean | null> => {
  const owners = (object.metadata.ownerReferences ?? []).filter(({ kind }) => kind !== 'Pod');
  if (owners.some((owner) => owner.uid === uid)) return true;
  if (owners.length > 0 && depth === MAX_OWNER_DEPTH) return null;
  for (const { apiVersion, kind, name } of owners) {
    const servedKinds = await cluster.listKinds([apiVersion], createApiTimeout());
    const type = servedKinds.kind === 'ok' ? servedKinds.value.find((candidate) => candidate.kind === kind) : undefined;
    if (type === undefined) return null;
    const namespace = type.isNamespaced ? (object.metadata.namespace ?? '') : '';
    const owner = await cluster.read(
      createObjectRef({ apiVersion, kind, plural: type.plural }, namespace, name),
      createApiTimeout(),
    );
    if (owner.kind === 'missing') continue;
    if (owner.kind !== 'ok') return null;
    const isOwned = await isTransitivelyOwnedBy(cluster, owner.value, uid, depth + 1);
    if (isOwned !== false) return isOwned;
  }
  return false;
};

/**
 * True if the object owns a PersistentVolumeClaim, directly or indirectly. Returns null if the claims or their owners
 * cannot be read.
 */
const ownsVolumeClaim = async (cluster: Cluster, { metadata }: KubeObject): Promise<boolean | null> => {
  const claims = await cluster.list(createListRef(VOLUME_CLAIM, metadata.namespace ?? ''), createApiTimeout());
  if (claims.kind !== 'ok') return null;
  const results = await Promise.all(
    claims.value.map((claim) => isTransitivelyOwnedBy(cluster, claim, metadata.uid ?? '', 1)),
  );
  if (results.includes(true)) return true;
  return results.includes(null) ? null : false;
};

/**
 * True for a custom resource from which an operator makes volume claims, such as a database. Any of its fields could
 * remove one. If the claims cannot be listed, a field about storage counts as proof.
 */
export const isClaimOperatorResource = async ({ cluster }: WholeRelease, live: KubeObject): Promise<boolean> => {
  if (!mayOwnVolumeClaims(live) || isDataHoldingKind(live) || live.kind === 'StatefulSet') return false;
  return (
    (await ownsVolumeClaim(cluster, live)) ??
    /"(?:storage|volumeClaim|persisten)\w*":/i.test(JSON.stringify(live['spec']))
  );
};

/** Returns a clause that completes "It was not deleted, because …", or null if the object may be deleted. */
export const findReasonToKeepObject = async (wholeRelease: WholeRelease, live: KubeObject): Promise<string | null> => {
  if (isJobOrPod(live)) {
    const { isRunning } = await readMigrationRunState(wholeRelease, live);
    return isRunning ? 'it is still running' : null;
  }
  if (isDataHoldingKind(live)) return 'it may hold data';
  if (hasKeepResourcePolicy(live)) return 'it is marked `helm.sh/resource-policy: keep`';
  const isOwner = isStatefulSetThatDeletesItsPvcs(live) || (await ownsVolumeClaim(wholeRelease.cluster, live));
  if (isOwner === true) return 'its volume claims would be deleted with it';
  if (isOwner === null && mayOwnVolumeClaims(live) && live.kind !== 'StatefulSet')
    return 'it may own volume claims, which these credentials cannot list';
  return null;
};

const buildDeleteRequestSparingActiveJobs = (ref: ObjectRef, live: KubeObject): WriteRequest =>
  // A CronJob with running Jobs is deleted with the `Orphan` policy, so that those Jobs can finish.
  buildDeleteRequest(ref, live, hasActiveJobs(live) ? 'Orphan' : 'Background');

export interface DeleteOptions {
  readonly ref: ObjectRef;
  /**
   * Decides from the live object whether to delete it. If the object changes before the deletion, the request gets a
   * conflict and the function is called again.
   */
  readonly shouldDelete: (live: KubeObject) => boolean | Promise<boolean>;
  /** The first word of the log line, such as `Deleted` or `Pruned`. Null if the deletion is not logged. */
  readonly logVerb: string | null;
  /**
   * True for a temporary ConfigMap or Secret that the action created for this rollout. It is deleted without checking
   * whether it may hold user data, because it holds only content from the release's chart or manifests.
   */
  readonly isTemporaryCopy?: true;
}

/**
 * Deletes an object unless it may hold data or is still running. If the object must be kept, the task succeeds with a
 * note instead of failing.
 */
export const deleteObjectIfSafe = (
  context: TaskContext,
  { ref, shouldDelete, logVerb, isTemporaryCopy }: DeleteOptions,
): Promise<TaskResult> =>
  writeWithRetry(
    context,
    ref,
    async (live) => {
      if (live === null || live.metadata.deletionTimestamp !== undefined) return null;
      if (!(await shouldDelete(live))) return null;
      if (!isTemporaryCopy) {
        const reason = await findReasonToKeepObject(context.wholeRelease, live);
        if (reason !== null)
          return { kind: 'done', note: `${formatObjectName(ref)} was not deleted, because ${reason}` };
      }
      return buildDeleteRequestSparingActiveJobs(ref, live);
    },
    logVerb && `${logVerb} ${formatObjectName(ref)}`,
  );
