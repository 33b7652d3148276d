// Finds out whether deleting an object would take a PersistentVolumeClaim, or other data, with it.

import { createApiTimeout } from '../../../base/calls/retry.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import { createListRef, createObjectRef, type ResourceKind } from '../../../base/kube/refs.ts';
import type { Cluster } from '../../../base/ports/cluster.ts';
import { isDataHoldingKind, isStatefulSetThatDeletesItsPvcs, mayOwnVolumeClaims } from '../objects/retention.ts';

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

/** A StatefulSet is no such resource, because its own retention policy says what happens to its claims. */
const mayBeOperatorResource = (live: KubeObject): boolean =>
  mayOwnVolumeClaims(live) && !isDataHoldingKind(live) && live.kind !== 'StatefulSet';

const hasStorageField = ({ spec }: KubeObject): boolean =>
  /"(?:volume|(?:storage|volumeClaim|persisten)\w*)":/i.test(JSON.stringify(spec ?? {}));

/**
 * True for a custom resource from which an operator makes volume claims, such as a database. Any of its fields could
 * remove one. If the claims cannot be listed, a field about storage counts as proof.
 */
export const isClaimOperatorResource = async (cluster: Cluster, live: KubeObject): Promise<boolean> =>
  mayBeOperatorResource(live) && ((await ownsVolumeClaim(cluster, live)) ?? hasStorageField(live));

/** Returns a clause about the data that would be lost with this object, or null if none would be. */
export const describeDataLostWithObject = async (cluster: Cluster, live: KubeObject): Promise<string | null> => {
  if (isDataHoldingKind(live)) return 'it may hold data';
  const isOwner = isStatefulSetThatDeletesItsPvcs(live) || (await ownsVolumeClaim(cluster, live));
  if (isOwner === true) return 'its volume claims would be deleted with it';
  if (!mayBeOperatorResource(live)) return null;
  if (isOwner === null) return 'it may own volume claims, which these credentials cannot list';
  // Some operators delete claims that they do not own: `deletePersistentVolumeClaims` in pkg/cluster/volumes.go of
  // zalando/postgres-operator.
  return hasStorageField(live) ? 'its operator may delete its storage with it' : null;
};
