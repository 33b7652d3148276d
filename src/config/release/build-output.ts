// Reads the JSON outputs of image build actions, which users pass directly as `image`.

import { asArray, asRecord, asString, isRecord } from '../../base/util/shape.ts';

/**
 * Extracts images from the JSON that build tools print, as `IMAGE` or `CONTAINER=IMAGE`. Returns null if it has none.
 * These formats are supported:
 *
 * - The `json` output of docker/metadata-action, which has `tags`: https://github.com/docker/metadata-action#outputs
 * - The `metadata` output of docker/build-push-action, which has a comma-separated `image.name` and
 * `containerimage.digest`: https://docs.docker.com/reference/cli/docker/buildx/build/#metadata-file
 * - The `metadata` output of docker/bake-action, which has the same fields for each target:
 * https://docs.docker.com/reference/cli/docker/buildx/bake/#metadata-file
 * - A map from container names to images, written by the user.
 */
export const extractImagesFromJson = (text: string): readonly string[] | null => {
  const content = parseJsonOrNull(text);
  if (!isRecord(content)) return null;
  const topLevelImages = extractImagesFromBuildMetadata(content);
  if (topLevelImages !== null) return topLevelImages;
  const members = Object.entries(content);
  const imageLines: string[] = [];
  for (const [name, value] of members) {
    const image = asString(value);
    if (image !== null) {
      imageLines.push(`${name}=${image}`);
      continue;
    }
    // If the output of docker/bake-action has only one target, its name is not used as a container name, because it may
    // just be `default`.
    const prefix = members.length === 1 ? '' : `${name}=`;
    for (const builtImage of extractImagesFromBuildMetadata(value) ?? []) imageLines.push(`${prefix}${builtImage}`);
  }
  return imageLines.length === 0 ? null : imageLines;
};

const parseJsonOrNull = (text: string): unknown => {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
};

const extractImagesFromBuildMetadata = (value: unknown): readonly string[] | null => {
  const { tags, 'image.name': names, 'containerimage.digest': digest } = asRecord(value);
  const pushedTags = asArray(tags).flatMap((tag) => asString(tag) ?? []);
  if (pushedTags.length > 0) return pushedTags;
  const digestSuffix = asString(digest) === null ? '' : `@${asString(digest)}`;
  return (
    asString(names)
      ?.split(',')
      .map((name) => `${name.trim()}${digestSuffix}`) ?? null
  );
};
