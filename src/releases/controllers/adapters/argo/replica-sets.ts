// Finds the ReplicaSets and the rollback window of an Argo Rollout. The logic follows argoproj/argo-rollouts
// 1.10.0-rc1, rollout/sync.go (`isRollbackWithinWindow`) and rollout/canary.go.

import { getValueAtPointer } from '../../../../base/kube/json-patch.ts';
import { DEPLOYMENT, type KubeObject, REPLICA_SET } from '../../../../base/kube/objects.ts';
import { getControllerUid } from '../../../../base/kube/owned.ts';
import { createListRef, createObjectRef, type ListRef, type ObjectRef } from '../../../../base/kube/refs.ts';
import { parseKubeLabelSelector, toLabelSelectorQuery } from '../../../../base/kube/selecting.ts';
import type { ControllerRevision } from '../../../../base/model/controller-note.ts';
import type { ControllerSnapshot } from '../../../../base/ports/external-controller.ts';
import { isRecord } from '../../../../base/util/shape.ts';
import { getCountAtPointer, getRevisionAnnotation, getStringAtPointer, podTemplateMatchesRevision } from '../shared.ts';

export const POD_TEMPLATE_HASH_LABEL = 'rollouts-pod-template-hash';

export const getCurrentPodHash = (rollout: KubeObject): string => getStringAtPointer(rollout, '/status/currentPodHash');

export const getArgoPodTemplateRef = ({ ref, object }: ControllerSnapshot): ObjectRef => {
  const name = getStringAtPointer(object, '/spec/workloadRef/name');
  return name === '' ? ref : createObjectRef(DEPLOYMENT, ref.namespace, name);
};

/**
 * Returns the list request for an Argo Rollout's ReplicaSets. A Rollout with `workloadRef` may take its selector from
 * the referenced Deployment. In that case there is no request until the Deployment has been read.
 */
export const buildArgoReplicaSetListRequests = (snapshot: ControllerSnapshot): readonly ListRef[] => {
  const selector =
    getValueAtPointer(snapshot.object, '/spec/selector') ??
    getValueAtPointer(snapshot.cache.get(getArgoPodTemplateRef(snapshot)) ?? {}, '/spec/selector');
  return isRecord(selector)
    ? [createListRef(REPLICA_SET, snapshot.ref.namespace, toLabelSelectorQuery(parseKubeLabelSelector(selector)))]
    : [];
};

const getPodTemplateHash = ({ metadata }: KubeObject): string | undefined => metadata.labels?.[POD_TEMPLATE_HASH_LABEL];
const getCreationTime = (replicaSet: KubeObject | null): number =>
  Date.parse(replicaSet?.metadata.creationTimestamp ?? '');

const listOwnedReplicaSets = (snapshot: ControllerSnapshot): readonly KubeObject[] =>
  buildArgoReplicaSetListRequests(snapshot)
    .flatMap((list) => snapshot.cache.list(list))
    .filter((replicaSet) => getControllerUid(replicaSet) === snapshot.object.metadata.uid);

export const findReplicaSetByHash = (snapshot: ControllerSnapshot, hash: string): KubeObject | null =>
  listOwnedReplicaSets(snapshot).find((replicaSet) => getPodTemplateHash(replicaSet) === hash) ?? null;

/**
 * Returns true if the current revision is within the Argo Rollout's `rollbackWindow`. Argo Rollouts then skips all
 * steps and analyses, and clears `status.abort`.
 */
export const isWithinRollbackWindow = (snapshot: ControllerSnapshot, stableHash: string): boolean => {
  const current = findReplicaSetByHash(snapshot, getCurrentPodHash(snapshot.object));
  const stable = findReplicaSetByHash(snapshot, stableHash);
  const replicaSetsBetween = listOwnedReplicaSets(snapshot).filter(
    (replicaSet) =>
      getCreationTime(current) < getCreationTime(replicaSet) && getCreationTime(replicaSet) < getCreationTime(stable),
  );
  return (
    getCreationTime(current) < getCreationTime(stable) &&
    replicaSetsBetween.length < getCountAtPointer(snapshot.object, '/spec/rollbackWindow/revisions')
  );
};

/**
 * Chooses the value of the pod template annotation that identifies a revision of an Argo Rollout.
 *
 * Argo Rollouts skips the analysis when a template is identical to an earlier one. For a fast rollback, the annotation
 * of a formerly stable ReplicaSet with the same images is therefore reused. A failed ReplicaSet's annotation is never
 * reused, so that its version is analysed again.
 *
 * Argo Rollouts does not record which ReplicaSets were stable. Each new value therefore ends in the hash of the stable
 * ReplicaSet that it replaces.
 */
export const chooseRevisionAnnotation = (
  snapshot: ControllerSnapshot,
  stableHash: string,
  images: ControllerRevision['images'],
  id: string,
): string | null => {
  const replicaSets = listOwnedReplicaSets(snapshot);
  const liveObjects = [findReplicaSetByHash(snapshot, stableHash), snapshot.cache.get(getArgoPodTemplateRef(snapshot))];
  const [formerStable] = replicaSets
    .filter((replicaSet) =>
      replicaSets.some((later) => getRevisionAnnotation(later)?.endsWith(`.${getPodTemplateHash(replicaSet)}`)),
    )
    .filter((replicaSet) => podTemplateMatchesRevision(replicaSet, { images, annotationValue: null }))
    .filter(
      (replicaSet) =>
        !liveObjects.some((liveObject) =>
          podTemplateMatchesRevision(liveObject, { images, annotationValue: getRevisionAnnotation(replicaSet) }),
        ),
    )
    .sort((a, b) => getCreationTime(b) - getCreationTime(a));
  return formerStable === undefined ? `${id}.${stableHash}` : getRevisionAnnotation(formerStable);
};
