// Assigns the released images to containers, and warns of likely mistakes.

import { type Finding, finding } from '../../../findings/finding.ts';
import { isMoving, isSameImage, repositoryOf, withoutDigest } from '../../../kube/objects/image-name.ts';
import type { ContainerImage } from '../../../rollout/model/plan.ts';
import type { ImageChange } from '../../../rollout/model/spec.ts';
import { nearest, someOf } from '../../../util/nearest.ts';
import { hasPorts } from '../find-service.ts';
import type { Discovery } from '../read/discovery.ts';
import { selects } from '../read/selectors.ts';
import type { Container, Deployment } from '../read/shape.ts';

export interface ImageChoice {
  readonly images: readonly ContainerImage[];
  readonly findings: readonly Finding[];
}

const containerNames = (containers: readonly Container[]): string =>
  containers.map(({ name, list }) => (list === 'containers' ? name : `${name} (init)`)).join(', ');

/** What the containers are of, with what users call it: a Deployment. */
type Containers = Pick<Deployment, 'name' | 'containers'> & { readonly title?: string };

const choose = (deployment: Containers, change: ImageChange): ContainerImage | Finding => {
  const main = deployment.containers.filter(({ list }) => list === 'containers');
  const known = containerNames(deployment.containers);
  if (change.container !== null) {
    const container = deployment.containers.find(({ name }) => name === change.container);
    if (container !== undefined) return { container: container.name, image: change.image };
    const near = nearest(
      change.container,
      deployment.containers.map(({ name }) => name),
    );
    const message = `${deployment.title ?? 'Deployment'} ${deployment.name} has no container "${change.container}". Its containers: ${known}.`;
    const advice = near === null ? null : `Did you mean "${near}=${change.image}"?`;
    return finding('image-container-missing', 'image', message, advice);
  }
  // Beside an agent or a proxy, the app is the one that runs this repository already.
  const same = main.filter(({ image }) => repositoryOf(image) === repositoryOf(change.image));
  const [only, ...others] = same.length === 1 ? same : main;
  if (only !== undefined && others.length === 0) return { container: only.name, image: change.image };
  const lineOf = ({ name }: Container): string => `${name}=${change.image}`;
  const message = `${deployment.title ?? 'Deployment'} ${deployment.name} has ${main.length} containers (${known}), so \`image\` must specify the container.`;
  const advice =
    same.length > 1
      ? `To update all containers that use this repository, set:\nimage: |\n${same.map((one) => `  ${lineOf(one)}`).join('\n')}`
      : main.map(lineOf).join(' or ');
  return finding('image-container-ambiguous', 'image', message, advice);
};

const nameOf = (image: string): string => repositoryOf(image).split('/').at(-1) ?? '';

/**
 * Several images that name no container go where their repositories run already. One build may be pushed to several
 * registries, of which the cluster pulls from one: the others say nothing.
 */
const fitting = (deployment: Containers, changes: readonly ImageChange[]): readonly (ImageChange | Finding)[] => {
  if (changes.length < 2 || changes.some(({ container }) => container !== null)) return changes;
  const runs = ({ image }: ImageChange): boolean =>
    deployment.containers.some((one) => repositoryOf(one.image) === repositoryOf(image));
  const known = changes.filter(runs);
  const isElsewhere = ({ image }: ImageChange): boolean => known.some((one) => nameOf(one.image) === nameOf(image));
  const strange = changes.filter((one) => !runs(one) && !isElsewhere(one));
  return [
    ...known,
    ...strange.map(({ image }) =>
      finding(
        'image-repository-unknown',
        'image',
        `No container of ${deployment.title ?? 'Deployment'} ${deployment.name} uses the repository of ${image}. Its containers: ${deployment.containers.map((one) => `${one.name} (${one.image})`).join(', ')}.`,
        'If the image is in several registries, use the one that the cluster pulls from. Otherwise, specify the container as `container=image`.',
      ),
    ),
  ];
};

