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

/** `sha256:…` would be read as a tag of the repository `sha256`; a repository of 64 such digits is refused by the same file. */
const DIGEST_ALONE = /^(?:sha256:)?[0-9a-f]{64}$/;
/** What `${{ … }}` gives for them: actions/runner, Expressions2/EvaluationResult.cs, ConvertToString. */
export const LIST_AS_TEXT = /^(?:Array|Object)$/;

interface Typo {
  readonly found: RegExp;
  readonly why: (image: string) => string;
}

const saying = (found: RegExp, why: string): Typo => ({ found, why: () => why });

/** Slips of which the image itself tells what happened. The first that is found counts. */
const TYPOS: readonly Typo[] = [
  saying(
    // https://github.com/kodermax/kubectl-aws-eks/issues/33
    /\*\*\*/,
    '`***` is what a log shows in place of a secret: write what the build step has there, with its expression',
  ),
  saying(
    // Several images have a `/`, a `:` or a `=` in each.
    /^[^\s:]+(?::\d+\/[^\s:]+)?:[^\s:/=]+(?:\s+[^\s:/=]+)+$/,
    'a tag has no spaces; the title of a release may have some: take its git tag, `github.ref_name` or `github.event.release.tag_name`; several images go one per line',
  ),
  saying(/<[^<>]+>|#\{\w+\}#?/, 'nothing fills in this placeholder; write the value, or an expression of GitHub'),
  saying(/\s/, 'an image has no spaces; several images go one per line'),
  {
    found: /:[-.][\w.-]*$/,
    why: (image) =>
      `a tag does not begin with ${quote(image.replace(/^.*:(.).*$/, '$1'))}; the variable that stands before it is probably empty`,
  },
  saying(
    /^[\w-]+(?:\.[\w-]+)+(?::\d+)?\/+[:@]/,
    'the name behind the registry is empty; do the variables that belong there exist?',
  ),
  {
    found: /[^/:]\/+[:@][^/]+$/,
    why: (image) =>
      `there is a \`/\` too many before the tag; did you mean ${quote(image.replace(/\/+([:@][^/]+)$/, '$1'))}?`,
  },
  saying(/[^:/]\/\//, 'there is nothing between two `/`; does the variable that belongs there exist?'),
  {
    found: /:[\w.-]+\+[\w.+-]*$/,
    why: (image) =>
      `a tag has no \`+\`; write the tag that was pushed, perhaps ${quote(image.slice(image.lastIndexOf(':') + 1).replaceAll('+', '-'))}`,
  },
];

const ALONE: readonly Typo[] = [
  {
    // Builders print the ID so, and a digest with its `sha256:`: https://github.com/buildpacks/pack/issues/410
    found: /^[0-9a-f]{64}$/,
    why: () =>
      'is a digest alone, or the ID of an image on the runner, by which no cluster can pull it; write the repository and the digest that the push prints: `ghcr.io/acme/checkout@sha256:…`',
  },
  {
    found: DIGEST_ALONE,
    why: () => 'is a digest alone; write its repository before it: `ghcr.io/acme/checkout@sha256:…`',
  },
  {
    found: LIST_AS_TEXT,
    why: () =>
      'is what GitHub makes of a list or an object; write `toJSON(…)` round it in the expression, or take one of its values',
  },
];

/** Why an image reference cannot be one; null when it can. */
export const imageProblem = (image: string): string | null => {
  if (image === '') return 'the image is empty';
  const variable = unfilled(image);
  const small = image.includes(',,}') ? '; a repository is put in lower case here' : '';
  if (variable !== null) return `${quote(image)}: ${variable}${small}`;
  const typo = TYPOS.find(({ found }) => found.test(image));
  if (typo !== undefined) return `${quote(image)}: ${typo.why(image)}`;
  if (image.length > LONGEST) return `${quote(image)} is longer than ${LONGEST} characters`;
  const alone = ALONE.find(({ found }) => found.test(image));
  if (alone !== undefined) return `${quote(image)} ${alone.why(image)}`;
  if (image.startsWith('/'))
    return `${quote(image)}: the registry before the first \`/\` is empty; does the variable that holds it exist? An output that holds a secret reaches no other job`;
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
    return `${quote(image)}: the digest after \`@\` is empty; a build has one only where it pushes the image (\`push: true\`)`;
  if (/[^:@][:@]$/.test(image))
    return `${quote(image)}: the tag after \`:\` is empty; does the variable that holds it exist?`;
  const lower = withLowerCase(image);
  if (lower !== image) return `${quote(image)}: repositories are lower case; did you mean ${quote(lower)}?`;
  // An output `tags` has whole images: https://github.com/nipreps/fmripost-aroma/issues/53
  const whole = /^[^:]+(?::\d+\/[^:]+)?:(?!\d+\/)([^:]+\/.+:.+)$/.exec(image)?.[1];
  if (whole !== undefined && isReference(whole))
    return `${quote(image)}: what stands for the tag is a whole image; write it alone: ${quote(whole)}`;
  if (/\/[^/:@]+:[^/:@]+:[^/:@]+$/.test(image))
    return `${quote(image)}: there are two tags; does the variable before the last \`:\` have one already?`;
  // The first `:` of `localhost:5000/checkout` begins a port.
  const tag = /:([^:]*\/[^:]*)$/.exec(image)?.[1];
  if (tag !== undefined && (!/^\d+\//.test(tag) || image.slice(0, -tag.length).includes('/'))) {
    const pushed = tag.replace(/^refs\/(?:heads|tags)\//, '').replaceAll('/', '-');
    // `github.ref_name` of a pull request.
    const known = /^\d+\/merge$/.test(tag) ? `pr-${tag.replace('/merge', '')}` : pushed;
    return `${quote(image)}: a tag has no \`/\`; write the tag that was pushed, perhaps ${quote(known)}`;
  }
  return `${quote(image)} is not an image; write it like \`ghcr.io/acme/checkout:1.4.2\``;
};

/** `github.repository` has the owner's capitals, which no registry takes: only the small letters can be meant. */
export const withLowerCase = (image: string): string => {
  const cut = image.search(/(?::[^/]*|@.*)$/);
  const lower = cut < 0 ? image.toLowerCase() : image.slice(0, cut).toLowerCase() + image.slice(cut);
  return !isReference(image) && isReference(lower) ? lower : image;
};
