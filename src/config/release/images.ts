import { repositoryOf, wholeName } from '../../kube/objects/image-name.ts';
import type { ImageChange } from '../../rollout/model/spec.ts';
import { imageProblem, imageWarning, isReference, LIST_AS_TEXT, withLowerCase } from '../hints/image.ts';
import { isDnsLabel, nameProblem } from '../text/names.ts';
import { unquoted } from '../text/quotes.ts';
import { type Part, piecesOf, type Reports, type Tree } from '../text/tree.ts';
import { quote } from '../text/words.ts';

/** Image prefixes used by skopeo, Helm, pod status and the ECR login. */
const SCHEME = /^(?:https?|docker|docker-pullable|oci):\/\/(?=[^/])/;

/**
 * An output `digest` begins with `sha256:` by itself: https://github.com/docker/build-push-action/issues/461. Whoever writes
 * that once more, joins it with `:` or has cut it off can only mean the digest.
 */
const withDigest = (image: string): string =>
  isReference(image) ? image : image.replace(/(?:@|[:@](?:sha256:)+)([0-9a-f]{64})$/, '@sha256:$1');

/** Builders print what they have built so: https://github.com/GoogleContainerTools/skaffold/issues/1153 */
const JSON_OBJECT = /^\s*\{\s*"[^"\n]*"\s*:\s*[[{]/;
const FROM_JSON =
  'This is a JSON object, not an image. Extract the image with `fromJSON(…)` in the expression, or with `jq -r` in an earlier step';

type Report = Reports['report'];

