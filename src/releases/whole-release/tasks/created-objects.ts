// Decides which of a release's new objects stay when it is rejected or rolled back, and removes the others.

import { createApiTimeout } from '../../../base/calls/retry.ts';
import { hasJobEnded } from '../../../base/kube/job-outcome.ts';
import { MANAGED_BY_LABEL, MANAGED_BY_VALUE } from '../../../base/kube/managed.ts';
import { CONFIG_MAP, JOB, type KubeObject, POD } from '../../../base/kube/objects.ts';
import { getPodPhase } from '../../../base/kube/pods.ts';
import { createListRef, type ObjectRef, type ResourceKind } from '../../../base/kube/refs.ts';
import { FOLLOWER_KINDS, isJobKind } from '../../../base/kube/workloads.ts';
import { mapConcurrently } from '../../../base/util/concurrency.ts';
import { selectObjectsToKeep } from '../objects/retention.ts';
import { isSameKubeObject } from '../plan/compare.ts';
import type { WholeRelease } from '../run/session.ts';
import type { LiveObject } from './keep.ts';

/** The kinds in which other clients refer to a release's objects. */
const USER_KINDS: readonly ResourceKind[] = [
  ...FOLLOWER_KINDS,
  ...[JOB, POD, CONFIG_MAP],
  { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', plural: 'ingresses' },
  { apiVersion: 'gateway.networking.k8s.io/v1', kind: 'HTTPRoute', plural: 'httproutes' },
  { apiVersion: 'rbac.authorization.k8s.io/v1', kind: 'RoleBinding', plural: 'rolebindings' },
];

const mayUseObjects = (object: KubeObject): boolean => {
  const { labels, deletionTimestamp, ownerReferences = [] } = object.metadata;
  if (deletionTimestamp !== undefined || labels?.[MANAGED_BY_LABEL] === MANAGED_BY_VALUE) return false;
  if (isJobKind(object)) return !hasJobEnded(object);
  if (object.kind !== 'Pod') return true;
  // The pods of a workload may still be those of the version that is going away, so its template speaks for them.
  const hasRollingOwner = ownerReferences.some(({ apiVersion }) => apiVersion === 'apps/v1');
  return !hasRollingOwner && !['Succeeded', 'Failed'].includes(getPodPhase(object) ?? '');
};

/** Lists the objects that may use a new one. Kinds that these credentials cannot list are left out. */
const listPossibleUsers = async (
  { cluster }: WholeRelease,
  namespace: string,
): Promise<readonly KubeObject[] | null> => {
  const lists = await mapConcurrently(USER_KINDS, (kind) =>
    cluster.list(createListRef(kind, namespace), createApiTimeout()),
  );
  if (lists.some(({ kind }) => kind !== 'ok' && kind !== 'forbidden' && kind !== 'missing')) return null;
  return lists.flatMap((list) => (list.kind === 'ok' ? list.value.filter(mayUseObjects) : []));
};

interface RemovalOptions {
  /** The release's other objects, as they will be by the time of the removal. */
  readonly remainingObjects?: readonly KubeObject[];
  /** The Deployments that run a rejected version. They go even if they are in use. */
  readonly rejectedDeployments?: readonly string[];
}

/** Lists the new objects that must stay. Returns null if the cluster could not be asked who uses them. */
export const findCreatedObjectsToKeep = async (
  wholeRelease: WholeRelease,
  namespace: string,
  created: readonly LiveObject[],
  { remainingObjects = [], rejectedDeployments = [] }: RemovalOptions,
): Promise<readonly ObjectRef[] | null> => {
  const candidates = created.map(({ live }) => live);
  const users = [...remainingObjects];
  for (const candidateNamespace of new Set(created.map(({ ref }) => ref.namespace || namespace))) {
    const liveUsers = await listPossibleUsers(wholeRelease, candidateNamespace);
    if (liveUsers === null) return null;
    const isKnown = (user: KubeObject): boolean =>
      [...candidates, ...remainingObjects].some((object) => isSameKubeObject(namespace, object, user));
    users.push(...liveUsers.filter((user) => !isKnown(user)));
  }
  const removable = candidates.filter(
    ({ kind, metadata }) => kind !== 'Deployment' || !rejectedDeployments.includes(metadata.name),
  );
  const kept = selectObjectsToKeep(removable, users);
  return created.filter(({ live }) => kept.includes(live)).map(({ ref }) => ref);
};
