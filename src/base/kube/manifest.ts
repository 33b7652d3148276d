import type { Manifest, Spec } from '../model/spec.ts';
import { asArray, asRecord, asString, toCanonicalJson, type UnknownRecord } from '../util/shape.ts';
import { computeShortHash } from './fencing-tokens.ts';

/** Returns the pod template of the user's manifest, in which the `image` input is already applied. */
export const getManifestPodTemplate = ({ deployment }: Pick<Manifest, 'deployment'>): UnknownRecord =>
  asRecord(asRecord(deployment['spec'])['template']);

/**
 * Hashes the manifest's pod template, ignoring key order. The hash detects a run that releases the same template again.
 */
export const hashManifestTemplate = (manifest: Pick<Manifest, 'deployment'>): string =>
  computeShortHash(toCanonicalJson(getManifestPodTemplate(manifest)));

/**
 * Lists the images to release without reading the cluster: the manifest's images if there is a manifest, and otherwise
 * the `image` input.
 */
export const listRequestedImages = ({ images, manifest }: Pick<Spec, 'images' | 'manifest'>): readonly string[] => {
  if (manifest === null) return images.map(({ image }) => image);
  const { containers } = asRecord(getManifestPodTemplate(manifest)['spec']);
  return asArray(containers).flatMap((container) => asString(asRecord(container)['image']) ?? []);
};
