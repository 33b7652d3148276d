import { createHash } from 'node:crypto';
import { withEnvDigests } from '../../../kube/objects/env-digests.ts';
import { wholeName } from '../../../kube/objects/image-name.ts';
import { runsImages } from '../../../kube/objects/pair.ts';
import { withoutRestartMarkers } from '../../../kube/objects/restarts.ts';
import type { ContainerImage, Target } from '../../../rollout/model/plan.ts';
import { canonical, type Fields, fieldsOf, textOf } from '../../../util/shape.ts';
import { containersOf, type Deployment, items, texts, without } from './shape.ts';

/** The Deployment controller adds this label to each ReplicaSet's pod template, but never to the Deployment's. */
const POD_TEMPLATE_HASH_LABEL = 'pod-template-hash';

/** Returns the SHA-256 of a pod template as canonical JSON, so the order of keys does not matter. */
export const templateHash = (template: Fields): string => {
  // Some API servers write `creationTimestamp: null` in a pod template, and others omit it.
  const metadata = without(fieldsOf(template['metadata']), new Set(['creationTimestamp']));
  return createHash('sha256')
    .update(canonical({ ...template, metadata }))
    .digest('hex');
};

/** Hashes a pod template without its restart markers, so that a restart does not change the hash. */
export const restartlessHash = (template: Fields): string => templateHash(withoutRestartMarkers(template));

export const isSameTemplate = (a: Fields, b: Fields): boolean => templateHash(a) === templateHash(b);

const withFullyQualifiedImages = (containers: unknown): readonly Fields[] =>
  items(containers).map((container) => ({ ...container, image: wholeName(textOf(container['image']) ?? '') }));

/** Removes the differences that do not make a new version: restart markers, and the spelling of image names. */
const normalizePodTemplate = (template: Fields): Fields => {
  const stripped = withoutRestartMarkers(template);
  const spec = fieldsOf(stripped['spec']);
  const [containers, initContainers] = [spec['containers'], spec['initContainers']].map(withFullyQualifiedImages);
  return { metadata: stripped['metadata'], spec: { ...spec, containers, initContainers } };
};

/** True if two pod templates differ at most in restart markers or in the spelling of image names. */
export const isSameVersion = (a: Fields, b: Fields): boolean =>
  isSameTemplate(normalizePodTemplate(a), normalizePodTemplate(b));

/** Returns a ReplicaSet's pod template as it was in the Deployment, without the `pod-template-hash` label. */
export const templateOf = (replicaSet: Fields): Fields => {
  const template = fieldsOf(fieldsOf(replicaSet['spec'])['template']);
  const metadata = fieldsOf(template['metadata']);
  return {
    ...template,
    metadata: {
      ...without(metadata, new Set(['creationTimestamp'])),
      labels: without(fieldsOf(metadata['labels']), new Set([POD_TEMPLATE_HASH_LABEL])),
    },
  };
};

export const withTemplate = (deployment: Deployment, template: Fields): Deployment => ({
  ...deployment,
  template,
  labels: texts(fieldsOf(template['metadata'])['labels']),
  containers: containersOf(fieldsOf(template['spec'])),
});

/** Returns stable with the released pod template. If only images are released, stable is returned unchanged. */
export const withNewTemplate = (stable: Deployment, { template }: Pick<Target, 'template'>): Deployment =>
  template === null ? stable : withTemplate(stable, fieldsOf(template));

/**
 * True if the Deployment's pod template is the released template. If only images are released, only the images are
 * compared, regardless of how their names are spelt.
 */
export const isNewVersion = (deployment: Deployment, target: Pick<Target, 'template' | 'images'>): boolean =>
  target.template === null
    ? runsImages(deployment.containers, target.images)
    : restartlessHash(withEnvDigests(deployment.template)) ===
      restartlessHash(withEnvDigests(fieldsOf(target.template)));

export const podSpecWithImages = (spec: Fields, images: readonly ContainerImage[]): Fields => {
  const withNewImage = (container: Fields): Fields => {
    const image = images.find((entry) => entry.container === container['name'])?.image;
    return image === undefined ? container : { ...container, image };
  };
  const lists = ['containers', 'initContainers'].filter((list) => Array.isArray(spec[list]));
  return { ...spec, ...Object.fromEntries(lists.map((list) => [list, items(spec[list]).map(withNewImage)])) };
};
