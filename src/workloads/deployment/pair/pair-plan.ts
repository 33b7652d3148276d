// Plans the patches that update a user-owned canary Deployment to the new version, and that restore it afterwards.

import { type Guard, markOn } from '../../../kube/objects/fencing-tokens.ts';
import { isSameImage } from '../../../kube/objects/image-name.ts';
import type { Operation } from '../../../kube/objects/json-patch.ts';
import { type ObjectCache, type ObjectRef, refText } from '../../../kube/objects/objects.ts';
import type { Labels } from '../../../kube/objects/selecting.ts';
import type { ContainerImage, Pair, Target } from '../../../rollout/model/plan.ts';
import type { Progress } from '../../../rollout/model/rollout.ts';
import { ok, problem, type Result } from '../../../util/units.ts';
import { allOf, DONE, guarded, notOurs, pending, type Requests, setImage, setReplicas } from '../../requests.ts';
import { deploymentIn, deploymentRef } from '../canary/arms.ts';
import { type Container, type Deployment, isRolledOut } from '../read/shape.ts';

type PatchOperationsResult = Result<readonly Operation[], string>;

/**
 * Combines the user-owned canary Deployment's `matchLabels` with the labels that distinguish its pods from stable's.
 */
export const pairServiceSelector = (canary: Deployment, relabel: Labels): Labels => ({
  ...canary.selector.matchLabels,
  ...relabel,
});

const findOriginalImage = (pair: Pair, container: string): string | null =>
  pair.images.find((entry) => entry.container === container)?.image ?? null;

/** The rollout did not create this canary Deployment, so only the fencing token shows that the rollout holds it. */
const hasHolderFencingToken = (canary: Deployment, guard: Guard): boolean =>
  markOn(canary.object, guard.holder) === guard.holder.value;

/** An image that is neither the original nor the released one was set by someone else, and must not be overwritten. */
const planCanaryImageUpdate = (
  canary: Deployment,
  ref: ObjectRef,
  pair: Pair,
  releasedImage: ContainerImage,
): PatchOperationsResult => {
  const container = canary.containers.find(({ name }) => name === releasedImage.container);
  if (container === undefined)
    return problem(`${refText(ref)} no longer has a container "${releasedImage.container}".`);
  if (isSameImage(container.image, releasedImage.image)) return ok([]);
  return container.image === findOriginalImage(pair, releasedImage.container)
    ? ok(setImage(container, releasedImage.image))
    : problem(
        `The image of container "${releasedImage.container}" in ${refText(ref)} was changed outside this rollout.`,
      );
};

/**
 * Plans one patch that gives the user-owned canary Deployment the new images and enough replicas for the stage. If
 * `replicas` is 0, as when pod counts set the weight, its existing pods are removed so that the new version starts
 * without traffic. Otherwise it is only scaled up.
 */
export const adoptPair = (cache: ObjectCache, target: Target, pair: Pair, replicas: number, guard: Guard): Requests => {
  const ref = deploymentRef(target, 'canary');
  const canary = deploymentIn(cache, target, 'canary');
  if (canary === null) return problem(`${refText(ref)} no longer exists.`);
  if (canary.object.metadata.deletionTimestamp !== undefined) return problem(`${refText(ref)} is being deleted.`);
  const images = allOf(target.images.map((releasedImage) => planCanaryImageUpdate(canary, ref, pair, releasedImage)));
  if (!images.ok) return images;
  const desiredReplicas = replicas === 0 ? 0 : Math.max(canary.replicas, replicas);
  const operations = [...setReplicas(canary, desiredReplicas), ...images.value];
  return ok(operations.length === 0 ? [] : [guarded(canary.object, ref, guard, operations)]);
};

/** Lists the canary's containers that still run the released image, where that differs from their original image. */
const listContainersToRestore = (canary: Deployment, target: Target, pair: Pair): readonly Container[] =>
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
export const giveBack = (cache: ObjectCache, target: Target, images: 'found' | 'released', guard: Guard): Requests => {
  const { pair } = target;
  const ref = deploymentRef(target, 'canary');
  const canary = deploymentIn(cache, target, 'canary');
  if (pair === null || canary === null || canary.object.metadata.deletionTimestamp !== undefined) return ok([]);
  const containersToRestore = images === 'released' ? [] : listContainersToRestore(canary, target, pair);
  const operations = [
    ...setReplicas(canary, pair.replicas),
    ...containersToRestore.flatMap((container) =>
      setImage(container, findOriginalImage(pair, container.name) ?? container.image),
    ),
  ];
  if (operations.length === 0) return ok([]);
  return hasHolderFencingToken(canary, guard) ? ok([guarded(canary.object, ref, guard, operations)]) : notOurs(ref);
};

export const giveBackProgress = (cache: ObjectCache, target: Target, images: 'found' | 'released'): Progress => {
  const { pair } = target;
  const ref = deploymentRef(target, 'canary');
  const canary = deploymentIn(cache, target, 'canary');
  if (pair === null || canary === null) return DONE;
  if (canary.replicas !== pair.replicas)
    return pending(`${refText(ref)} to be scaled back to ${pair.replicas} replicas`);
  if (images === 'found' && listContainersToRestore(canary, target, pair).length > 0)
    return pending(`${refText(ref)} to be restored to its original image`);
  return isRolledOut(canary)
    ? DONE
    : pending(`${refText(ref)} to be restored: ${canary.status.ready} of ${pair.replicas} pods ready`);
};
