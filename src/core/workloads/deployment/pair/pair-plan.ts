// Plans the patches that update a user-owned canary Deployment to the new version, and that restore it afterwards.

import { type ContainerEntry, type Deployment, isDeploymentRolledOut } from '../../../../base/kube/deployment.ts';
import { type FencingGuard, readFencingToken } from '../../../../base/kube/fencing-tokens.ts';
import { isSameImage } from '../../../../base/kube/image-name.ts';
import type { PatchOperation } from '../../../../base/kube/json-patch.ts';
import type { ObjectCache } from '../../../../base/kube/objects.ts';
import { formatObjectRef, type ObjectRef } from '../../../../base/kube/refs.ts';
import type { Labels } from '../../../../base/kube/selecting.ts';
import type { StageProgress } from '../../../../base/model/observation.ts';
import type { ContainerImage } from '../../../../base/model/plan.ts';
import type { ExistingCanary, Target } from '../../../../base/model/target.ts';
import { formatPodCount } from '../../../../base/util/format.ts';
import { ok, problem, type Result } from '../../../../base/util/units.ts';
import {
  buildJsonPatchWithLockTest,
  buildNotLockedError,
  buildSetImageOperations,
  buildSetReplicasOperations,
  combinePlannedRequests,
  createPending,
  type PlannedRequests,
  PROGRESS_DONE,
} from '../../base/requests.ts';
import { findVersionDeployment, getDeploymentRef } from '../canary/version-objects.ts';

type PatchOperationsResult = Result<readonly PatchOperation[], string>;

/**
 * Combines the user-owned canary Deployment's `matchLabels` with the labels that distinguish its pods from stable's.
 */
export const buildExistingCanarySelector = (canary: Deployment, relabel: Labels): Labels => ({
  ...canary.selector.matchLabels,
  ...relabel,
});

const findOriginalImage = (pair: ExistingCanary, container: string): string | null =>
  pair.images.find((entry) => entry.container === container)?.image ?? null;

/**
 * True if the user-owned canary Deployment has the label that marks it as locked by this run. The rollout did not
 * create that Deployment, so the label is the only proof that this run may change it.
 */
const isDeploymentLockedByThisRun = (canary: Deployment, guard: FencingGuard): boolean =>
  readFencingToken(canary.object, guard.holder) === guard.holder.value;

/**
 * Plans the patch operations that give one container of the user-owned canary Deployment the new image. Fails if the
 * container has neither its original nor the new image, because someone else's change must not be overwritten.
 */
const planCanaryImageUpdate = (
  canary: Deployment,
  ref: ObjectRef,
  pair: ExistingCanary,
  releasedImage: ContainerImage,
): PatchOperationsResult => {
  const container = canary.containers.find(({ name }) => name === releasedImage.container);
  if (container === undefined)
    return problem(`${formatObjectRef(ref)} no longer has a container "${releasedImage.container}".`);
  if (isSameImage(container.image, releasedImage.image)) return ok([]);
  if (container.image !== findOriginalImage(pair, releasedImage.container))
    return problem(
      `The image of container "${releasedImage.container}" in ${formatObjectRef(ref)} was changed outside this rollout.`,
    );
  return ok(buildSetImageOperations(container, releasedImage.image));
};

/**
 * Plans one patch that gives the user-owned canary Deployment the new images and enough replicas for the stage. If
 * `replicas` is 0, as at the start with `route: replicas`, the Deployment is scaled to zero so that the new version
 * starts without traffic. Otherwise it is only ever scaled up.
 */
export const planExistingCanaryUpdate = (
  cache: ObjectCache,
  target: Target,
  pair: ExistingCanary,
  replicas: number,
  guard: FencingGuard,
): PlannedRequests => {
  const ref = getDeploymentRef(target, 'canary');
  const canary = findVersionDeployment(cache, target, 'canary');
  if (canary === null) return problem(`${formatObjectRef(ref)} no longer exists.`);
  if (canary.object.metadata.deletionTimestamp !== undefined)
    return problem(`${formatObjectRef(ref)} is being deleted.`);
  const images = combinePlannedRequests(
    target.images.map((releasedImage) => planCanaryImageUpdate(canary, ref, pair, releasedImage)),
  );
  if (!images.ok) return images;
  const desiredReplicas = replicas === 0 ? 0 : Math.max(canary.replicas, replicas);
  const operations = [...buildSetReplicasOperations(canary, desiredReplicas), ...images.value];
  return ok(operations.length === 0 ? [] : [buildJsonPatchWithLockTest(canary.object, ref, guard, operations)]);
};

/** Lists the canary's containers that still run the released image, where that differs from their original image. */
const listContainersToRestore = (canary: Deployment, target: Target, pair: ExistingCanary): readonly ContainerEntry[] =>
  canary.containers.filter(({ name, image }) => {
    const originalImage = findOriginalImage(pair, name);
    return (
      originalImage !== null &&
      originalImage !== image &&
      target.images.some((entry) => entry.container === name && isSameImage(entry.image, image))
    );
  });

/**
 * Restores the user-owned canary Deployment's replicas and, unless the release was promoted, its images. An image that
 * someone else set is kept.
 */
export const planExistingCanaryRestore = (
  cache: ObjectCache,
  target: Target,
  images: 'found' | 'released',
  guard: FencingGuard,
): PlannedRequests => {
  const { existingCanary } = target;
  const ref = getDeploymentRef(target, 'canary');
  const canary = findVersionDeployment(cache, target, 'canary');
  if (existingCanary === null || canary === null || canary.object.metadata.deletionTimestamp !== undefined)
    return ok([]);
  const containersToRestore = images === 'released' ? [] : listContainersToRestore(canary, target, existingCanary);
  const operations = [
    ...buildSetReplicasOperations(canary, existingCanary.replicas),
    ...containersToRestore.flatMap((container) =>
      buildSetImageOperations(container, findOriginalImage(existingCanary, container.name) ?? container.image),
    ),
  ];
  if (operations.length === 0) return ok([]);
  return isDeploymentLockedByThisRun(canary, guard)
    ? ok([buildJsonPatchWithLockTest(canary.object, ref, guard, operations)])
    : buildNotLockedError(ref);
};

export const getCanaryRestoreProgress = (
  cache: ObjectCache,
  target: Target,
  images: 'found' | 'released',
): StageProgress => {
  const { existingCanary } = target;
  const ref = getDeploymentRef(target, 'canary');
  const canary = findVersionDeployment(cache, target, 'canary');
  if (existingCanary === null || canary === null) return PROGRESS_DONE;
  if (canary.replicas !== existingCanary.replicas)
    return createPending(`${formatObjectRef(ref)} to be scaled back to ${formatPodCount(existingCanary.replicas)}`);
  if (images === 'found' && listContainersToRestore(canary, target, existingCanary).length > 0)
    return createPending(`${formatObjectRef(ref)} to be restored to its original image`);
  if (isDeploymentRolledOut(canary)) return PROGRESS_DONE;
  return createPending(
    `${formatObjectRef(ref)} to be restored: ${canary.status.ready} of ${existingCanary.replicas} pods ready`,
  );
};
