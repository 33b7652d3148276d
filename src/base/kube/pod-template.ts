import { createHash } from 'node:crypto';
import type { ContainerImage } from '../model/plan.ts';
import type { Target } from '../model/target.ts';
import { asRecord, asRecordArray, asString, omitKeys, toCanonicalJson, type UnknownRecord } from '../util/shape.ts';
import { type Deployment, listPodSpecContainers } from './deployment.ts';
import { withEnvValuesRestored } from './env-digests.ts';
import { normalizeImageName } from './image-name.ts';
import { containersRunImages } from './pair.ts';
import { withoutRestartMarkers } from './restarts.ts';
import { asStringMap } from './selecting.ts';

/** The Deployment controller adds this label to each ReplicaSet's pod template, but never to the Deployment's. */
const POD_TEMPLATE_HASH_LABEL = 'pod-template-hash';

/** Returns the SHA-256 of a pod template as canonical JSON, so the order of keys does not matter. */
export const hashPodTemplate = (template: UnknownRecord): string => {
  // Some API servers write `creationTimestamp: null` in a pod template, and others omit it.
  const metadata = omitKeys(asRecord(template['metadata']), new Set(['creationTimestamp']));
  return createHash('sha256')
    .update(toCanonicalJson({ ...template, metadata }))
    .digest('hex');
};

/**
 * Hashes a pod template without the annotations and variables that `kubectl rollout restart` and Reloader add, so that
 * a restart does not change the hash.
 */
export const hashWithoutRestarts = (template: UnknownRecord): string =>
  hashPodTemplate(withoutRestartMarkers(template));

export const arePodTemplatesEqual = (a: UnknownRecord, b: UnknownRecord): boolean =>
  hashPodTemplate(a) === hashPodTemplate(b);

const withFullyQualifiedImages = (containers: unknown): readonly UnknownRecord[] =>
  asRecordArray(containers).map((container) => ({
    ...container,
    image: normalizeImageName(asString(container['image']) ?? ''),
  }));

/**
 * Removes the differences between pod templates that do not make a new version: the spelling of image names, and the
 * markers that `kubectl rollout restart` and Reloader add.
 */
const normalizePodTemplate = (template: UnknownRecord): UnknownRecord => {
  const stripped = withoutRestartMarkers(template);
  const spec = asRecord(stripped['spec']);
  const [containers, initContainers] = [spec['containers'], spec['initContainers']].map(withFullyQualifiedImages);
  return { metadata: stripped['metadata'], spec: { ...spec, containers, initContainers } };
};

/**
 * True if two pod templates differ only in the spelling of image names, or in the markers that `kubectl rollout
 * restart` and Reloader add.
 */
export const areTemplatesSameVersion = (a: UnknownRecord, b: UnknownRecord): boolean =>
  arePodTemplatesEqual(normalizePodTemplate(a), normalizePodTemplate(b));

/** Returns a ReplicaSet's pod template as it was in the Deployment, without the `pod-template-hash` label. */
export const readReplicaSetTemplate = (replicaSet: UnknownRecord): UnknownRecord => {
  const template = asRecord(asRecord(replicaSet['spec'])['template']);
  const metadata = asRecord(template['metadata']);
  return {
    ...template,
    metadata: {
      ...omitKeys(metadata, new Set(['creationTimestamp'])),
      labels: omitKeys(asRecord(metadata['labels']), new Set([POD_TEMPLATE_HASH_LABEL])),
    },
  };
};

export const withPodTemplate = (deployment: Deployment, template: UnknownRecord): Deployment => ({
  ...deployment,
  template,
  labels: asStringMap(asRecord(template['metadata'])['labels']),
  containers: listPodSpecContainers(asRecord(template['spec'])),
});

/** Returns stable with the released pod template. If only images are released, stable is returned unchanged. */
export const withReleasedTemplate = (stable: Deployment, { template }: Pick<Target, 'template'>): Deployment =>
  template === null ? stable : withPodTemplate(stable, asRecord(template));

/**
 * True if the Deployment's pod template is the released template. If only images are released, only the images are
 * compared, regardless of how their names are spelt.
 */
export const hasReleasedVersion = (deployment: Deployment, target: Pick<Target, 'template' | 'images'>): boolean =>
  target.template === null
    ? containersRunImages(deployment.containers, target.images)
    : hashWithoutRestarts(deployment.template) ===
      hashWithoutRestarts(withEnvValuesRestored(asRecord(target.template), [deployment.template]));

export const withContainerImages = (spec: UnknownRecord, images: readonly ContainerImage[]): UnknownRecord => {
  const withNewImage = (container: UnknownRecord): UnknownRecord => {
    const image = images.find((entry) => entry.container === container['name'])?.image;
    return image === undefined ? container : { ...container, image };
  };
  const lists = ['containers', 'initContainers'].filter((list) => Array.isArray(spec[list]));
  return { ...spec, ...Object.fromEntries(lists.map((list) => [list, asRecordArray(spec[list]).map(withNewImage)])) };
};
