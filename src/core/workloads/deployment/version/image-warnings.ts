// Warns about likely mistakes in the released images.

import { type ReportFinding, toShellSnippet } from '../../../../base/findings/finding.ts';
import type { ContainerEntry, Deployment } from '../../../../base/kube/deployment.ts';
import { getImageRepository, hasMovingTag, isSameImage, withoutImageDigest } from '../../../../base/kube/image-name.ts';
import { serviceSelectsLabels } from '../../../../base/kube/selecting.ts';
import type { ContainerImage } from '../../../../base/model/plan.ts';
import { formatNameList } from '../../../../base/util/name-suggestions.ts';
import type { Discovery } from '../read/discovery.ts';
import { hasContainerPorts } from '../shared-service.ts';
import { checkContainersMissingReleasedImage } from './images.ts';

/** Returns stable's containers with the released images applied. */
const listContainersWithNewImages = (
  { containers }: Deployment,
  images: readonly ContainerImage[],
): readonly ContainerEntry[] =>
  containers.map((candidate) => ({
    ...candidate,
    image: images.find(({ container }) => container === candidate.name)?.image ?? candidate.image,
  }));

/**
 * True if the Deployment counts as a background worker, because it has no Service or no container ports. Other
 * Deployments serve users, for example another tenant's, and have their own releases.
 */
const isWorkerDeployment = ({ services }: Discovery, deployment: Deployment): boolean =>
  !hasContainerPorts(deployment) || services.every((service) => !serviceSelectsLabels(service, deployment.labels));

/**
 * Builds a shell expression that reads a container's image from stable, for use in the suggested command that updates a
 * worker. The command must not name the new image, because it is also shown after a rollback has rejected that image.
 */
const buildStableImageLookupCommand = (
  namespace: string,
  { name, containers }: Deployment,
  container: string,
): string => {
  const list = containers.find((candidate) => candidate.name === container)?.podSpecField ?? 'containers';
  return `"$(kubectl -n ${namespace} get deployment/${name} -o jsonpath='{.spec.template.spec.${list}[?(@.name=="${container}")].image}')"`;
};

/** Lists the `container=image` arguments of the `kubectl set image` command that gives a worker stable's new images. */
const listWorkerImageArguments = (
  namespace: string,
  stable: Deployment,
  worker: Deployment,
  images: readonly ContainerImage[],
): readonly string[] => {
  const imageArguments = new Set<string>();
  for (const { container, image } of images) {
    const stableImage = stable.containers.find(({ name }) => name === container)?.image;
    // A worker may use stable's tag without the digest that stable is pinned to.
    const stableImageNames = [stableImage, withoutImageDigest(stableImage ?? '')];
    for (const workerContainer of worker.containers) {
      const runsStableImage = stableImageNames.some((name) => isSameImage(workerContainer.image, name));
      if (!runsStableImage || isSameImage(workerContainer.image, image)) continue;
      imageArguments.add(`${workerContainer.name}=${buildStableImageLookupCommand(namespace, stable, container)}`);
    }
  }
  return [...imageArguments];
};

/**
 * If more worker Deployments than this would stay on the old image, they share one warning, because a report has room
 * for only a few.
 */
const MAX_SEPARATE_WORKER_WARNINGS = 3;
const MAX_LISTED_COMMANDS = 10;

/**
 * Reports workers that run stable's image and are not updated. They would process the new version's jobs with the old
 * code.
 */
