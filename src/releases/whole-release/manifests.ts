// Reads the objects of a release from the user's files, as kubectl would.
export { convertUnparsedYaml } from './objects/convert.ts';
export { createObjectRefResolver } from './plan/compare.ts';
export {
  hasSameReleaseDigest,
  listManifestObjects,
  loadManifests,
  parseManifestFile,
  type ReleaseSource,
  type ResultOrFindings,
} from './source/manifests.ts';
export type { SourceReader } from './source/reader.ts';
