// Follows owner references from a Deployment to its ReplicaSets and pods.

import type { Deployment } from './deployment.ts';
import { findControllerOwnerRef, type KubeObject } from './objects.ts';

/** Returns the UID of the object's controlling owner, or null if it has none. */
export const getControllerUid = (object: KubeObject): string | null => findControllerOwnerRef(object)?.uid ?? null;

export const listOwnedReplicaSets = (
  deployment: Deployment,
  replicaSets: readonly KubeObject[],
): readonly KubeObject[] =>
  replicaSets.filter((replicaSet) => deployment.uid !== '' && getControllerUid(replicaSet) === deployment.uid);

/** Lists the pods that belong to a Deployment's ReplicaSets. */
export const listDeploymentPods = (
  deployment: Deployment,
  replicaSets: readonly KubeObject[],
  pods: readonly KubeObject[],
): readonly KubeObject[] => {
  const replicaSetUids = new Set(
    listOwnedReplicaSets(deployment, replicaSets).map(({ metadata }) => metadata.uid ?? ''),
  );
  return pods.filter((pod) => replicaSetUids.has(getControllerUid(pod) ?? '-'));
};
