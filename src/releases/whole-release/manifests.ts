// Reads the objects of a release from the user's files, as kubectl would.
export { readLastAppliedConfig } from './objects/apply.ts';
export { convertUnparsedYamlWithKubectlOrHelm } from './objects/convert.ts';
export { createObjectRefResolver } from './plan/compare.ts';
export {
  hasSameReleaseDigest,
  listManifestObjects,
  loadManifests,
  parseManifestAndRegisterSecrets,
  type ReleaseSource,
  type ResultOrFindings,
} from './source/manifests.ts';
export type { SourceReader } from './source/reader.ts';
