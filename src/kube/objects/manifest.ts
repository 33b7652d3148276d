import type { Manifest, Spec } from '../../rollout/model/spec.ts';
import { canonical, type Fields, fieldsOf, listOf, textOf } from '../../util/shape.ts';
import { shortHash } from './fencing-tokens.ts';

/** Returns the pod template of the user's manifest, in which the `image` input is already applied. */
export const writtenTemplate = ({ deployment }: Pick<Manifest, 'deployment'>): Fields =>
  fieldsOf(fieldsOf(deployment['spec'])['template']);

/**
 * Hashes the manifest's pod template, ignoring key order. The hash detects a run that releases the same template again.
 */
export const manifestHash = (manifest: Pick<Manifest, 'deployment'>): string =>
  shortHash(canonical(writtenTemplate(manifest)));

/**
 * Lists the images to release without reading the cluster: the manifest's images if there is a manifest, and otherwise
 * the `image` input.
 */
export const requestedImages = ({ images, manifest }: Pick<Spec, 'images' | 'manifest'>): readonly string[] => {
  if (manifest === null) return images.map(({ image }) => image);
  const { containers } = fieldsOf(writtenTemplate(manifest)['spec']);
  return listOf(containers).flatMap((container) => textOf(fieldsOf(container)['image']) ?? []);
};