/** `deployment/web web=IMAGE` is what `kubectl set image` is given. */
const containerProblem = (container: string, image: string): string => {
  // https://kubectl.docs.kubernetes.io/references/kustomize/kustomization/images/
  if (/^[\w.:-]+(?:\/[\w.:-]+)+$/.test(container) && !/^deploy(?:ments?)?(?:\.apps)?\//i.test(container))
    return `${quote(container)} is not a container name. Unlike in Kustomize, the part before \`=\` names a container, not the old image. Use just ${quote(image)}`;
  const last = container.split(/\s+/).at(-1) ?? '';
  return /\b(?:deploy(?:ments?)?|image)\b.*\s/i.test(container) && isDnsLabel(last)
    ? `${quote(`${container}=${image}`)} includes \`kubectl\` arguments. Use ${quote(`${last}=${image}`)}`
    : `Invalid container name. ${nameProblem(container, 'label')}`;
};

const readLine = (part: Part, report: Report): ImageChange | null => {
  const equals = part.text.indexOf('=');
  const before = equals < 0 ? '' : part.text.slice(0, equals).trim();
  // `*=IMAGE`, as kubectl takes it for all containers: which one runs this image is found as without it.
  const container = equals < 0 || before === '*' ? null : before;
  const written = unquoted(part.text.slice(equals + 1))
    .trim()
    .replace(SCHEME, '');
  const image = LIST_AS_TEXT.test(written) ? written : withLowerCase(withDigest(written));
  const wrongContainer = container === null || isDnsLabel(container) ? null : containerProblem(container, image);
  const wrongImage = imageProblem(image);
  if (wrongContainer !== null) report(part.place, wrongContainer);
  if (wrongImage !== null) report(part.place, wrongImage);
  return wrongContainer === null && wrongImage === null ? { container, image } : null;
};

/** `web: ghcr.io/acme/web:1`, as in a map; a port of the registry has no space before it. */
const asAssigned = ({ text, place }: Part): Part => ({ text: text.replace(/^([a-z0-9-]+):\s+(?=\S+$)/, '$1='), place });

/** `web=IMAGE proxy=IMAGE`, as kubectl takes them, or tags with spaces between them: on one line each is whole by itself. */
const apart = (part: Part): readonly Part[] => {
  const pieces = part.text.split(/\s+/);
  const isNamed = pieces.every((piece) => piece.includes('='));
  const isWhole = (piece: string): boolean =>
    piece.includes(isNamed ? '=' : '/') && isReference(piece.replace(/^[a-z0-9-]+=/, isNamed ? '' : '='));
  return pieces.length > 1 && pieces.every(isWhole) ? pieces.map((text) => ({ ...part, text })) : [part];
};

/** A bare image, several tags of one, or one `container=image` per line. null after reporting every mistake. */
export const readImages = (
  tree: Tree,
  { report, warn }: Pick<Reports, 'report' | 'warn'>,
): readonly ImageChange[] | null => {
  if (tree.kind === 'scalar' && JSON_OBJECT.test(tree.text)) {
    report(tree.place, FROM_JSON);
    return null;
  }
  const parts = piecesOf(tree).map(asAssigned).flatMap(apart);
  if (parts.length === 0) {
    report(tree.place, 'The image is empty');
    return null;
  }
  const read = parts.map((part) => ({ part, image: readLine(part, report) }));
  const images = read.flatMap(({ image }) => image ?? []);
  for (const warning of images.flatMap(({ image }) => imageWarning(image) ?? [])) warn('image-name-suspect', warning);
  if (images.length !== parts.length) {
    // Lines without any container may be tags of one image.
    if (parts.some(({ text }) => text.includes('='))) reportTwice(read, report);
    return null;
  }
  for (const { image } of images) if (/:[^/]*[-_.]$/.test(image)) warn('image-tag-truncated', cutTag(image));
  const bare = images.filter(({ container }) => container === null).map(({ image }) => image);
  if (bare.length === images.length && bare.length > 1) return oneOfEach(bare, warn) ?? twoDigests(tree, report);
  return reportTwice(read, report) ? null : images;
};

/** `sha-` without its commit may have been pushed by the same expression. */
const cutTag = (image: string): string =>
  `The tag of ${quote(image)} ends with ${quote(image.slice(-1))}. Check whether a variable after it is empty`;

const twoDigests = (tree: Tree, report: Report): null => {
  report(tree.place, '`image` lists two digests for one image. Keep only the one to release');
  return null;
};

/** Keeps one image per repository. If several remain, the Deployment's current images decide. */
const oneOfEach = (images: readonly string[], warn: Reports['warn']): readonly ImageChange[] | null => {
  const groups = Map.groupBy(images, repositoryOf);
  if (![...groups.values()].every(isOneImage)) return null;
  const chosen = [...groups.values()].map((tags) => {
    const image = tagToRelease(tags);
    if (tags.length > 1)
      warn(
        'image-several-tags',
        `\`image\` lists ${tags.length} tags of one image. Releasing ${quote(image)}, which stable will also use. To choose another tag, list only that one`,
      );
    return image;
  });
  warnOfSameName(chosen, warn);
  return chosen.map((image) => ({ container: null, image }));
};

/** Images with the same last name are taken for copies in several registries. With different tags they may not be. */
const warnOfSameName = (images: readonly string[], warn: Reports['warn']): void => {
  const versionOf = (image: string): string => wholeName(image).slice(repositoryOf(image).length);
  for (const same of Map.groupBy(images, (image) => repositoryOf(image).split('/').at(-1)).values())
    if (new Set(same.map(versionOf)).size > 1)
      warn(
        'image-same-name',
        `${same.map(quote).join(' and ')} have the same name but different versions. Only images from a repository that a container already uses are released. Use \`container=image\` to choose`,
      );
};

interface ReadLine {
  readonly part: Part;
  readonly image: ImageChange | null;
}

/** Whether anything was reported. */
const reportTwice = (read: readonly ReadLine[], report: Report): boolean => {
  const seen = new Set<string>();
  const wrong = read.filter(({ part, image }) => {
    if (image === null) return false;
    const { container } = image;
    if (container === null && read.length > 1)
      report(
        part.place,
        `${quote(part.text)} needs a container name, because there are multiple images. Use \`container=image\`. If one image was pushed to several registries, list only the one that the cluster pulls from`,
      );
    const isTwice = container !== null && seen.has(container);
    if (isTwice) report(part.place, `Container ${quote(container)} has two images`);
    if (container !== null) seen.add(container);
    return isTwice || (container === null && read.length > 1);
  });
  return wrong.length > 0;
};

const digestOf = (image: string): string | null => /@(.*)$/.exec(image)?.[1] ?? null;
const tagOf = (image: string): string => /:([^/:]*)$/.exec(image.replace(/@.*$/, ''))?.[1] ?? 'latest';

/**
 * Whether they are names of one image, as the output `tags` of docker/metadata-action has them: one repository, and no two
 * digests. https://github.com/docker/metadata-action#outputs
 */
const isOneImage = (images: readonly string[]): boolean => {
  const digests = images.flatMap((image) => digestOf(image) ?? []);
  return new Set(images.map(repositoryOf)).size === 1 && new Set(digests).size <= 1;
};

/** Ordered from immutable to most mutable, because pods that start later must pull the same image. */
const LASTING: readonly ((image: string) => boolean)[] = [
  (image) => digestOf(image) !== null,
  // A commit: `sha-860c190`, or its whole hash.
  (image) => /(?:^|[-_.])(?=[a-f]*\d)[0-9a-f]{7,40}$/.test(tagOf(image)),
  (image) => /^v?\d+\.\d+\.\d+/.test(tagOf(image)),
  (image) => tagOf(image) !== 'latest',
];

const tagToRelease = (images: readonly string[]): string => {
  for (const lasts of LASTING) {
    const found = images.find(lasts);
    if (found !== undefined) return found;
  }
  return images[0] ?? '';
};
