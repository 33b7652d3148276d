// Detects an image tag that is pushed again during a rollout. The image digests of the first canary pods are recorded,
// and every later pod of either version is compared with them.

import { isSameDigestType, isSameImageId } from '../../../base/kube/image-id.ts';
import type { ImageDigests, Observation, VersionStatus } from '../../../base/model/observation.ts';
import { isControlDeployed } from '../../../base/model/recheck.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { hasStageFlag } from '../../../base/model/stages.ts';
import { updateRollout, withWarnings } from '../../../base/model/update-rollout.ts';

/** Returns the platforms on which an image ran. The list is empty if they are unknown. */
const listImagePlatforms = ({ platforms = [] }: ImageDigests, id: string): readonly string[] =>
  platforms.filter((entry) => entry.id === id).map(({ platform }) => platform);

type IncomparableReason = 'platform' | 'kind';

/**
 * Returns why one of stable's image ids cannot be compared with the canary's. Returns null if it can be compared, in
 * which case it is a different image.
 *
 * A container runtime may report a platform's own digest instead of the multi-platform one, so only ids from the same
 * platform are comparable. An unknown platform matches any.
 */
const findWhyDigestIsIncomparable = (
  stable: ImageDigests,
  canary: ImageDigests,
  id: string,
): IncomparableReason | null => {
  const sameKindIds = canary.imageIds.filter((imageId) => isSameDigestType(imageId, id));
  if (sameKindIds.length === 0) return 'kind';
  const platforms = listImagePlatforms(stable, id);
  const canaryPlatforms = sameKindIds.map((imageId) => listImagePlatforms(canary, imageId));
  const isComparable =
    platforms.length === 0 ||
    canaryPlatforms.some(
      (imagePlatforms) =>
        imagePlatforms.length === 0 || imagePlatforms.some((platform) => platforms.includes(platform)),
    );
  return isComparable ? null : 'platform';
};

interface UnanalysedImage {
  readonly imageId: string;
  readonly incomparableReason: IncomparableReason | null;
}

/**
 * Extends the digests of the analysed images with the other ids and the platforms that the nodes currently report for
 * those images.
 */
const withDigestAliases = (pinned: ImageDigests, { stable, canary }: Observation): ImageDigests => {
  const isPinned = (id: string): boolean => pinned.imageIds.some((imageId) => isSameImageId(imageId, id));
  const aliases = [...(stable?.imageIdAliases ?? []), ...(canary?.imageIdAliases ?? [])]
    .filter((ids) => ids.some(isPinned))
    .flat();
  return {
    imageIds: [...new Set([...pinned.imageIds, ...aliases])],
    platforms: [...(pinned.platforms ?? []), ...(canary?.platforms ?? [])],
  };
};

/**
 * Returns the images that a version runs and that were not analysed. Images are compared by digest, whatever names the
 * nodes use.
 */
const listUnanalysedImages = (
  version: VersionStatus | null,
  observation: Observation,
  pinned: ImageDigests | undefined,
): readonly UnanalysedImage[] => {
  const analysed = pinned === undefined ? observation.canary : withDigestAliases(pinned, observation);
  if (version === null || analysed === null || analysed.imageIds.length === 0) return [];
  return version.imageIds
    .filter((id) => !analysed.imageIds.some((imageId) => isSameImageId(imageId, id)))
    .map((imageId) => ({ imageId, incomparableReason: findWhyDigestIsIncomparable(version, analysed, imageId) }));
};

const findFirstDriftedImage = (images: readonly UnanalysedImage[]): string | null =>
  images.find(({ incomparableReason }) => incomparableReason === null)?.imageId ?? null;

/**
 * Returns the id of an image that stable runs and that was not analysed. Returns null if the digests match or cannot be
 * compared.
 */
export const findDriftedStableImage = (observation: Observation, pinned?: ImageDigests): string | null =>
  findFirstDriftedImage(listUnanalysedImages(observation.stable, observation, pinned));

