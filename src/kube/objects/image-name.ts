const HUB = 'docker.io';

/**
 * What a reference means, whichever way it is written: `nginx` is `docker.io/library/nginx:latest`, and beside a digest a
 * tag says nothing. The rules are those of ParseDockerRef in github.com/distribution/reference v0.6.0, normalize.go.
 */
export const wholeName = (image: string): string => {
  const [name = '', digest] = image.split('@', 2);
  const slash = name.indexOf('/');
  const first = name.slice(0, Math.max(0, slash));
  const isHost = first === 'localhost' || /[.:]/.test(first) || first !== first.toLowerCase();
  const host = !isHost || first === 'index.docker.io' ? HUB : first;
  const rest = isHost ? name.slice(slash + 1) : name;
  const path = host === HUB && !rest.includes('/') ? `library/${rest}` : rest;
  const tag = /:[^/:]*$/.exec(path)?.[0] ?? '';
  const repository = `${host}/${path.slice(0, path.length - tag.length)}`;
  return digest === undefined ? `${repository}${tag === '' ? ':latest' : tag}` : `${repository}@${digest}`;
};

/** By habit these are pushed again for each build, so that their name does not tell one. */
const MOVING = /:(latest|main|master|develop|dev|edge|nightly|stable|staging|prod|production)$/;

/** Whether the image goes by a tag that usually moves, or by none. */
export const isMoving = (image: string): boolean => MOVING.test(wholeName(image));

export const withoutDigest = (image: string): string => image.replace(/@.*/, '');

/** Without tag and digest. */
export const repositoryOf = (image: string): string => wholeName(image).replace(/(@|:[^:/]*$).*/, '');

/** Whether two references name the same image: others (charts, webhooks) may spell it in their own way. */
export const isSameImage = (one: string | undefined, other: string | undefined): boolean =>
  one === other || (one !== undefined && other !== undefined && wholeName(one) === wholeName(other));
