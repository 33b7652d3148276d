// Facts: argoproj/argo-rollouts 1.10.0-rc1, rollout/sync.go (`isRollbackWithinWindow`) and rollout/canary.go.

import { valueAt } from '../../../kube/objects/json-patch.ts';
import {
  DEPLOYMENT,
  type KubeObject,
  type ListRef,
  listIn,
  listRef,
  type ObjectRef,
  objectIn,
  objectRef,
  REPLICA_SET,
} from '../../../kube/objects/objects.ts';
import type { ControllerSnapshot } from '../../../ports/external-controller.ts';
import type { Revision } from '../../../rollout/model/external-note.ts';
import { isFields } from '../../../util/shape.ts';
import { controllerUid } from '../../../workloads/deployment/read/discovery.ts';
import { selectorText } from '../../../workloads/deployment/read/selectors.ts';
import { selectorOf } from '../../../workloads/deployment/read/shape.ts';
import { carries, countAt, markIn, textAt } from '../shared.ts';
import { HASH } from './analysis.ts';

export const currentHash = (rollout: KubeObject): string => textAt(rollout, '/status/currentPodHash');

export const holderOf = ({ ref, object }: ControllerSnapshot): ObjectRef => {
  const name = textAt(object, '/spec/workloadRef/name');
  return name === '' ? ref : objectRef(DEPLOYMENT, ref.namespace, name);
};

/** With `workloadRef` the selector may be the Deployment's; [] until that was read. */
export const replicaSetsOf = (snapshot: ControllerSnapshot): readonly ListRef[] => {
  const selector =
    valueAt(snapshot.object, '/spec/selector') ??
    valueAt(objectIn(snapshot.seen, holderOf(snapshot)) ?? {}, '/spec/selector');
  return isFields(selector) ? [listRef(REPLICA_SET, snapshot.ref.namespace, selectorText(selectorOf(selector)))] : [];
};

const hashOf = ({ metadata }: KubeObject): string | undefined => metadata.labels?.[HASH];
const createdAt = (replicaSet: KubeObject | null): number => Date.parse(replicaSet?.metadata.creationTimestamp ?? '');

const ownedBy = (snapshot: ControllerSnapshot): readonly KubeObject[] =>
  replicaSetsOf(snapshot)
    .flatMap((list) => listIn(snapshot.seen, list))
    .filter((one) => controllerUid(one) === snapshot.object.metadata.uid);

export const replicaSetOf = (snapshot: ControllerSnapshot, hash: string): KubeObject | null =>
  ownedBy(snapshot).find((one) => hashOf(one) === hash) ?? null;

/** Within `rollbackWindow` the controller skips all steps and analyses, and clears `status.abort`. */
export const isWithinWindow = (snapshot: ControllerSnapshot, stableHash: string): boolean => {
  const [from, to] = [replicaSetOf(snapshot, currentHash(snapshot.object)), replicaSetOf(snapshot, stableHash)];
  const between = ownedBy(snapshot).filter((one) => createdAt(from) < createdAt(one) && createdAt(one) < createdAt(to));
  return createdAt(from) < createdAt(to) && between.length < countAt(snapshot.object, '/spec/rollbackWindow/revisions');
};

/**
 * A fast rollback needs the earlier ReplicaSet, and so its annotation. The controller would fast-track one that failed
 * just the same, and does not record which ones were stable: each new annotation ends in the hash of the one it replaces.
 */
export const markFor = (
  snapshot: ControllerSnapshot,
  stableHash: string,
  images: Revision['images'],
  id: string,
): string | null => {
  const all = ownedBy(snapshot);
  const live = [replicaSetOf(snapshot, stableHash), objectIn(snapshot.seen, holderOf(snapshot))];
  const [earlier] = all
    .filter((one) => all.some((later) => markIn(later)?.endsWith(`.${hashOf(one)}`)))
    .filter((one) => carries(one, { images, mark: null }))
    .filter((one) => !live.some((now) => carries(now, { images, mark: markIn(one) })))
    .sort((one, other) => createdAt(other) - createdAt(one));
  return earlier === undefined ? `${id}.${stableHash}` : markIn(earlier);
};
