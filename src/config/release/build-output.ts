import { fieldsOf, isFields, listOf, textOf } from '../../util/shape.ts';

/**
 * Images in the JSON that build tools print, as `IMAGE` or `CONTAINER=IMAGE`; null: there is none in it.
 *
 * - `json` of docker/metadata-action has `tags`: https://github.com/docker/metadata-action#outputs
 * - `metadata` of docker/build-push-action has `image.name`, several with commas, and `containerimage.digest`:
 *   https://docs.docker.com/reference/cli/docker/buildx/build/#metadata-file
 * - that of docker/bake-action has the same for each target: https://docs.docker.com/reference/cli/docker/buildx/bake/#metadata-file
 * - a map from containers to images is what people write themselves.
 */
export const imagesInJson = (text: string): readonly string[] | null => {
  const content = parsed(text);
  if (!isFields(content)) return null;
  const own = built(content);
  if (own !== null) return own;
  const members = Object.entries(content).map(([name, value]) => ({ name, images: textOf(value) ?? built(value) }));
  const named = members.flatMap(({ name, images }) => {
    // Of one target the name says nothing: it may be `default`.
    const isOnly = members.length === 1 && typeof images !== 'string';
    return (typeof images === 'string' ? [images] : (images ?? [])).map((one) => (isOnly ? one : `${name}=${one}`));
  });
  return named.length === 0 ? null : named;
};

const parsed = (text: string): unknown => {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
};

const built = (value: unknown): readonly string[] | null => {
  const { tags, 'image.name': names, 'containerimage.digest': digest } = fieldsOf(value);
  const pushed = listOf(tags).flatMap((tag) => textOf(tag) ?? []);
  if (pushed.length > 0) return pushed;
  const mark = textOf(digest) === null ? '' : `@${textOf(digest)}`;
  return (
    textOf(names)
      ?.split(',')
      .map((name) => `${name.trim()}${mark}`) ?? null
  );
};
