// Assigns the released images to containers, and reports the containers that are left behind.

import { createFinding, type Finding } from '../../../findings/finding.ts';
import { getImageRepository, hasMovingTag, isSameImage } from '../../../kube/objects/image-name.ts';
import type { ContainerImage } from '../../../model/plan.ts';
import type { ImageChange } from '../../../model/spec.ts';
import { findClosestName } from '../../../util/name-suggestions.ts';
import type { ContainerEntry, Deployment } from '../read/shape.ts';

export interface ImageChoice {
  readonly images: readonly ContainerImage[];
  readonly findings: readonly Finding[];
}

const formatContainerNames = (containers: readonly ContainerEntry[]): string =>
  containers.map(({ name, list }) => (list === 'containers' ? name : `${name} (init)`)).join(', ');

/** A workload that has containers. `title` is its kind as messages show it, and defaults to Deployment. */
type ContainerOwner = Pick<Deployment, 'name' | 'containers'> & { readonly title?: string };

const assignImageToContainer = (deployment: ContainerOwner, change: ImageChange): ContainerImage | Finding => {
  const appContainers = deployment.containers.filter(({ list }) => list === 'containers');
  const containerList = formatContainerNames(deployment.containers);
  if (change.container !== null) {
    const container = deployment.containers.find(({ name }) => name === change.container);
    if (container !== undefined) return { container: container.name, image: change.image };
    const closestName = findClosestName(
      change.container,
      deployment.containers.map(({ name }) => name),
    );
    const message = `${deployment.title ?? 'Deployment'} ${deployment.name} has no container "${change.container}". Its containers: ${containerList}.`;
    const advice = closestName === null ? null : `Did you mean "${closestName}=${change.image}"?`;
    return createFinding('image-container-missing', 'image', message, advice);
  }
  // If the pod also has an agent or a proxy, the app is the container that already runs this image repository.
  const sameRepository = appContainers.filter(
    ({ image }) => getImageRepository(image) === getImageRepository(change.image),
  );
  const [firstCandidate, ...others] = sameRepository.length === 1 ? sameRepository : appContainers;
  if (firstCandidate !== undefined && others.length === 0)
    return { container: firstCandidate.name, image: change.image };
  const formatAssignment = ({ name }: ContainerEntry): string => `${name}=${change.image}`;
  const message = `${deployment.title ?? 'Deployment'} ${deployment.name} has ${appContainers.length} containers (${containerList}), so \`image\` must specify the container.`;
  const advice =
    sameRepository.length > 1
      ? `To update all containers that use this repository, set:\nimage: |\n${sameRepository.map((container) => `  ${formatAssignment(container)}`).join('\n')}`
      : appContainers.map(formatAssignment).join(' or ');
  return createFinding('image-container-ambiguous', 'image', message, advice);
};

const getImageBaseName = (image: string): string => getImageRepository(image).split('/').at(-1) ?? '';

/**
 * If several images are given without container names, each goes to the container that already runs its repository. One
 * build may be pushed to several registries while the cluster pulls from only one, so the other copies are ignored.
 */
const filterImagesByRepository = (
  deployment: ContainerOwner,
  changes: readonly ImageChange[],
): readonly (ImageChange | Finding)[] => {
  if (changes.length < 2 || changes.some(({ container }) => container !== null)) return changes;
  const isRepositoryInUse = ({ image }: ImageChange): boolean =>
    deployment.containers.some((container) => getImageRepository(container.image) === getImageRepository(image));
  const matchingChanges = changes.filter(isRepositoryInUse);
  const isCopyInOtherRegistry = ({ image }: ImageChange): boolean =>
    matchingChanges.some((change) => getImageBaseName(change.image) === getImageBaseName(image));
  const unknownChanges = changes.filter((change) => !isRepositoryInUse(change) && !isCopyInOtherRegistry(change));
  return [
    ...matchingChanges,
    ...unknownChanges.map(({ image }) =>
      createFinding(
        'image-repository-unknown',
        'image',
        `No container of ${deployment.title ?? 'Deployment'} ${deployment.name} uses the repository of ${image}. Its containers: ${deployment.containers.map((container) => `${container.name} (${container.image})`).join(', ')}.`,
        'If the image is in several registries, use the one that the cluster pulls from. Otherwise, specify the container as `container=image`.',
      ),
    ),
  ];
};

