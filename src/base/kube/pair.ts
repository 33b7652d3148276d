import type { ContainerImage } from '../model/plan.ts';
import type { Target } from '../model/target.ts';
import { asBuiltInKind, type Container } from './built-in.ts';
import { isSameImage } from './image-name.ts';
import type { KubeObject } from './objects.ts';

const deploymentRunsImages = (deployment: KubeObject, images: readonly ContainerImage[]): boolean => {
  const { containers = [], initContainers = [] } = asBuiltInKind('Deployment', deployment).spec?.template?.spec ?? {};
  return containersRunImages([...containers, ...initContainers], images);
};

/** True if each named container has the expected image, ignoring differences in how the reference is spelt. */
export const containersRunImages = (
  containers: readonly Pick<Container, 'name' | 'image'>[],
  images: readonly ContainerImage[],
): boolean =>
  images.every(({ container, image }) =>
    containers.some((candidate) => candidate.name === container && isSameImage(candidate.image, image)),
  );

/**
 * True if the Deployment in the `canary-deployment` input still runs its original images instead of the new version.
 * Its pods then do not count as canary pods, even if they get traffic. Always false without that input.
 */
export const isExistingCanaryOnOriginalImages = (
  { existingCanary, images }: Pick<Target, 'existingCanary' | 'images'>,
  deployment: KubeObject,
): boolean =>
  existingCanary !== null &&
  deploymentRunsImages(deployment, existingCanary.images) &&
  !deploymentRunsImages(deployment, images);
