import { type Finding, finding } from '../../../findings/finding.ts';
import { repositoryOf } from '../../../kube/objects/image-name.ts';
import type { ContainerImage } from '../../../rollout/model/plan.ts';
import type { ImageChange } from '../../../rollout/model/spec.ts';
import { nearest } from '../../../util/nearest.ts';
import type { Container, Deployment } from '../read/shape.ts';

export interface ImageChoice {
  readonly images: readonly ContainerImage[];
  readonly findings: readonly Finding[];
}

const named = (containers: readonly Container[]): string =>
  containers.map(({ name, list }) => (list === 'containers' ? name : `${name} (init)`)).join(', ');

/** What the containers are of, with what users call it: a Deployment. */
type Containers = Pick<Deployment, 'name' | 'containers'> & { readonly title?: string };

const choose = (deployment: Containers, change: ImageChange): ContainerImage | Finding => {
  const main = deployment.containers.filter(({ list }) => list === 'containers');
  const known = named(deployment.containers);
  if (change.container !== null) {
    const container = deployment.containers.find(({ name }) => name === change.container);
    if (container !== undefined) return { container: container.name, image: change.image };
    const near = nearest(
      change.container,
      deployment.containers.map(({ name }) => name),
    );
    return finding(
      'image-container-missing',
      'image',
      `${deployment.title ?? 'Deployment'} ${deployment.name} has no container "${change.container}". Its containers: ${known}.`,
      near === null ? null : `Did you mean "${near}=${change.image}"?`,
    );
  }
  // Beside an agent or a proxy, the app is the one that runs this repository already.
  const same = main.filter(({ image }) => repositoryOf(image) === repositoryOf(change.image));
  const [only, ...others] = same.length === 1 ? same : main;
  if (only !== undefined && others.length === 0) return { container: only.name, image: change.image };
  const lineOf = ({ name }: Container): string => `${name}=${change.image}`;
  return finding(
    'image-container-ambiguous',
    'image',
    `${deployment.title ?? 'Deployment'} ${deployment.name} has ${main.length} containers (${known}), so an image must say which one it is for.`,
    same.length > 1
      ? `To release all that run its repository, write:\nimage: |\n${same.map((one) => `  ${lineOf(one)}`).join('\n')}`
      : main.map(lineOf).join(' or '),
  );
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
        `No container of ${deployment.title ?? 'Deployment'} ${deployment.name} runs the repository of ${image}. Its containers: ${deployment.containers.map((one) => `${one.name} (${one.image})`).join(', ')}.`,
        'Of one image in several registries, give the one that the cluster pulls; else name its container: `container=image`.',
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
          `Container "${container}" is given two images.`,
          'Leave one of them out.',
        ),
      ),
    ],
  };
};
