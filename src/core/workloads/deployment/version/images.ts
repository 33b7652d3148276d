// Assigns the released images to containers, and reports containers that use a released repository but do not get the
// new image.

import { type Finding, type ReportFinding, reportTo, toYamlSnippet } from '../../../../base/findings/finding.ts';
import type { ContainerEntry, Deployment } from '../../../../base/kube/deployment.ts';
import { getImageRepository, hasMovingTag, isSameImage } from '../../../../base/kube/image-name.ts';
import type { ContainerImage } from '../../../../base/model/plan.ts';
import type { ImageChange } from '../../../../base/model/spec.ts';
import { findClosestName } from '../../../../base/util/name-suggestions.ts';

const formatContainerNames = (containers: readonly ContainerEntry[]): string =>
  containers.map(({ name, podSpecField }) => (podSpecField === 'containers' ? name : `${name} (init)`)).join(', ');

/** A workload that has containers. `title` is its kind as messages show it, and defaults to Deployment. */
type ContainerOwner = Pick<Deployment, 'name' | 'containers'> & { readonly title?: string };

const chooseContainer = (deployment: ContainerOwner, change: ImageChange, report: ReportFinding): string | null => {
  const appContainers = deployment.containers.filter(({ podSpecField }) => podSpecField === 'containers');
  const containerList = formatContainerNames(deployment.containers);
  if (change.container !== null) {
    const container = deployment.containers.find(({ name }) => name === change.container);
    if (container !== undefined) return container.name;
    const closestName = findClosestName(
      change.container,
      deployment.containers.map(({ name }) => name),
    );
    const message = `${deployment.title ?? 'Deployment'} ${deployment.name} has no container "${change.container}". Its containers: ${containerList}.`;
    const advice = closestName === null ? null : `Did you mean "${closestName}=${change.image}"?`;
    report('image-container-missing', { where: 'image', message, advice });
    return null;
  }
  // If the pod also has an agent or a proxy, the app is the container that already runs this image repository.
  const sameRepository = appContainers.filter(
    ({ image }) => getImageRepository(image) === getImageRepository(change.image),
  );
  const [firstCandidate, ...others] = sameRepository.length === 1 ? sameRepository : appContainers;
  if (firstCandidate !== undefined && others.length === 0) return firstCandidate.name;
  const formatAssignment = ({ name }: ContainerEntry): string => `${name}=${change.image}`;
  const message = `${deployment.title ?? 'Deployment'} ${deployment.name} has ${appContainers.length} containers (${containerList}), so \`image\` must specify the container.`;
  const snippet = toYamlSnippet('image: |', ...sameRepository.map((container) => `  ${formatAssignment(container)}`));
  const advice =
    sameRepository.length > 1
      ? { advice: 'To update all containers that use this repository, set:', snippet }
      : { advice: appContainers.map(formatAssignment).join(' or ') };
  report('image-container-ambiguous', { where: 'image', message, ...advice });
  return null;
};

const getImageBaseName = (image: string): string => getImageRepository(image).split('/').at(-1) ?? '';

/**
 * If several images are given without container names, each goes to the container that already runs its repository. One
 * build may be pushed to several registries while the cluster pulls from only one, so the other copies are ignored.
 */
const filterImagesByRepository = (
  deployment: ContainerOwner,
  changes: readonly ImageChange[],
): { readonly matchingChanges: readonly ImageChange[]; readonly unknownChanges: readonly ImageChange[] } => {
  if (changes.length < 2 || changes.some(({ container }) => container !== null))
    return { matchingChanges: changes, unknownChanges: [] };
  const isRepositoryInUse = ({ image }: ImageChange): boolean =>
    deployment.containers.some((container) => getImageRepository(container.image) === getImageRepository(image));
  const matchingChanges = changes.filter(isRepositoryInUse);
  const isCopyInOtherRegistry = ({ image }: ImageChange): boolean =>
    matchingChanges.some((change) => getImageBaseName(change.image) === getImageBaseName(image));
  const unknownChanges = changes.filter((change) => !isRepositoryInUse(change) && !isCopyInOtherRegistry(change));
  return { matchingChanges, unknownChanges };
};

const reportUnknownRepository = (deployment: ContainerOwner, image: string, report: ReportFinding): void =>
  report('image-repository-unknown', {
    where: 'image',
    message: `No container of ${deployment.title ?? 'Deployment'} ${deployment.name} uses the repository of ${image}. Its containers: ${deployment.containers.map((container) => `${container.name} (${container.image})`).join(', ')}.`,
    advice:
      'If the image is in several registries, use the one that the cluster pulls from. Otherwise, specify the container as `container=image`.',
  });

