// Names the old and the new version, and says which of them stable runs.
import { hasMovingTag, isSameImage, withoutImageDigest } from '../base/kube/image-name.ts';
import type { ContainerImage, Plan } from '../base/model/plan.ts';
import type { Rollout } from '../base/model/rollout.ts';
import { isStableOnOldVersion } from '../base/model/serving.ts';
import { summariseConfigChanges } from './config-changes.ts';
import { type InlineText, inlineCode, inlineText, toPlainText } from './inline.ts';

const formatDigestSuffix = (image: string): string =>
  image.includes('@') ? `@${image.replace(/^.*:/, '').slice(0, 12)}` : '';

const differsOnlyInDigest = (image: string, other: string): boolean =>
  formatDigestSuffix(image) !== formatDigestSuffix(other) && withoutImageDigest(image) === withoutImageDigest(other);

/** Splits an image into its repository name, without registry and path, and its tag or short digest. */
const splitImageNameAndVersion = (image: string): { readonly name: string; readonly version: string } => {
  const [reference = '', digest = ''] = image.split('@');
  const lastSegment = reference.slice(reference.lastIndexOf('/') + 1);
  const colon = lastSegment.indexOf(':');
  const name = colon < 0 ? lastSegment : lastSegment.slice(0, colon);
  const tag = colon < 0 ? '' : lastSegment.slice(colon + 1);
  // A mutable tag does not identify an image, so the digest is added.
  if (tag !== '' && digest !== '' && hasMovingTag(reference))
    return { name, version: `${tag}${formatDigestSuffix(image)}` };
  if (tag !== '') return { name, version: /^[0-9a-f]{40}$/.test(tag) ? tag.slice(0, 12) : tag };
  return { name, version: digest === '' ? 'latest' : digest.replace(/^(sha256:.{12}).*$/, '$1') };
};

/** Returns a short label for an image, which is its tag or the start of its digest. */
export const formatShortImageVersion = (image: string): string => splitImageNameAndVersion(image).version;

const listChangedImages = (from: readonly ContainerImage[], to: readonly ContainerImage[]): readonly ContainerImage[] =>
  to.filter((next) => !from.some((old) => old.container === next.container && old.image === next.image));

export const hasNewImage = ({ fromImages, target }: Plan): boolean => !hasExpectedImages(fromImages, target.images);

interface VersionLabels {
  readonly oldVersion: InlineText;
  readonly newVersion: InlineText;
}

/** Names the old and the new version by their images, or by the changed settings if both run the same images. */
export const formatOldAndNewVersion = (plan: Plan): VersionLabels => {
  const { configChanges, target } = plan;
  const [app] = target.images;
  if (configChanges === undefined || app === undefined || hasNewImage(plan)) return formatOldAndNewImage(plan);
  const version = inlineCode(formatShortImageVersion(app.image));
  const isRollback = target.template !== null && target.manifestHash === undefined;
  return {
    oldVersion: inlineText`${version} (${isRollback ? 'newer' : 'old'} config)`,
    newVersion: inlineText`${version} (${summariseConfigChanges(configChanges, isRollback)})`,
  };
};

/** Returns the released version as short plain text, such as `1.4.2` or `1.1 (config: LOG_LEVEL, timeout)`. */
export const describeReleasedVersion = (plan: Plan): string => toPlainText(formatOldAndNewVersion(plan).newVersion);

/**
 * Formats the old and new image as inline code. Tags or digests are used if they differ, and otherwise the full names.
 * A suffix such as `+1` counts further changed containers.
 */
const formatOldAndNewImage = (plan: Plan): VersionLabels => {
  const changedImages = listChangedImages(plan.fromImages, plan.target.images);
  const to = (changedImages.length === 0 ? plan.target.images : changedImages)[0];
  if (to === undefined) return { oldVersion: inlineText`the old version`, newVersion: inlineText`the new version` };
  const from = plan.fromImages.find((image) => image.container === to.container);
  const moreSuffix = changedImages.length > 1 ? ` +${changedImages.length - 1}` : '';
  const formatLabel = (image: string): InlineText => inlineText`${inlineCode(image)}${moreSuffix}`;
  if (from === undefined)
    return { oldVersion: inlineText`the old version`, newVersion: formatLabel(formatShortImageVersion(to.image)) };
  const [before, after] = [splitImageNameAndVersion(from.image), splitImageNameAndVersion(to.image)];
  if (before.version === after.version && differsOnlyInDigest(from.image, to.image)) {
    const formatPinned = (image: string): InlineText => formatLabel(`${after.version}${formatDigestSuffix(image)}`);
    return { oldVersion: formatPinned(from.image), newVersion: formatPinned(to.image) };
  }
  if (before.version === after.version)
    return { oldVersion: formatLabel(from.image), newVersion: formatLabel(to.image) };
  if (before.name !== after.name) {
    return {
      oldVersion: formatLabel(`${before.name}:${before.version}`),
      newVersion: formatLabel(`${after.name}:${after.version}`),
    };
  }
  return { oldVersion: formatLabel(before.version), newVersion: formatLabel(after.version) };
};

/**
 * Formats the version that traffic returns to. This is the old version, or a hotfix that was deployed to stable during
 * the rollout.
 */
export const formatRollbackTarget = (rollout: Rollout): InlineText => {
  const stable = hasStableOldVersion(rollout) ? null : rollout.observation?.stable;
  // While a promotion is being undone, stable has the new version until it is reverted.
  const isHotfix = stable != null && !(rollout.promotion.isUndoing && stable.hasNewVersion === true);
  if (isHotfix) return formatOldAndNewImage({ ...rollout.plan, fromImages: stable.images }).oldVersion;
  return formatOldAndNewVersion(rollout.plan).oldVersion;
};

const hasExpectedImages = (
  observedImages: readonly ContainerImage[],
  expectedImages: readonly ContainerImage[],
): boolean =>
  expectedImages.every(({ container, image }) =>
    observedImages.some(
      (observedImage) => observedImage.container === container && isSameImage(observedImage.image, image),
    ),
  );

/**
 * True if stable's pods were last seen with every image that the canary was analysed with. A release of the
 * whole pod template may keep the same images. In that case stable's template must also differ from its original one.
 */
export const isStableOnNewVersion = (rollout: Rollout): boolean => {
  const { observation, plan } = rollout;
  const isChanged = plan.target.template === null || !hasStableOldVersion(rollout);
  return (
    (observation?.stable?.rolledOut === true || observation?.stable?.isMostlyReady === true) &&
    isChanged &&
    hasExpectedImages(observation.stable.images, plan.target.images)
  );
};

/** True if stable's pod template was last seen unchanged since the start of the rollout. */
export const hasStableOldVersion = ({ observation, plan }: Rollout): boolean =>
  isStableOnOldVersion(plan, observation?.stable);
