import { type Finding, finding } from '../findings/finding.ts';
import { predictingRollback } from '../findings/rollback-risk.ts';
import { writtenTemplate } from '../kube/objects/manifest.ts';
import { unlikelyImage } from '../kube/objects/unlikely-image.ts';
import type { Spec } from '../rollout/model/spec.ts';
import { fieldsOf, listOf, textOf } from '../util/shape.ts';

const imagesOf = ({ images, manifest }: Pick<Spec, 'images' | 'manifest'>): readonly string[] => {
  if (manifest === null) return images.map(({ image }) => image);
  const { containers, initContainers } = fieldsOf(writtenTemplate(manifest)['spec']);
  return [...listOf(containers), ...listOf(initContainers)].flatMap((one) => textOf(fieldsOf(one)['image']) ?? []);
};

/** The configuration's warning about such an image is only logged. A plan needs it in its report and its first line. */
export const unlikelyImages = (spec: Pick<Spec, 'images' | 'manifest'>): readonly Finding[] =>
  [...new Set(imagesOf(spec))].flatMap((image) => {
    const hint = unlikelyImage(image);
    if (hint === null) return [];
    const message = `\`${image}\` ${hint}`;
    return predictingRollback(finding('image-unlikely', 'image', message), 'image');
  });
