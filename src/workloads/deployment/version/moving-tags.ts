// Finds the containers of a release whose tag stable already uses, such as `latest`, and puts digests in their place.
import { isMoving, isSameImage, withoutDigest } from '../../../kube/objects/image-name.ts';
import { writtenTemplate } from '../../../kube/objects/manifest.ts';
import type { ContainerImage } from '../../../rollout/model/plan.ts';
import type { Manifest, Spec } from '../../../rollout/model/spec.ts';
import { fieldsOf } from '../../../util/shape.ts';
import { type Container, containersOf, type Deployment, items, toJson } from '../read/shape.ts';
import { chooseImages } from './images.ts';

type Version = Pick<Spec, 'images' | 'manifest'>;

export interface MovingTag {
  /** As the user wrote it. */
  readonly image: string;
  /** Stable's containers that use the tag, with or without a digest. */
  readonly containers: readonly Container[];
}

/** Empty when `image` does not fit stable's containers, which pre-flight reports. */
const requested = (stable: Deployment, { images, manifest }: Version): readonly ContainerImage[] => {
  if (manifest !== null)
    return containersOf(fieldsOf(writtenTemplate(manifest)['spec'])).map(({ name, image }) => ({
      container: name,
      image,
    }));
  const chosen = chooseImages(stable, images);
  return chosen.findings.length === 0 ? chosen.images : [];
};

export const isPinned = ({ image }: Container): boolean => image.includes('@');

/**
 * The tags to resolve. When another image changes, an unpinned tag is left alone: it is then usually a sidecar's, and
 * not what the release is about.
 */
export const movingTags = (stable: Deployment, version: Version): readonly MovingTag[] => {
  const wanted = requested(stable, version).map((one) => ({
    ...one,
    now: stable.containers.find(({ name }) => name === one.container)?.image ?? '',
  }));
  const same = wanted.filter(({ image, now }) => isMoving(image) && isSameImage(withoutDigest(now), image));
  const changesOther = wanted.some((one) => !same.includes(one) && !isSameImage(one.now, one.image));
  return same
    .filter(({ image }, index) => same.findIndex((other) => isSameImage(other.image, image)) === index)
    .map(({ image }) => ({
      image,
      containers: stable.containers.filter((one) => isSameImage(withoutDigest(one.image), image)),
    }))
    .filter(({ containers }) => !changesOther || containers.some(isPinned));
};

const manifestWith = (manifest: Manifest, replace: (image: string) => string): Manifest => {
  const template = writtenTemplate(manifest);
  const pod = fieldsOf(template['spec']);
  const lists = ['containers', 'initContainers']
    .filter((list) => pod[list] != null)
    .map((list) => [list, items(pod[list]).map((one) => ({ ...one, image: replace(String(one['image'])) }))]);
  const spec = {
    ...fieldsOf(manifest.deployment['spec']),
    template: { ...template, spec: { ...pod, ...Object.fromEntries(lists) } },
  };
  return { ...manifest, deployment: { ...manifest.deployment, spec: toJson(spec) } };
};

/** Every container that uses the tag gets the digest, as it would get the new build from `kubectl rollout restart`. */
export const withDigest = (stable: Deployment, version: Version, tag: MovingTag, digest: string): Version => {
  const replace = (image: string): string => (isSameImage(image, tag.image) ? `${image}@${digest}` : image);
  const named = requested(stable, version);
  const others = tag.containers.filter(({ name }) => !named.some(({ container }) => container === name));
  const images =
    version.manifest !== null || others.length === 0
      ? version.images
      : [...named, ...others.map(({ name }) => ({ container: name, image: tag.image }))];
  return {
    images: images.map((one) => ({ ...one, image: replace(one.image) })),
    manifest: version.manifest && manifestWith(version.manifest, replace),
  };
};
