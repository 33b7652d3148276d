const DOCKER_HUB_HOST = 'docker.io';

/**
 * Expands an image reference to its canonical form: `nginx` becomes `docker.io/library/nginx:latest`. If there is a
 * digest, the tag is dropped. The rules follow ParseDockerRef in github.com/distribution/reference v0.6.0,
 * normalize.go.
 */
export const normalizeImageName = (image: string): string => {
  const [name = '', digest] = image.split('@', 2);
  const slashIndex = name.indexOf('/');
  const firstSegment = name.slice(0, Math.max(0, slashIndex));
  const isHost =
    firstSegment === 'localhost' || /[.:]/.test(firstSegment) || firstSegment !== firstSegment.toLowerCase();
  const host = !isHost || firstSegment === 'index.docker.io' ? DOCKER_HUB_HOST : firstSegment;
  const rest = isHost ? name.slice(slashIndex + 1) : name;
  const path = host === DOCKER_HUB_HOST && !rest.includes('/') ? `library/${rest}` : rest;
  const tag = /:[^/:]*$/.exec(path)?.[0] ?? '';
  const repository = `${host}/${path.slice(0, path.length - tag.length)}`;
  if (digest !== undefined) return `${repository}@${digest}`;
  return `${repository}${tag === '' ? ':latest' : tag}`;
};

/** Matches tags that are conventionally pushed again for every build, and so do not identify one build. */
const MOVING_TAG = /:(latest|main|master|develop|dev|edge|nightly|stable|staging|prod|production)$/;

/** True if the image has a tag that usually moves, such as `latest`, or has neither a tag nor a digest. */
export const hasMovingTag = (image: string): boolean => MOVING_TAG.test(normalizeImageName(image));

export const withoutImageDigest = (image: string): string => image.replace(/@.*/, '');

/** Returns the image's registry and repository, without the tag and digest. */
export const getImageRepository = (image: string): string => normalizeImageName(image).replace(/(@|:[^:/]*$).*/, '');

/**
 * Compares two image references after normalising them, because charts and admission webhooks may spell the same image
 * differently.
 */
export const isSameImage = (a: string | undefined, b: string | undefined): boolean =>
  a === b || (a !== undefined && b !== undefined && normalizeImageName(a) === normalizeImageName(b));

/**
 * Removes the tag and digest from an image reference. The remaining name is not normalised, so that Docker Hub's short
 * names such as `nginx` stay short.
 */
export const stripImageTagAndDigest = (image: string): string => image.replace(/@.*/, '').replace(/:[^:/]*$/, '');