/**
 * Decides which container gets which image. An image without a container name goes to the only container, or to the
 * only one that runs its repository. Init containers must be named.
 */
export const assignImagesToContainers = (
  deployment: ContainerOwner,
  changes: readonly ImageChange[],
  report: ReportFinding,
): readonly ContainerImage[] => {
  const { matchingChanges, unknownChanges } = filterImagesByRepository(deployment, changes);
  const images: ContainerImage[] = [];
  for (const change of matchingChanges) {
    const container = chooseContainer(deployment, change, report);
    if (container !== null) images.push({ container, image: change.image });
  }
  for (const { image } of unknownChanges) reportUnknownRepository(deployment, image, report);

  const assignedContainers = new Set<string>();
  for (const { container } of images) {
    if (assignedContainers.has(container)) {
      const message = `Two images are specified for container "${container}".`;
      report('image-container-repeated', { where: 'image', message, advice: 'Remove one of them.' });
    }
    assignedContainers.add(container);
  }
  return images;
};

/** Like `assignImagesToContainers`, but returns null if there is a problem to report or no image. */
export const tryAssignImages = (
  deployment: ContainerOwner,
  changes: readonly ImageChange[],
): readonly ContainerImage[] | null => {
  const findings: Finding[] = [];
  const images = assignImagesToContainers(deployment, changes, reportTo(findings));
  return findings.length === 0 && images.length > 0 ? images : null;
};

/** Among containers that share an image repository, finds the container most likely to run the released build. */
const findReleasedContainer = (
  sameRepository: readonly ContainerEntry[],
  isChanged: (container: ContainerEntry) => boolean,
): ContainerEntry | undefined => {
  const changedContainers = sameRepository.filter(isChanged);
  if (changedContainers.length === 0) return undefined;
  const appContainers = sameRepository.filter(({ podSpecField }) => podSpecField === 'containers');
  const changedAppContainers = appContainers.filter(isChanged);
  const candidates = [...changedAppContainers, ...changedContainers, ...appContainers];
  return candidates.find(({ image }) => !hasMovingTag(image)) ?? candidates[0];
};

/**
 * Reports containers that use the released repository but get a different image, such as an init container that runs
 * migrations. They keep stable's image, or take their image from the manifest.
 */
export const checkContainersMissingReleasedImage = (
  stable: Deployment,
  newContainers: readonly ContainerEntry[],
  report: ReportFinding,
): void => {
  const findStableImage = ({ name }: ContainerEntry): string | undefined =>
    stable.containers.find((candidate) => candidate.name === name)?.image;
  const isChanged = (container: ContainerEntry): boolean => !isSameImage(findStableImage(container), container.image);
  // Some Helm charts publish tool images in the app's repository under a one-word tag, such as Superset's `dockerize`.
  // A container with such an image is not reported as outdated.
  const isToolImage = ({ image }: ContainerEntry, released: ContainerEntry): boolean =>
    /:[A-Za-z_-]+$/.test(image) && !hasMovingTag(image) && findStableImage(released) !== image;
  const describeContainerImage = (container: ContainerEntry): string => {
    const name = `${container.podSpecField === 'containers' ? '' : 'init '}container "${container.name}"`;
    return isChanged(container)
      ? `${name} gets ${container.image} from the manifest`
      : `${name} keeps ${container.image}`;
  };
  for (const sameRepository of Map.groupBy(newContainers, ({ image }) => getImageRepository(image)).values()) {
    const released = findReleasedContainer(sameRepository, isChanged);
    if (released === undefined) continue;
    const staleContainers = sameRepository.filter(
      (container) => !isSameImage(container.image, released.image) && !isToolImage(container, released),
    );
    if (staleContainers.length === 0) continue;
    const lines = [released, ...staleContainers].map(({ name }) => `  ${name}=IMAGE`);
    const message = `In Deployment ${stable.name}, the ${staleContainers.map(describeContainerImage).join(', the ')}, while "${released.name}" gets a different image from the same repository.`;
    const advice = 'To release them together, list each container:';
    const snippet = toYamlSnippet('image: |', ...lines);
    report('image-container-left-behind', { where: 'image', message, advice, snippet });
  }
};
