import type { ContainerImage, Target } from '../../rollout/model/plan.ts';
import { asKind, type Container } from './built-in.ts';
import { isSameImage } from './image-name.ts';
import type { KubeObject } from './objects.ts';

const runs = (deployment: KubeObject, images: readonly ContainerImage[]): boolean => {
  const { containers = [], initContainers = [] } = asKind('Deployment', deployment).spec?.template?.spec ?? {};
  return runsImages([...containers, ...initContainers], images);
};

/** Whether each of the named containers has its image, however that is spelt. */
export const runsImages = (
  containers: readonly Pick<Container, 'name' | 'image'>[],
  images: readonly ContainerImage[],
): boolean =>
  images.every(({ container, image }) =>
    containers.some((one) => one.name === container && isSameImage(one.image, image)),
  );

/**
 * Whether the user's own canary Deployment runs what it was found with, and that is not the new version: then none of its
 * pods is the canary's, whatever traffic they have. Never so for a canary that was made.
 */
export const isUntouched = ({ pair, images }: Pick<Target, 'pair' | 'images'>, deployment: KubeObject): boolean =>
  pair !== null && runs(deployment, pair.images) && !runs(deployment, images);
