import { fieldsOf, isFields } from '../../util/shape.ts';
import { changedPaths } from './changed-paths.ts';

/**
 * Lists the paths at which a live object differs from its manifest. Fields that the manifest omits or sets to null are
 * ignored, because the API server defaults them.
 */
export const writtenPaths = (live: unknown, manifest: unknown, path: string): readonly string[] => {
  const manifestWithoutNulls = withoutNullFields(manifest);
  return changedPaths(pickFieldsSetInManifest(live, manifestWithoutNulls), manifestWithoutNulls, path);
};

const withoutNullFields = (manifest: unknown): unknown => {
  if (Array.isArray(manifest)) return manifest.map(withoutNullFields);
  if (!isFields(manifest)) return manifest;
  const entries = Object.entries(manifest).filter(([, value]) => value !== null && value !== undefined);
  return Object.fromEntries(entries.map(([key, value]) => [key, withoutNullFields(value)]));
};

/** Reduces a live value to the fields that the manifest sets. */
const pickFieldsSetInManifest = (live: unknown, manifest: unknown): unknown => {
  if (Array.isArray(live) && Array.isArray(manifest) && live.length === manifest.length)
    return live.map((item, index) => pickFieldsSetInManifest(item, manifest[index]));
  if (!isFields(manifest)) return live;
  const sharedKeys = Object.keys(manifest).filter((key) => fieldsOf(live)[key] !== undefined);
  return isFields(live)
    ? Object.fromEntries(sharedKeys.map((key) => [key, pickFieldsSetInManifest(live[key], manifest[key])]))
    : // If the live object lacks this whole map, it is compared as an empty map.
      live === undefined
      ? {}
      : live;
};
