import { isRecord } from '../util/shape.ts';
import { listChangedPaths } from './changed-paths.ts';

/**
 * Lists the paths at which a live object differs from its manifest. Fields that the manifest omits or sets to null are
 * ignored, because the API server defaults them.
 */
export const listPathsDifferingFromManifest = (live: unknown, manifest: unknown, path: string): readonly string[] => {
  const manifestWithoutNulls = withoutNullFields(manifest);
  return listChangedPaths(pickFieldsSetInManifest(live, manifestWithoutNulls), manifestWithoutNulls, path);
};

const withoutNullFields = (manifest: unknown): unknown => {
  if (Array.isArray(manifest)) return manifest.map(withoutNullFields);
  if (!isRecord(manifest)) return manifest;
  const entries = Object.entries(manifest).filter(([, value]) => value !== null && value !== undefined);
  return Object.fromEntries(entries.map(([key, value]) => [key, withoutNullFields(value)]));
};

/** Reduces a live value to the fields that the manifest sets. */
const pickFieldsSetInManifest = (live: unknown, manifest: unknown): unknown => {
  if (Array.isArray(live) && Array.isArray(manifest) && live.length === manifest.length)
    return live.map((item, index) => pickFieldsSetInManifest(item, manifest[index]));
  if (!isRecord(manifest)) return live;
  // If the live object lacks this whole map, it is compared as an empty map.
  if (live === undefined) return {};
  if (!isRecord(live)) return live;
  const sharedKeys = Object.keys(manifest).filter((key) => live[key] !== undefined);
  return Object.fromEntries(sharedKeys.map((key) => [key, pickFieldsSetInManifest(live[key], manifest[key])]));
};
