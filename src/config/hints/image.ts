import { unlikelyImage } from '../../kube/objects/unlikely-image.ts';
import { quote, unfilled } from '../text/words.ts';

// https://github.com/distribution/reference/blob/main/reference.go: [domain/]path[:tag][@digest]
const DOMAIN = String.raw`(?:[A-Za-z0-9](?:[A-Za-z0-9.-]*[A-Za-z0-9])?|\[[0-9A-Fa-f:]+\])(?::\d+)?/`;
const PART = String.raw`[a-z0-9]+(?:(?:\.|_|__|-+)[a-z0-9]+)*`;
const TAG = ':[A-Za-z0-9_][A-Za-z0-9._-]{0,127}';
const DIGEST = '@[A-Za-z][A-Za-z0-9]*(?:[+._-][A-Za-z][A-Za-z0-9]*)*:[0-9A-Fa-f]{32,}';
const REFERENCE = new RegExp(`^(?:${DOMAIN})?${PART}(?:/${PART})*(?:${TAG})?(?:${DIGEST})?$`);
const LONGEST = 1_024;

export const isReference = (image: string): boolean => REFERENCE.test(image);

/**
 * `sha256:…` would parse as a tag of the repository `sha256`. The same grammar rejects a repository name of 64 hex
 * digits.
 */
const DIGEST_ALONE = /^(?:sha256:)?[0-9a-f]{64}$/;
/** What `${{ … }}` gives for them: actions/runner, Expressions2/EvaluationResult.cs, ConvertToString. */
export const LIST_AS_TEXT = /^(?:Array|Object)$/;

interface Typo {
  readonly found: RegExp;
  readonly why: (image: string) => string;
}

const saying = (found: RegExp, why: string): Typo => ({ found, why: () => why });

