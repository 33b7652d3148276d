// Patches that give the user's own canary Deployment the new version, and restore it.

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

type Operations = Result<readonly Operation[], string>;

/** What the pair's own selector demands, and what tells its pods from stable's. */
export const pairServiceSelector = (pair: Deployment, relabel: Labels): Labels => ({
  ...pair.selector.matchLabels,
  ...relabel,
});

const foundImage = (pair: Pair, container: string): string | null =>
  pair.images.find((one) => one.container === container)?.image ?? null;

/** Its fencing token alone says that it is held: the rollout did not create it. */
const isHeld = (canary: Deployment, guard: Guard): boolean =>
  markOn(canary.object, guard.holder) === guard.holder.value;

/** An image that is neither the original nor the released one was set by someone else, and must not be overwritten. */
const adoptImage = (canary: Deployment, ref: ObjectRef, pair: Pair, wanted: ContainerImage): Operations => {
  const container = canary.containers.find(({ name }) => name === wanted.container);
  if (container === undefined) return problem(`${refText(ref)} no longer has a container "${wanted.container}".`);
  if (isSameImage(container.image, wanted.image)) return ok([]);
  return container.image === foundImage(pair, wanted.container)
    ? ok(setImage(container, wanted.image))
    : problem(`The image of container "${wanted.container}" in ${refText(ref)} was changed outside this rollout.`);
};

/**
 * The new images, and as many pods as the stage needs, in one patch. With none at all, as where pods are the weight, the
 * pods that were there go: the new version begins with no traffic. Otherwise it only grows.
 */
export const adoptPair = (cache: ObjectCache, target: Target, pair: Pair, replicas: number, guard: Guard): Requests => {
  const ref = deploymentRef(target, 'canary');
  const canary = deploymentIn(cache, target, 'canary');
  if (canary === null) return problem(`${refText(ref)} no longer exists.`);
  if (canary.object.metadata.deletionTimestamp !== undefined) return problem(`${refText(ref)} is being deleted.`);
  const images = allOf(target.images.map((wanted) => adoptImage(canary, ref, pair, wanted)));
  if (!images.ok) return images;
  const wanted = replicas === 0 ? 0 : Math.max(canary.replicas, replicas);
  const operations = [...setReplicas(canary, wanted), ...images.value];
  return ok(operations.length === 0 ? [] : [guarded(canary.object, ref, guard, operations)]);
};

/** Its containers that still have the released image, which is not the one they were found with. */
const stillReleased = (canary: Deployment, target: Target, pair: Pair): readonly Container[] =>
  canary.containers.filter(({ name, image }) => {
    const found = foundImage(pair, name);
    return (
      found !== null &&
      found !== image &&
      target.images.some((one) => one.container === name && isSameImage(one.image, image))
    );
  });

/** Restores the replicas and, unless promoted, the images. An image that someone else set is kept. */
export const giveBack = (cache: ObjectCache, target: Target, images: 'found' | 'released', guard: Guard): Requests => {
  const { pair } = target;
  const ref = deploymentRef(target, 'canary');
  const canary = deploymentIn(cache, target, 'canary');
  if (pair === null || canary === null || canary.object.metadata.deletionTimestamp !== undefined) return ok([]);
  const changed = images === 'released' ? [] : stillReleased(canary, target, pair);
  const operations = [
    ...setReplicas(canary, pair.replicas),
    ...changed.flatMap((container) => setImage(container, foundImage(pair, container.name) ?? container.image)),
  ];
  if (operations.length === 0) return ok([]);
  return isHeld(canary, guard) ? ok([guarded(canary.object, ref, guard, operations)]) : notOurs(ref);
};

export const giveBackProgress = (cache: ObjectCache, target: Target, images: 'found' | 'released'): Progress => {
  const { pair } = target;
  const ref = deploymentRef(target, 'canary');
  const canary = deploymentIn(cache, target, 'canary');
  if (pair === null || canary === null) return DONE;
  if (canary.replicas !== pair.replicas)
    return pending(`${refText(ref)} to be scaled back to ${pair.replicas} replicas`);
  if (images === 'found' && stillReleased(canary, target, pair).length > 0)
    return pending(`${refText(ref)} to be restored to its original image`);
  return isRolledOut(canary)
    ? DONE
    : pending(`${refText(ref)} to be restored: ${canary.status.ready} of ${pair.replicas} pods ready`);
};