/**
 * Decides which container gets which image. An image without a container name goes to the only container, or to the
 * only one that runs its repository. Init containers must be named.
 */
export const assignImagesToContainers = (deployment: ContainerOwner, changes: readonly ImageChange[]): ImageChoice => {
  const choices = filterImagesByRepository(deployment, changes).map((entry) =>
    'severity' in entry ? entry : assignImageToContainer(deployment, entry),
  );
  const images = choices.filter((choice): choice is ContainerImage => 'image' in choice);
  const duplicates = images.filter(
    ({ container }, index) => images.findIndex((candidate) => candidate.container === container) < index,
  );
  return {
    images,
    findings: [
      ...choices.filter((choice): choice is Finding => 'severity' in choice),
      ...duplicates.map(({ container }) =>
        createFinding(
          'image-container-repeated',
          'image',
          `Two images are specified for container "${container}".`,
          'Remove one of them.',
        ),
      ),
    ],
  };
};

/** Among containers that share an image repository, finds the container most likely to run the released build. */
const findReleasedContainer = (
  sameRepository: readonly ContainerEntry[],
  isChanged: (container: ContainerEntry) => boolean,
): ContainerEntry | undefined => {
  const immutableContainers = sameRepository.filter(({ image }) => !hasMovingTag(image));
  const [changedContainers, appContainers] = [
    sameRepository.filter(isChanged),
    sameRepository.filter(({ list }) => list === 'containers'),
  ];
  const changedAppContainers = appContainers.filter(isChanged);
  if (changedContainers.length === 0) return undefined;
  return (
    [changedAppContainers, changedContainers, appContainers]
      .map((group) => group.find((container) => immutableContainers.includes(container)))
      .find(Boolean) ??
    changedAppContainers[0] ??
    changedContainers[0]
  );
};

/**
 * Reports containers that use the released repository but get a different image, such as an init container that runs
 * migrations. They keep stable's image, or take their image from the manifest.
 */
export const checkContainersLeftBehind = (
  stable: Deployment,
  newContainers: readonly ContainerEntry[],
): readonly Finding[] => {
  const findStableImage = ({ name }: ContainerEntry): string | undefined =>
    stable.containers.find((candidate) => candidate.name === name)?.image;
  const isChanged = (container: ContainerEntry): boolean => !isSameImage(findStableImage(container), container.image);
  // Some Helm charts publish tool images in the app's repository under a one-word tag, such as Superset's `dockerize`.
  const isToolImage = ({ image }: ContainerEntry, released: ContainerEntry): boolean =>
    /:[A-Za-z_-]+$/.test(image) && !hasMovingTag(image) && findStableImage(released) !== image;
  const describeContainerImage = (container: ContainerEntry): string => {
    const name = `${container.list === 'containers' ? '' : 'init '}container "${container.name}"`;
    return isChanged(container)
      ? `${name} gets ${container.image} from the manifest`
      : `${name} keeps ${container.image}`;
  };
  return [...Map.groupBy(newContainers, ({ image }) => getImageRepository(image)).values()].flatMap(
    (sameRepository) => {
      const released = findReleasedContainer(sameRepository, isChanged);
      if (released === undefined) return [];
      const staleContainers = sameRepository.filter(
        (container) => !isSameImage(container.image, released.image) && !isToolImage(container, released),
      );
      if (staleContainers.length === 0) return [];
      const lines = [released, ...staleContainers].map(({ name }) => `  ${name}=IMAGE`);
      const message = `In Deployment ${stable.name}, the ${staleContainers.map(describeContainerImage).join(', the ')}, while "${released.name}" gets a different image from the same repository.`;
      const advice = `To release them together, list each container in the workflow:\nimage: |\n${lines.join('\n')}`;
      return createFinding('image-container-left-behind', 'image', message, advice);
    },
  );
};
