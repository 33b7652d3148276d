import { repositoryOf } from '../../kube/objects/image-name.ts';

const digestOf = (image: string): string | null => /@(.*)$/.exec(image)?.[1] ?? null;
const tagOf = (image: string): string => /:([^/:]*)$/.exec(image.replace(/@.*$/, ''))?.[1] ?? 'latest';

/**
 * Whether they are names of one image, as the output `tags` of docker/metadata-action has them: one repository, and no two
 * digests. https://github.com/docker/metadata-action#outputs
 */
export const isOneImage = (images: readonly string[]): boolean => {
  const digests = images.flatMap((image) => digestOf(image) ?? []);
  return new Set(images.map(repositoryOf)).size === 1 && new Set(digests).size <= 1;
};

/** From what cannot be moved to what is moved by every push: a pod that starts tomorrow must get this image too. */
const LASTING: readonly ((image: string) => boolean)[] = [
  (image) => digestOf(image) !== null,
  // A commit: `sha-860c190`, or its whole hash.
  (image) => /(?:^|[-_.])(?=[a-f]*\d)[0-9a-f]{7,40}$/.test(tagOf(image)),
  (image) => /^v?\d+\.\d+\.\d+/.test(tagOf(image)),
  (image) => tagOf(image) !== 'latest',
];

export const tagToRelease = (images: readonly string[]): string => {
  for (const lasts of LASTING) {
    const found = images.find(lasts);
    if (found !== undefined) return found;
  }
  return images[0] ?? '';
};