/** Which container gets which image. A bare image fits the only container, or the only one of its repository; init containers have to be named. */
export const chooseImages = (deployment: Containers, changes: readonly ImageChange[]): ImageChoice => {
  const choices = fitting(deployment, changes).map((one) => ('severity' in one ? one : choose(deployment, one)));
  const images = choices.filter((choice): choice is ContainerImage => 'image' in choice);
  const twice = images.filter(({ container }, index) => images.findIndex((one) => one.container === container) < index);
  return {
    images,
    findings: [
      ...choices.filter((choice): choice is Finding => 'severity' in choice),
      ...twice.map(({ container }) =>
        finding(
          'image-container-repeated',
          'image',
          `Two images are specified for container "${container}".`,
          'Remove one of them.',
        ),
      ),
    ],
  };
};

/** Of the containers of one repository, the one that most likely runs the build that is released. */
const releasedAmong = (same: readonly Container[], isChanged: (one: Container) => boolean): Container | undefined => {
  const pinned = same.filter(({ image }) => !isMoving(image));
  const [changed, main] = [same.filter(isChanged), same.filter(({ list }) => list === 'containers')];
  const changedMain = main.filter(isChanged);
  if (changed.length === 0) return undefined;
  return (
    [changedMain, changed, main].map((some) => some.find((one) => pinned.includes(one))).find(Boolean) ??
    changedMain[0] ??
    changed[0]
  );
};

/**
 * Containers of the released repository that get another image than the released one, such as an init container that
 * migrates. They keep stable's image, or take the one that a manifest has for them.
 */
export const leftBehind = (stable: Deployment, next: readonly Container[]): readonly Finding[] => {
  const before = ({ name }: Container): string | undefined => stable.containers.find((one) => one.name === name)?.image;
  const isChanged = (one: Container): boolean => !isSameImage(before(one), one.image);
  // Charts keep tools under a word in the app's repository, as Superset's does with `dockerize`.
  const isTool = ({ image }: Container, released: Container): boolean =>
    /:[A-Za-z_-]+$/.test(image) && !isMoving(image) && before(released) !== image;
  const state = (one: Container): string => {
    const name = `${one.list === 'containers' ? '' : 'init '}container "${one.name}"`;
    return isChanged(one) ? `${name} gets ${one.image} from the manifest` : `${name} keeps ${one.image}`;
  };
  return [...Map.groupBy(next, ({ image }) => repositoryOf(image)).values()].flatMap((same) => {
    const released = releasedAmong(same, isChanged);
    if (released === undefined) return [];
    const left = same.filter((one) => !isSameImage(one.image, released.image) && !isTool(one, released));
    if (left.length === 0) return [];
    const lines = [released, ...left].map(({ name }) => `  ${name}=IMAGE`);
    const message = `In Deployment ${stable.name}, the ${left.map(state).join(', the ')}, while "${released.name}" gets a different image from the same repository.`;
    const advice = `To release them together, list each container in the workflow:\nimage: |\n${lines.join('\n')}`;
    return finding('image-container-left-behind', 'image', message, advice);
  });
};

/** Stable's containers with the images that are released. */
const withImages = ({ containers }: Deployment, images: readonly ContainerImage[]): readonly Container[] =>
  containers.map((one) => ({
    ...one,
    image: images.find(({ container }) => container === one.name)?.image ?? one.image,
  }));

/**
 * A Deployment without a Service or a port (other than for metrics) is a worker. Others that serve users, such as
 * another tenant's, have their own releases.
 */
const isWorker = ({ services }: Discovery, deployment: Deployment): boolean =>
  !hasPorts(deployment) || services.every((service) => !selects(service, deployment.labels));

/** The warning is shown after a rollback too, so its command reads the image from stable and never names the new one. */
const imageOfStable = (namespace: string, { name, containers }: Deployment, container: string): string => {
  const list = containers.find((one) => one.name === container)?.list ?? 'containers';
  return `"$(kubectl -n ${namespace} get deployment/${name} -o jsonpath='{.spec.template.spec.${list}[?(@.name=="${container}")].image}')"`;
};

