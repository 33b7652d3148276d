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

export const isImageReference = (image: string): boolean => IMAGE_REFERENCE.test(image);

/**
 * Matches a digest without a repository. It needs its own check, because `sha256:…` would parse as a tag of the
 * repository `sha256`. The reference grammar also rejects a repository name of 64 hex digits.
 */
const BARE_DIGEST = /^(?:sha256:)?[0-9a-f]{64}$/;
/**
 * Matches the text that a `${{ … }}` expression produces for an array or object. Source: actions/runner,
 * Expressions2/EvaluationResult.cs, ConvertToString.
 */
export const STRINGIFIED_ARRAY_OR_OBJECT = /^(?:Array|Object)$/;

interface ImageMistake {
  readonly pattern: RegExp;
  readonly explain: (image: string) => string;
}

const defineImageMistake = (pattern: RegExp, message: string): ImageMistake => ({ pattern, explain: () => message });

/** Common mistakes that can be diagnosed from the image reference alone. The first match wins. */
const IMAGE_MISTAKES: readonly ImageMistake[] = [
  defineImageMistake(
    // Users sometimes copy an image name from a log, in which GitHub masked a secret as `***`:
    // https://github.com/kodermax/kubectl-aws-eks/issues/33
    /\*\*\*/,
    '`***` is a masked secret copied from a log. Use the same expression as the build step',
  ),
  defineImageMistake(
    // Matches an image reference whose tag contains spaces, such as `web:First release`. A space-separated list of
    // images does not match, because the later images contain a `/`, `:` or `=`.
    /^[^\s:]+(?::\d+\/[^\s:]+)?:[^\s:/=]+(?:\s+[^\s:/=]+)+$/,
    'Tags cannot contain spaces. For a GitHub release, use its git tag (`github.ref_name` or `github.event.release.tag_name`) instead of its title. Put multiple images on separate lines',
  ),
  defineImageMistake(
    /<[^<>]+>|#\{\w+\}#?/,
    'The placeholder was not substituted. Use the value or a workflow expression',
  ),
  defineImageMistake(/\s/, 'Image references cannot contain spaces. Put multiple images on separate lines'),
  {
    pattern: /:[-.][\w.-]*$/,
    explain: (image) =>
      `Tags cannot start with ${quoteUserValue(image.replace(/^.*:(.).*$/, '$1'))}. A variable before it is probably empty`,
  },
  defineImageMistake(
    /^[\w-]+(?:\.[\w-]+)+(?::\d+)?\/+[:@]/,
    'The repository name after the registry is empty. Check that its variables are set',
  ),
  {
    pattern: /[^/:]\/+[:@][^/]+$/,
    explain: (image) =>
      `There is an extra \`/\` before the tag. Did you mean ${quoteUserValue(image.replace(/\/+([:@][^/]+)$/, '$1'))}?`,
  },
  defineImageMistake(/[^:/]\/\//, 'A path segment between two `/` is empty. Check that its variable is set'),
  {
    pattern: /:[\w.-]+\+[\w.+-]*$/,
    explain: (image) =>
      `Tags cannot contain \`+\`. Use the tag that was pushed, probably ${quoteUserValue(image.slice(image.lastIndexOf(':') + 1).replaceAll('+', '-'))}`,
  },
];

const NON_IMAGE_VALUES: readonly ImageMistake[] = [
  {
    // Image builders print a local image ID as bare hex digits, but a digest with the `sha256:` prefix:
    // https://github.com/buildpacks/pack/issues/410
    pattern: /^[0-9a-f]{64}$/,
    explain: () =>
      'is a bare digest or a local image ID, which a cluster cannot pull. Use the repository and the digest printed by the push, such as `ghcr.io/acme/checkout@sha256:…`',
  },
  {
    pattern: BARE_DIGEST,
    explain: () => 'is a bare digest. Add the repository, such as `ghcr.io/acme/checkout@sha256:…`',
  },
  {
    pattern: STRINGIFIED_ARRAY_OR_OBJECT,
    explain: () => 'is how GitHub renders an array or object. Wrap the expression in `toJSON(…)`, or select one value',
  },
];

/** Explains why the text is not a valid image reference. Returns null if it is valid. */
export const findImageProblem = (image: string): string | null => {
  if (image === '') return 'The image is empty';
  const variableHint = describeUnexpandedVariable(image);
  const lowerCaseHint = image.includes(',,}') ? '. The action lowercases repository names itself' : '';
  if (variableHint !== null) return `Invalid image ${quoteUserValue(image)}. ${variableHint}${lowerCaseHint}`;
  const mistake = IMAGE_MISTAKES.find(({ pattern }) => pattern.test(image));
  if (mistake !== undefined) return `Invalid image ${quoteUserValue(image)}. ${mistake.explain(image)}`;
  if (image.length > MAX_IMAGE_LENGTH) return `${quoteUserValue(image)} is longer than ${MAX_IMAGE_LENGTH} characters`;
  const nonImageValue = NON_IMAGE_VALUES.find(({ pattern }) => pattern.test(image));
  if (nonImageValue !== undefined) return `${quoteUserValue(image)} ${nonImageValue.explain(image)}`;
  if (image.startsWith('/'))
    return `Invalid image ${quoteUserValue(image)}. The registry before the first \`/\` is empty. Check that its variable is set. GitHub does not pass outputs that contain a secret to other jobs`;
  if (isImageReference(image)) return null;
  const hint = describeLikelyImageMistake(image);
  return hint === null ? describeMalformedImage(image) : `${quoteUserValue(image)} ${hint}`;
};

/**
 * Returns a warning for an image reference that is valid but probably a mistake, or null. The image is still released
 * as written.
 */
export const findImageWarning = (image: string): string | null => {
  const hint = findImageProblem(image) === null ? describeLikelyImageMistake(image) : null;
  return hint === null ? null : `${quoteUserValue(image)} ${hint}`;
};

const describeMalformedImage = (image: string): string => {
  // The digest is empty if the build step did not push the image:
  // https://github.com/docker/build-push-action/issues/1009
  if (/[^:@]@(?:sha256:)?$/.test(image))
    return `Invalid image ${quoteUserValue(image)}. The digest after \`@\` is empty. A build only outputs a digest when it pushes the image (\`push: true\`)`;
  if (/[^:@][:@]$/.test(image))
    return `Invalid image ${quoteUserValue(image)}. The tag after \`:\` is empty. Check that its variable is set`;
  const lowerCaseImage = lowerCaseImageRepository(image);
  if (lowerCaseImage !== image)
    return `Invalid image ${quoteUserValue(image)}. Repository names must be lowercase. Did you mean ${quoteUserValue(lowerCaseImage)}?`;
  // A build step's `tags` output holds full image references, which users mistakenly put after the `:` as a tag:
  // https://github.com/nipreps/fmripost-aroma/issues/53
  const nestedReference = /^[^:]+(?::\d+\/[^:]+)?:(?!\d+\/)([^:]+\/.+:.+)$/.exec(image)?.[1];
  if (nestedReference !== undefined && isImageReference(nestedReference))
    return `Invalid image ${quoteUserValue(image)}. The tag is itself a full image reference. Use ${quoteUserValue(nestedReference)}`;
  if (/\/[^/:@]+:[^/:@]+:[^/:@]+$/.test(image))
    return `Invalid image ${quoteUserValue(image)}. It has two tags. Check whether the variable before the last \`:\` already includes one`;
  // A tag cannot contain `/`. The `:` in `localhost:5000/checkout` starts a port and not a tag, so it is excluded.
  const tag = /:([^:]*\/[^:]*)$/.exec(image)?.[1];
  if (tag !== undefined && (!/^\d+\//.test(tag) || image.slice(0, -tag.length).includes('/'))) {
    const sanitisedTag = tag.replace(/^refs\/(?:heads|tags)\//, '').replaceAll('/', '-');
    // For a pull request, `github.ref_name` is `<number>/merge`, and the pushed tag is usually `pr-<number>`.
    const likelyTag = /^\d+\/merge$/.test(tag) ? `pr-${tag.replace('/merge', '')}` : sanitisedTag;
    return `Invalid image ${quoteUserValue(image)}. Tags cannot contain \`/\`. Use the tag that was pushed, probably ${quoteUserValue(likelyTag)}`;
  }
  return `Invalid image ${quoteUserValue(image)}. Use the form \`ghcr.io/acme/checkout:1.4.2\``;
};

/**
 * Lowercases an image's repository if that makes it valid. `github.repository` keeps the owner's capitalisation, but
 * registries only accept lowercase.
 */
export const lowerCaseImageRepository = (image: string): string => {
  const tagStart = image.search(/(?::[^/]*|@.*)$/);
  const lowerCaseImage =
    tagStart < 0 ? image.toLowerCase() : image.slice(0, tagStart).toLowerCase() + image.slice(tagStart);
  return !isImageReference(image) && isImageReference(lowerCaseImage) ? lowerCaseImage : image;
};