/**
 * Returns the id of an image that a newer canary pod runs and that differs from the digests with which the analysis
 * began. Returns null if there is none.
 */
export const findDriftedCanaryImage = (
  { analysis: { imageDigests } }: Pick<Rollout, 'analysis'>,
  observation: Observation,
): string | null => {
  if (imageDigests === undefined || observation.canary?.isControl) return null;
  return findFirstDriftedImage(listUnanalysedImages(observation.canary, observation, imageDigests));
};

const pickImageDigests = ({ imageIds, platforms }: ImageDigests): ImageDigests => ({
  imageIds,
  ...(platforms && { platforms }),
});

/**
 * Records the image digests of the first ready canary pods as the analysed ones. Digests of later pods are added if
 * they are the same build or cannot be compared. Later polls then need not read the nodes again to check them.
 */
export const recordAnalysedDigests = (rollout: Rollout, observation: Observation): Rollout => {
  const { phase, stage, promotion } = rollout;
  const { imageDigests } = rollout.analysis;
  const { canary, podHealth, progress } = observation;
  // No digests are recorded until the `canary` stage is done, because until then the user's own canary Deployment has
  // pods of its old version.
  const hasNewVersionPods = phase !== 'preparing' || (stage.name === 'canary' && progress?.kind === 'done');
  const isReady = podHealth?.canary.some((pod) => pod.isReady) === true;
  if (
    canary === null ||
    isControlDeployed(rollout.analysis) ||
    canary.imageIds.length === 0 ||
    !hasNewVersionPods ||
    !isReady ||
    promotion.committedAt !== null
  )
    return rollout;
  if (imageDigests === undefined)
    return updateRollout(rollout, { analysis: { imageDigests: pickImageDigests(canary) } });
  const isKnown = canary.imageIds.every((id) => imageDigests.imageIds.includes(id));
  if (isKnown || findDriftedCanaryImage(rollout, observation) !== null) return rollout;
  const imageIds = [...new Set([...imageDigests.imageIds, ...canary.imageIds])];
  return updateRollout(rollout, {
    analysis: { imageDigests: pickImageDigests({ imageIds, platforms: canary.platforms ?? imageDigests.platforms }) },
  });
};

const formatImageWithPlatforms = ({ stable }: Observation, id: string): string => {
  const platforms = stable === null ? [] : listImagePlatforms(stable, id);
  return platforms.length === 0 ? id : `${id} (${platforms.join(', ')})`;
};

/** Lists the first three items and counts the rest, to keep the report short. */
const formatTruncatedList = (texts: readonly string[]): string => {
  const shownTexts = texts.slice(0, 3);
  if (texts.length > 3) shownTexts.push(`${texts.length - 3} more`);
  return shownTexts.join(', ');
};

const INCOMPARABLE_REASON_TEXT: Readonly<Record<IncomparableReason, string>> = {
  platform: 'the canary did not run on this platform',
  kind: "the canary's nodes report a different kind of digest",
};

/**
 * Warns about stable's images whose digests could not be compared with the canary's. There is one warning for each
 * reason.
 */
export const withUncomparedDigestWarnings = (rollout: Rollout): Rollout => {
  const { stage, observation } = rollout;
  const { warnings } = rollout.record;
  if (!hasStageFlag(stage, 'awaitsUpdatedStable') || observation === null) return rollout;
  const images = listUnanalysedImages(observation.stable, observation, rollout.analysis.imageDigests);
  const newWarnings: string[] = [];
  for (const why of ['platform', 'kind'] as const) {
    const imageTexts = images
      .filter(({ incomparableReason }) => incomparableReason === why)
      .map(({ imageId }) => formatImageWithPlatforms(observation, imageId));
    if (imageTexts.length === 0) continue;
    const text = `Image digests were not compared because ${INCOMPARABLE_REASON_TEXT[why]}: ${formatTruncatedList(imageTexts)}`;
    if (!warnings.includes(text)) newWarnings.push(text);
  }
  return newWarnings.length === 0 ? rollout : withWarnings(rollout, ...newWarnings);
};
