import { getImageRepository, normalizeImageName } from '../../base/kube/image-name.ts';
import type { ImageChange } from '../../base/model/spec.ts';
import { findImageProblem, findImageWarning, lowerCaseImageRepository } from '../hints/image.ts';
import { findObjectNameProblem } from '../text/names.ts';
import type { ConfigReporter, ReportError } from '../text/reporter.ts';
import { splitOnCommasAndLines, type TextPart, type Tree } from '../text/tree.ts';
import { quoteUserValue } from '../text/words.ts';

const readImageEntry = (part: TextPart, report: ReportError): ImageChange | null => {
  const equalsIndex = part.text.indexOf('=');
  const container = equalsIndex < 0 ? null : part.text.slice(0, equalsIndex).trim();
  const image = lowerCaseImageRepository(part.text.slice(equalsIndex + 1).trim());
  const containerError = container === null ? null : findObjectNameProblem(container, 'label');
  const imageError = findImageProblem(image);
  if (containerError !== null)
    report(part.place, `Invalid container name. Write one \`container=image\` per line. ${containerError}`);
  if (imageError !== null) report(part.place, imageError);
  return containerError === null && imageError === null ? { container, image } : null;
};

/**
 * Parses the `image` input, which is one image, several tags of one image, or a `container=image` on each line. Reports
 * every error, and returns null if there is any.
 */
export const readImageInput = (
  tree: Tree,
  { report, warn }: Pick<ConfigReporter, 'report' | 'warn'>,
): readonly ImageChange[] | null => {
  const parts = splitOnCommasAndLines(tree);
  if (parts.length === 0) {
    report(tree.place, 'The image is empty');
    return null;
  }
  const entries = parts.map((textPart) => ({ textPart, image: readImageEntry(textPart, report) }));
  const images = entries.flatMap(({ image }) => image ?? []);
  for (const warning of images.flatMap(({ image }) => findImageWarning(image) ?? []))
    warn('image-name-suspect', warning);
  if (images.length !== parts.length) {
    // Images without a container name are only reported if another line has `container=`. If no line has it, the lines
    // may be several tags of one image, which is valid.
    if (parts.some(({ text }) => text.includes('='))) reportAmbiguousContainers(entries, report);
    return null;
  }
  for (const { image } of images)
    if (/:[^/]*[-_.]$/.test(image)) warn('image-tag-truncated', describeTruncatedTag(image));
  const unnamedImages = images.filter(({ container }) => container === null).map(({ image }) => image);
  if (unnamedImages.length === images.length && unnamedImages.length > 1) {
    const selectedImages = selectOneTagPerRepository(unnamedImages, warn);
    if (selectedImages === null)
      report(tree.place, '`image` lists two digests for one image. Keep only the one to release');
    return selectedImages;
  }
  return reportAmbiguousContainers(entries, report) ? null : images;
};

/**
 * Builds the warning for a tag such as `sha-`, whose variable was probably empty. It is not an error, because the build
 * may have pushed that same tag.
 */
const describeTruncatedTag = (image: string): string =>
  `The tag of ${quoteUserValue(image)} ends with ${quoteUserValue(image.slice(-1))}. Check whether a variable after it is empty`;

/**
 * Keeps one image reference for each repository, preferring digests and tags that are unlikely to move. Each is later
 * assigned to the container that already uses its repository. Returns null if one repository has two digests.
 */
const selectOneTagPerRepository = (
  images: readonly string[],
  warn: ConfigReporter['warn'],
): readonly ImageChange[] | null => {
  const groups = Map.groupBy(images, getImageRepository);
  if (![...groups.values()].every(areTagsOfOneImage)) return null;
  const selectedImages = [...groups.values()].map((tags) => {
    const image = selectMostImmutableTag(tags);
    if (tags.length > 1)
      warn(
        'image-several-tags',
        `\`image\` lists ${tags.length} tags of one image. Releasing ${quoteUserValue(image)}, which stable will also use. To choose another tag, list only that one`,
      );
    return image;
  });
  warnOfSameNamedImages(selectedImages, warn);
  return selectedImages.map((image) => ({ container: null, image }));
};

/**
 * Warns if images from different repositories have the same last path segment but different tags. They are treated as
 * copies of one image in several registries, but may be different builds.
 */
const warnOfSameNamedImages = (images: readonly string[], warn: ConfigReporter['warn']): void => {
  const getTagOrDigest = (image: string): string => normalizeImageName(image).slice(getImageRepository(image).length);
  for (const sameNamedImages of Map.groupBy(images, (image) => getImageRepository(image).split('/').at(-1)).values())
    if (new Set(sameNamedImages.map(getTagOrDigest)).size > 1)
      warn(
        'image-same-name',
        `${sameNamedImages.map(quoteUserValue).join(' and ')} have the same name but different versions. Only images from a repository that a container already uses are released. Use \`container=image\` to choose`,
      );
};

interface ImageEntry {
  readonly textPart: TextPart;
  readonly image: ImageChange | null;
}

/**
 * Reports a container with two images, and images that lack a container name when there are several. Returns true if it
 * reported anything.
 */
const reportAmbiguousContainers = (entries: readonly ImageEntry[], report: ReportError): boolean => {
  const seenContainers = new Set<string>();
  let hasReported = false;
  for (const { textPart, image } of entries) {
    if (image === null) continue;
    const { container } = image;
    if (container === null && entries.length > 1) {
      report(
        textPart.place,
        `${quoteUserValue(textPart.text)} needs a container name, because there are multiple images. Use \`container=image\`. If one image was pushed to several registries, list only the one that the cluster pulls from`,
      );
      hasReported = true;
    }
    if (container === null) continue;
    if (seenContainers.has(container)) {
      report(textPart.place, `Container ${quoteUserValue(container)} has two images`);
      hasReported = true;
    }
    seenContainers.add(container);
  }
  return hasReported;
};

const getImageDigest = (image: string): string | null => /@(.*)$/.exec(image)?.[1] ?? null;
const getImageTag = (image: string): string => /:([^/:]*)$/.exec(image.replace(/@.*$/, ''))?.[1] ?? 'latest';

/**
 * Returns true if all references have the same repository and no conflicting digests, like the `tags` output of
 * docker/metadata-action: https://github.com/docker/metadata-action#outputs
 */
const areTagsOfOneImage = (images: readonly string[]): boolean => {
  const digests = images.flatMap((image) => getImageDigest(image) ?? []);
  return new Set(images.map(getImageRepository)).size === 1 && new Set(digests).size <= 1;
};

/**
 * Predicates that rank image references, from a digest down to the tags most likely to move. If `image` lists several
 * tags of one image, the best-ranked is released, so that pods that start later pull the same image.
 */
const TAG_PREFERENCES: readonly ((image: string) => boolean)[] = [
  (image) => getImageDigest(image) !== null,
  // Matches a tag that ends in a commit hash, such as `sha-860c190` or the full hash.
  (image) => /(?:^|[-_.])(?=[a-f]*\d)[0-9a-f]{7,40}$/.test(getImageTag(image)),
  (image) => /^v?\d+\.\d+\.\d+/.test(getImageTag(image)),
  (image) => getImageTag(image) !== 'latest',
];

const selectMostImmutableTag = (images: readonly string[]): string => {
  for (const isPreferred of TAG_PREFERENCES) {
    const preferredImage = images.find(isPreferred);
    if (preferredImage !== undefined) return preferredImage;
  }
  return images[0] ?? '';
};
