import { createHash } from 'node:crypto';
import { withEnvDigests } from '../../../kube/objects/env-digests.ts';
import { wholeName } from '../../../kube/objects/image-name.ts';
import { runsImages } from '../../../kube/objects/pair.ts';
import { withoutRestartMarkers } from '../../../kube/objects/restarts.ts';
import type { ContainerImage, Target } from '../../../rollout/model/plan.ts';
import { canonical, type Fields, fieldsOf, textOf } from '../../../util/shape.ts';
import { containersOf, type Deployment, items, texts, without } from './shape.ts';

/** Written by the Deployment controller into the template of each ReplicaSet, and into no Deployment's. */
const HASH_LABEL = 'pod-template-hash';

/** sha256 of a pod template as canonical JSON: the same whatever the order of members. */
export const templateHash = (template: Fields): string => {
  // Some API servers write `creationTimestamp: null` here and some leave it out.
  const metadata = without(fieldsOf(template['metadata']), new Set(['creationTimestamp']));
  return createHash('sha256')
    .update(canonical({ ...template, metadata }))
    .digest('hex');
};

/** The same for every restart of one template. Without the markers of restarts it is `templateHash`. */
export const restartlessHash = (template: Fields): string => templateHash(withoutRestartMarkers(template));

export const isSameTemplate = (one: Fields, other: Fields): boolean => templateHash(one) === templateHash(other);

const withWholeNames = (containers: unknown): readonly Fields[] =>
  items(containers).map((container) => ({ ...container, image: wholeName(textOf(container['image']) ?? '') }));

/** Without what makes another template of the same version. */
const versionIn = (template: Fields): Fields => {
  const bare = withoutRestartMarkers(template);
  const spec = fieldsOf(bare['spec']);
  const [containers, initContainers] = [spec['containers'], spec['initContainers']].map(withWholeNames);
  return { metadata: bare['metadata'], spec: { ...spec, containers, initContainers } };
};

/** Whether users would notice no difference: a restart is no version, nor is another spelling of an image. */
export const isSameVersion = (one: Fields, other: Fields): boolean => isSameTemplate(versionIn(one), versionIn(other));

/** A ReplicaSet's template as its Deployment had it. */
export const templateOf = (replicaSet: Fields): Fields => {
  const template = fieldsOf(fieldsOf(replicaSet['spec'])['template']);
  const metadata = fieldsOf(template['metadata']);
  return {
    ...template,
    metadata: {
      ...without(metadata, new Set(['creationTimestamp'])),
      labels: without(fieldsOf(metadata['labels']), new Set([HASH_LABEL])),
    },
  };
};

/** The Deployment as it would be with another pod template. */
export const withTemplate = (deployment: Deployment, template: Fields): Deployment => ({
  ...deployment,
  template,
  labels: texts(fieldsOf(template['metadata'])['labels']),
  containers: containersOf(fieldsOf(template['spec'])),
});

/** Stable with the template that the new version starts from: its own, or the whole one that is released. */
export const withNewTemplate = (stable: Deployment, { template }: Pick<Target, 'template'>): Deployment =>
  template === null ? stable : withTemplate(stable, fieldsOf(template));

/** Whether a Deployment's template is the new version: the template released, or these images, however they are spelt, in whatever it has. */
export const isNewVersion = (deployment: Deployment, target: Pick<Target, 'template' | 'images'>): boolean =>
  target.template === null
    ? runsImages(deployment.containers, target.images)
    : restartlessHash(withEnvDigests(deployment.template)) ===
      restartlessHash(withEnvDigests(fieldsOf(target.template)));

export const podSpecWithImages = (spec: Fields, images: readonly ContainerImage[]): Fields => {
  const replaced = (container: Fields): Fields => {
    const image = images.find((one) => one.container === container['name'])?.image;
    return image === undefined ? container : { ...container, image };
  };
  const lists = ['containers', 'initContainers'].filter((list) => Array.isArray(spec[list]));
  return { ...spec, ...Object.fromEntries(lists.map((list) => [list, items(spec[list]).map(replaced)])) };
};
