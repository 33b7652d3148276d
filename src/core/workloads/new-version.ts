// Works out the new version of a Deployment from an image, a manifest or an earlier ReplicaSet.
export { buildSetImageOperations } from './base/requests.ts';
export { assignImagesToContainers } from './deployment/version/images.ts';
export { checkManifestAgainstCluster, withStableRestartMarkers } from './deployment/version/manifest.ts';
export {
  findMutableTagsToResolve,
  isContainerPinnedToDigest,
  type MovingTag,
  withTagPinnedToDigest,
} from './deployment/version/moving-tags.ts';
export { findPreviousReplicaSet, findReleasedStable } from './deployment/version/version.ts';