/** Workers of the same build as stable: jobs of the new version would be done by the old one. */
const workers = (discovery: Discovery, stable: Deployment, images: readonly ContainerImage[]): readonly Finding[] => {
  const { namespace } = discovery.request;
  const left = discovery.deployments
    .filter(
      (one) =>
        ![stable.name, discovery.canaryDeployment].includes(one.name) && one.replicas > 0 && isWorker(discovery, one),
    )
    .flatMap((one) => {
      const released = images.flatMap(({ container, image }) => {
        const old = stable.containers.find(({ name }) => name === container)?.image;
        // A worker may use the tag that stable has with a digest.
        const isOld = (its: Container): boolean =>
          [old, withoutDigest(old ?? '')].some((name) => isSameImage(its.image, name));
        const same = one.containers.filter((its) => isOld(its) && !isSameImage(its.image, image));
        return same.map(({ name }) => `${name}=${imageOfStable(namespace, stable, container)}`);
      });
      const command = `kubectl -n ${namespace} set image deployment/${one.name} ${[...new Set(released)].join(' ')}`;
      return released.length === 0 ? [] : [{ name: one.name, command }];
    });
  const then = "After promotion, copy stable's image:";
  if (left.length <= MOST_APART)
    return left.map(({ name, command }) =>
      finding(
        'image-worker-left-behind',
        'image',
        `Deployment ${namespace}/${name} runs the same image as stable, but is not updated by this release.`,
        `${then}\n${command}`,
      ),
    );
  const commands = left.slice(0, MOST_COMMANDS).map(({ command }) => command);
  const more = left.length > MOST_COMMANDS ? [`# and ${left.length - MOST_COMMANDS} more`] : [];
  const message = `${left.length} Deployments in ${namespace} run the same image as stable, but are not updated by this release: ${someOf(left.map(({ name }) => name))}.`;
  const advice = [then, ...commands, ...more].join('\n');
  return [finding('image-worker-left-behind', 'image', message, advice)];
};

/** More share one warning: a report has room for few. */
const MOST_APART = 3;
const MOST_COMMANDS = 10;

const moving = (images: readonly ContainerImage[]): readonly Finding[] =>
  images
    .filter(({ image }) => isMoving(image))
    .map(({ image }) =>
      finding(
        'image-mutable-tag',
        'image',
        `${image} uses a tag that is usually mutable. Pods that start later may run a different build than the one analysed. Give each build a unique tag, such as the commit SHA, or use its digest.`,
      ),
    );

/** Builds are often pushed under a unique tag and under `latest`. */
const movingStable = (stable: Deployment, images: readonly ContainerImage[]): readonly Finding[] =>
  images.flatMap(({ container, image }) => {
    const old = stable.containers.find(({ name }) => name === container)?.image ?? '';
    if (!isMoving(old) || isMoving(image) || repositoryOf(old) !== repositoryOf(image)) return [];
    const message = `Stable runs ${old}. If that tag points to the new build too, stable's new pods run it without analysis, also after a rollback.`;
    return [finding('image-stable-mutable-tag', 'image', message, 'Pin stable to the digest it runs.')];
  });

/** Detects a local build name without a registry, which the cluster would pull from Docker Hub. */
const unpushed = (stable: Deployment, images: readonly ContainerImage[]): readonly Finding[] =>
  images.flatMap(({ container, image }) => {
    const old = stable.containers.find(({ name }) => name === container)?.image;
    const name = image.replace(/[:@].*/, '');
    if (old === undefined || !repositoryOf(image).startsWith('docker.io/')) return [];
    const running = repositoryOf(old);
    if (running === repositoryOf(image) || !running.endsWith(`/${name}`)) return [];
    const message = `${image} has no registry, so it is pulled from Docker Hub as ${repositoryOf(image)}. Container "${container}" currently runs ${old}.`;
    const advice = `If this is the local build name, use ${running} instead of ${name}.`;
    return [finding('image-without-registry', 'image', message, advice)];
  });

/** What is released as it was asked for, and may not be what was meant. */
export const imageWarnings = (
  discovery: Discovery,
  stable: Deployment,
  images: readonly ContainerImage[],
): readonly Finding[] => [
  ...leftBehind(stable, withImages(stable, images)),
  ...workers(discovery, stable, images),
  ...unpushed(stable, images),
  ...moving(images),
  ...movingStable(stable, images),
];
