// Finds released images whose mutable tag, such as `latest`, stable already uses, and pins them to digests.

import { type ContainerEntry, type Deployment, listPodSpecContainers } from '../../../../base/kube/deployment.ts';
import { hasMovingTag, isSameImage, withoutImageDigest } from '../../../../base/kube/image-name.ts';
import { getManifestPodTemplate } from '../../../../base/kube/manifest.ts';
import type { ContainerImage } from '../../../../base/model/plan.ts';
import type { Manifest, Spec } from '../../../../base/model/spec.ts';
import { asRecord, asRecordArray, toJson } from '../../../../base/util/shape.ts';
import { tryAssignImages } from './images.ts';

type ReleaseSource = Pick<Spec, 'images' | 'manifest'>;

export interface MovingTag {
  /** The image reference as the user wrote it. */
  readonly image: string;
  /** Stable's containers that use the tag, with or without a digest. */
  readonly containers: readonly ContainerEntry[];
}

/** Returns an empty list if the `image` input does not fit stable's containers. Pre-flight reports that error. */
const listRequestedImages = (stable: Deployment, { images, manifest }: ReleaseSource): readonly ContainerImage[] => {
  if (manifest !== null)
    return listPodSpecContainers(asRecord(getManifestPodTemplate(manifest)['spec'])).map(({ name, image }) => ({
      container: name,
      image,
    }));
  return tryAssignImages(stable, images) ?? [];
};

export const isContainerPinnedToDigest = ({ image }: ContainerEntry): boolean => image.includes('@');

/**
 * Finds the mutable tags, such as `latest`, that both stable and the release use, and that must be resolved to digests.
 * If the release also changes another image, a tag is skipped unless stable pins it to a digest. An unpinned tag then
 * usually belongs to a sidecar.
 */
export const findMutableTagsToResolve = (stable: Deployment, version: ReleaseSource): readonly MovingTag[] => {
  const requestedImages = listRequestedImages(stable, version).map((entry) => ({
    ...entry,
    stableImage: stable.containers.find(({ name }) => name === entry.container)?.image ?? '',
  }));
  const sameTagImages = requestedImages.filter(
    ({ image, stableImage }) => hasMovingTag(image) && isSameImage(withoutImageDigest(stableImage), image),
  );
  const changesOtherImage = requestedImages.some(
    (entry) => !sameTagImages.includes(entry) && !isSameImage(entry.stableImage, entry.image),
  );
  return sameTagImages
    .filter(({ image }, index) => sameTagImages.findIndex((other) => isSameImage(other.image, image)) === index)
    .map(({ image }) => ({
      image,
      containers: stable.containers.filter((container) => isSameImage(withoutImageDigest(container.image), image)),
    }))
    .filter(({ containers }) => !changesOtherImage || containers.some(isContainerPinnedToDigest));
};

const mapManifestImages = (manifest: Manifest, replaceImage: (image: string) => string): Manifest => {
  const template = getManifestPodTemplate(manifest);
  const podSpec = asRecord(template['spec']);
  const lists = ['containers', 'initContainers']
    .filter((list) => podSpec[list] != null)
    .map((list) => [
      list,
      asRecordArray(podSpec[list]).map((container) => ({
        ...container,
        image: replaceImage(String(container['image'])),
      })),
    ]);
  const spec = {
    ...asRecord(manifest.deployment['spec']),
    template: { ...template, spec: { ...podSpec, ...Object.fromEntries(lists) } },
  };
  return { ...manifest, deployment: { ...manifest.deployment, spec: toJson(spec) } };
};

/**
 * Every container that uses the mutable tag is pinned to the digest, just as `kubectl rollout restart` would give them
 * all the new build.
 */
export const withTagPinnedToDigest = (
  stable: Deployment,
  version: ReleaseSource,
  tag: MovingTag,
  digest: string,
): ReleaseSource => {
  const replaceImage = (image: string): string => (isSameImage(image, tag.image) ? `${image}@${digest}` : image);
  const requestedImages = listRequestedImages(stable, version);
  const otherContainers = tag.containers.filter(
    ({ name }) => !requestedImages.some(({ container }) => container === name),
  );
  const images =
    version.manifest !== null || otherContainers.length === 0
      ? version.images
      : [...requestedImages, ...otherContainers.map(({ name }) => ({ container: name, image: tag.image }))];
  return {
    images: images.map((entry) => ({ ...entry, image: replaceImage(entry.image) })),
    manifest: version.manifest && mapManifestImages(version.manifest, replaceImage),
  };
};
