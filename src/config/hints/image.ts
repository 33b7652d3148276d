import { describeLikelyImageMistake } from '../../base/kube/unlikely-image.ts';
import { describeUnexpandedVariable, quoteUserValue } from '../text/words.ts';

// These patterns follow the image reference grammar, `[domain/]path[:tag][@digest]`, from
// https://github.com/distribution/reference/blob/main/reference.go
const DOMAIN_PATTERN = String.raw`(?:[A-Za-z0-9](?:[A-Za-z0-9.-]*[A-Za-z0-9])?|\[[0-9A-Fa-f:]+\])(?::\d+)?/`;
const PATH_SEGMENT_PATTERN = String.raw`[a-z0-9]+(?:(?:\.|_|__|-+)[a-z0-9]+)*`;
const TAG_PATTERN = ':[A-Za-z0-9_][A-Za-z0-9._-]{0,127}';
const DIGEST_PATTERN = '@[A-Za-z][A-Za-z0-9]*(?:[+._-][A-Za-z][A-Za-z0-9]*)*:[0-9A-Fa-f]{32,}';
const IMAGE_REFERENCE = new RegExp(
  `^(?:${DOMAIN_PATTERN})?${PATH_SEGMENT_PATTERN}(?:/${PATH_SEGMENT_PATTERN})*(?:${TAG_PATTERN})?(?:${DIGEST_PATTERN})?$`,
);
const MAX_IMAGE_LENGTH = 1_024;

const isImageReference = (image: string): boolean => IMAGE_REFERENCE.test(image);

/**
 * Matches a digest without a repository. It needs its own check, because `sha256:…` would parse as a tag of the
 * repository `sha256`. The reference grammar also rejects a repository name of 64 hex digits.
 */
const BARE_DIGEST = /^(?:sha256:)?[0-9a-f]{64}$/;

/** Patterns for an invalid image that a variable explains, because it is empty or was not substituted. */
const VARIABLE_MISTAKES: readonly (readonly [pattern: RegExp, advice: string])[] = [
  [/<[^<>]+>|#\{\w+\}#?/, 'The placeholder was not substituted. Use the value or a workflow expression'],
  [/:[-.][\w.-]*$/, 'Tags cannot start with `-` or `.`. A variable before it is probably empty'],
  [
    /^[\w-]+(?:\.[\w-]+)+(?::\d+)?\/+[:@]/,
    'The repository name after the registry is empty. Check that its variables are set',
  ],
  [/[^:/]\/\//, 'A path segment between two `/` is empty. Check that its variable is set'],
  [
    /^\//,
    'The registry before the first `/` is empty. Check that its variable is set. GitHub does not pass outputs that contain a secret to other jobs',
  ],
  // The digest is empty if the build step did not push the image:
  // https://github.com/docker/build-push-action/issues/1009
  [
    /[^:@]@(?:sha256:)?$/,
    'The digest after `@` is empty. A build only outputs a digest when it pushes the image (`push: true`)',
  ],
  [/[^:@]:$/, 'The tag after `:` is empty. Check that its variable is set'],
];

/** Explains why the text is not a valid image reference. Returns null if it is valid. */
export const findImageProblem = (image: string): string | null => {
  if (image === '') return 'The image is empty';
  if (image.length > MAX_IMAGE_LENGTH) return `${quoteUserValue(image)} is longer than ${MAX_IMAGE_LENGTH} characters`;
  if (BARE_DIGEST.test(image))
    return `${quoteUserValue(image)} is a bare digest or a local image ID. Use the repository and the digest printed by the push, such as \`ghcr.io/acme/checkout@sha256:…\``;
  if (isImageReference(image)) return null;
  const advice = describeUnexpandedVariable(image) ?? VARIABLE_MISTAKES.find(([pattern]) => pattern.test(image))?.[1];
  if (advice !== undefined) return `Invalid image ${quoteUserValue(image)}. ${advice}`;
  const hint = describeLikelyImageMistake(image);
  if (hint !== null) return `${quoteUserValue(image)} ${hint}`;
  const lowerCaseImage = lowerCaseImageRepository(image);
  if (lowerCaseImage !== image)
    return `Invalid image ${quoteUserValue(image)}. Repository names must be lowercase. Did you mean ${quoteUserValue(lowerCaseImage)}?`;
  return `Invalid image ${quoteUserValue(image)}. Use the form \`ghcr.io/acme/checkout:1.4.2\` or \`ghcr.io/acme/checkout@sha256:…\`, with one image per line`;
};

/**
 * Lowercases an image's repository if that makes it valid. `migrate` writes `github.repository` into an image, which
 * keeps the owner's capitals, but registries only accept lowercase.
 */
export const lowerCaseImageRepository = (image: string): string => {
  const tagStart = image.search(/(?::[^/]*|@.*)$/);
  const lowerCaseImage =
    tagStart < 0 ? image.toLowerCase() : image.slice(0, tagStart).toLowerCase() + image.slice(tagStart);
  return !isImageReference(image) && isImageReference(lowerCaseImage) ? lowerCaseImage : image;
};

/**
 * Returns a warning for an image reference that is valid but probably a mistake, or null. The image is still released
 * as written.
 */
export const findImageWarning = (image: string): string | null => {
  const hint = findImageProblem(image) === null ? describeLikelyImageMistake(image) : null;
  return hint === null ? null : `${quoteUserValue(image)} ${hint}`;
};