const checkWorkersStayingOnOldImage = (
  discovery: Discovery,
  stable: Deployment,
  images: readonly ContainerImage[],
  report: ReportFinding,
): void => {
  const { namespace } = discovery.request;
  const staleWorkers: { name: string; command: string }[] = [];
  for (const worker of discovery.deployments) {
    if (worker.name === stable.name || worker.name === discovery.canaryDeployment) continue;
    if (worker.replicas === 0 || !isWorkerDeployment(discovery, worker)) continue;
    const imageArguments = listWorkerImageArguments(namespace, stable, worker, images);
    if (imageArguments.length === 0) continue;
    const command = `kubectl -n ${namespace} set image deployment/${worker.name} ${imageArguments.join(' ')}`;
    staleWorkers.push({ name: worker.name, command });
  }

  const advice = "After promotion, copy stable's image:";
  if (staleWorkers.length <= MAX_SEPARATE_WORKER_WARNINGS) {
    for (const { name, command } of staleWorkers) {
      const message = `Deployment ${namespace}/${name} runs the same image as stable, but is not updated by this release.`;
      report('image-worker-left-behind', { where: 'image', message, advice, snippet: toShellSnippet(command) });
    }
    return;
  }
  const commands = staleWorkers.slice(0, MAX_LISTED_COMMANDS).map(({ command }) => command);
  if (staleWorkers.length > MAX_LISTED_COMMANDS)
    commands.push(`# and ${staleWorkers.length - MAX_LISTED_COMMANDS} more`);
  const message = `${staleWorkers.length} Deployments in ${namespace} run the same image as stable, but are not updated by this release: ${formatNameList(staleWorkers.map(({ name }) => name))}.`;
  report('image-worker-left-behind', { where: 'image', message, advice, snippet: toShellSnippet(...commands) });
};

const checkMutableImageTags = (images: readonly ContainerImage[], report: ReportFinding): void => {
  for (const { image } of images) {
    if (!hasMovingTag(image)) continue;
    const message = `${image} uses a tag that is usually mutable. Pods that start later may run a different build than the one analysed. Give each build a unique tag, such as the commit SHA, or use its digest.`;
    report('image-mutable-tag', { where: 'image', message });
  }
};

/**
 * Warns if stable runs a mutable tag such as `latest`. Builds are often pushed under both a unique tag and `latest`, so
 * stable's new pods may already pull the new build, without any analysis.
 */
const checkStableMutableTag = (stable: Deployment, images: readonly ContainerImage[], report: ReportFinding): void => {
  for (const { container, image } of images) {
    const stableImage = stable.containers.find(({ name }) => name === container)?.image ?? '';
    if (!hasMovingTag(stableImage) || hasMovingTag(image)) continue;
    if (getImageRepository(stableImage) !== getImageRepository(image)) continue;
    const message = `Stable runs ${stableImage}. If that tag points to the new build too, stable's new pods run it without analysis, also after a rollback.`;
    report('image-stable-mutable-tag', { where: 'image', message, advice: 'Pin stable to the digest it runs.' });
  }
};

/** Detects a local build name without a registry, which the cluster would pull from Docker Hub. */
const checkImagesWithoutRegistry = (
  stable: Deployment,
  images: readonly ContainerImage[],
  report: ReportFinding,
): void => {
  for (const { container, image } of images) {
    const stableImage = stable.containers.find(({ name }) => name === container)?.image;
    const name = image.replace(/[:@].*/, '');
    if (stableImage === undefined || !getImageRepository(image).startsWith('docker.io/')) continue;
    const runningRepository = getImageRepository(stableImage);
    if (runningRepository === getImageRepository(image) || !runningRepository.endsWith(`/${name}`)) continue;
    const message = `${image} has no registry, so it is pulled from Docker Hub as ${getImageRepository(image)}. Container "${container}" currently runs ${stableImage}.`;
    const advice = `If this is the local build name, use ${runningRepository} instead of ${name}.`;
    report('image-without-registry', { where: 'image', message, advice });
  }
};

/**
 * Warns about likely mistakes in the released images: containers or workers that stay on the old image, a missing
 * registry, or mutable tags.
 */
export const checkReleasedImages = (
  discovery: Discovery,
  stable: Deployment,
  images: readonly ContainerImage[],
  report: ReportFinding,
): void => {
  checkContainersMissingReleasedImage(stable, listContainersWithNewImages(stable, images), report);
  checkWorkersStayingOnOldImage(discovery, stable, images, report);
  checkImagesWithoutRegistry(stable, images, report);
  checkMutableImageTags(images, report);
  checkStableMutableTag(stable, images, report);
};