/** Mistakes that can be diagnosed from the reference alone. The first match wins. */
const TYPOS: readonly Typo[] = [
  saying(
    // https://github.com/kodermax/kubectl-aws-eks/issues/33
    /\*\*\*/,
    '`***` is a masked secret copied from a log. Use the same expression as the build step',
  ),
  saying(
    // Several images have a `/`, a `:` or a `=` in each.
    /^[^\s:]+(?::\d+\/[^\s:]+)?:[^\s:/=]+(?:\s+[^\s:/=]+)+$/,
    'Tags cannot contain spaces. For a GitHub release, use its git tag (`github.ref_name` or `github.event.release.tag_name`) instead of its title. Put multiple images on separate lines',
  ),
  saying(/<[^<>]+>|#\{\w+\}#?/, 'The placeholder was not substituted. Use the value or a workflow expression'),
  saying(/\s/, 'Image references cannot contain spaces. Put multiple images on separate lines'),
  {
    found: /:[-.][\w.-]*$/,
    why: (image) =>
      `Tags cannot start with ${quote(image.replace(/^.*:(.).*$/, '$1'))}. A variable before it is probably empty`,
  },
  saying(
    /^[\w-]+(?:\.[\w-]+)+(?::\d+)?\/+[:@]/,
    'The repository name after the registry is empty. Check that its variables are set',
  ),
  {
    found: /[^/:]\/+[:@][^/]+$/,
    why: (image) =>
      `There is an extra \`/\` before the tag. Did you mean ${quote(image.replace(/\/+([:@][^/]+)$/, '$1'))}?`,
  },
  saying(/[^:/]\/\//, 'A path segment between two `/` is empty. Check that its variable is set'),
  {
    found: /:[\w.-]+\+[\w.+-]*$/,
    why: (image) =>
      `Tags cannot contain \`+\`. Use the tag that was pushed, probably ${quote(image.slice(image.lastIndexOf(':') + 1).replaceAll('+', '-'))}`,
  },
];

const ALONE: readonly Typo[] = [
  {
    // Builders print the ID so, and a digest with its `sha256:`: https://github.com/buildpacks/pack/issues/410
    found: /^[0-9a-f]{64}$/,
    why: () =>
      'is a bare digest or a local image ID, which a cluster cannot pull. Use the repository and the digest printed by the push, such as `ghcr.io/acme/checkout@sha256:…`',
  },
  {
    found: DIGEST_ALONE,
    why: () => 'is a bare digest. Add the repository, such as `ghcr.io/acme/checkout@sha256:…`',
  },
  {
    found: LIST_AS_TEXT,
    why: () => 'is how GitHub renders an array or object. Wrap the expression in `toJSON(…)`, or select one value',
  },
];

/** Why an image reference cannot be one; null when it can. */
export const imageProblem = (image: string): string | null => {
  if (image === '') return 'The image is empty';
  const variable = unfilled(image);
  const small = image.includes(',,}') ? '. The action lowercases repository names itself' : '';
  if (variable !== null) return `Invalid image ${quote(image)}. ${variable}${small}`;
  const typo = TYPOS.find(({ found }) => found.test(image));
  if (typo !== undefined) return `Invalid image ${quote(image)}. ${typo.why(image)}`;
  if (image.length > LONGEST) return `${quote(image)} is longer than ${LONGEST} characters`;
  const alone = ALONE.find(({ found }) => found.test(image));
  if (alone !== undefined) return `${quote(image)} ${alone.why(image)}`;
  if (image.startsWith('/'))
    return `Invalid image ${quote(image)}. The registry before the first \`/\` is empty. Check that its variable is set. GitHub does not pass outputs that contain a secret to other jobs`;
  if (isReference(image)) return null;
  const hint = unlikelyImage(image);
  return hint === null ? formProblem(image) : `${quote(image)} ${hint}`;
};

/** A valid reference that is probably a mistake is released as written; null: nothing suggests one. */
export const imageWarning = (image: string): string | null => {
  const hint = imageProblem(image) === null ? unlikelyImage(image) : null;
  return hint === null ? null : `${quote(image)} ${hint}`;
};

const formProblem = (image: string): string => {
  // https://github.com/docker/build-push-action/issues/1009
  if (/[^:@]@(?:sha256:)?$/.test(image))
    return `Invalid image ${quote(image)}. The digest after \`@\` is empty. A build only outputs a digest when it pushes the image (\`push: true\`)`;
  if (/[^:@][:@]$/.test(image))
    return `Invalid image ${quote(image)}. The tag after \`:\` is empty. Check that its variable is set`;
  const lower = withLowerCase(image);
  if (lower !== image)
    return `Invalid image ${quote(image)}. Repository names must be lowercase. Did you mean ${quote(lower)}?`;
  // An output `tags` has whole images: https://github.com/nipreps/fmripost-aroma/issues/53
  const whole = /^[^:]+(?::\d+\/[^:]+)?:(?!\d+\/)([^:]+\/.+:.+)$/.exec(image)?.[1];
  if (whole !== undefined && isReference(whole))
    return `Invalid image ${quote(image)}. The tag is itself a full image reference. Use ${quote(whole)}`;
  if (/\/[^/:@]+:[^/:@]+:[^/:@]+$/.test(image))
    return `Invalid image ${quote(image)}. It has two tags. Check whether the variable before the last \`:\` already includes one`;
  // The first `:` of `localhost:5000/checkout` begins a port.
  const tag = /:([^:]*\/[^:]*)$/.exec(image)?.[1];
  if (tag !== undefined && (!/^\d+\//.test(tag) || image.slice(0, -tag.length).includes('/'))) {
    const pushed = tag.replace(/^refs\/(?:heads|tags)\//, '').replaceAll('/', '-');
    // `github.ref_name` of a pull request.
    const known = /^\d+\/merge$/.test(tag) ? `pr-${tag.replace('/merge', '')}` : pushed;
    return `Invalid image ${quote(image)}. Tags cannot contain \`/\`. Use the tag that was pushed, probably ${quote(known)}`;
  }
  return `Invalid image ${quote(image)}. Use the form \`ghcr.io/acme/checkout:1.4.2\``;
};

/** `github.repository` keeps the owner's capitalisation, but registries only accept lowercase. */
export const withLowerCase = (image: string): string => {
  const cut = image.search(/(?::[^/]*|@.*)$/);
  const lower = cut < 0 ? image.toLowerCase() : image.slice(0, cut).toLowerCase() + image.slice(cut);
  return !isReference(image) && isReference(lower) ? lower : image;
};
