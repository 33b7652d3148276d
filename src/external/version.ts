import { finding } from '../findings/finding.ts';
import { addAt, jsonPatch, testOf } from '../kube/objects/json-patch.ts';
import { writtenTemplate } from '../kube/objects/manifest.ts';
import { type KubeObject, type Request, refText } from '../kube/objects/objects.ts';
import { type Owner, ownerOf } from '../kube/objects/owner.ts';
import { REVISION } from '../rollout/model/external-note.ts';
import type { Spec } from '../rollout/model/spec.ts';
import { type Fields, fieldsOf } from '../util/shape.ts';
import { deploymentOf, items, toJson, without } from '../workloads/deployment/read/shape.ts';
import { chooseImages, type ImageChoice } from '../workloads/deployment/version/images.ts';
import { manifestFindings, withRestart } from '../workloads/deployment/version/manifest.ts';
import type { PollResult } from './context.ts';
import { imagesIn } from './controllers/shared.ts';

/** What is to be released, in the object that holds the template. */
export interface Version extends ImageChoice {
  readonly holder: KubeObject;
  readonly template: Fields;
  /** Who would put the template back to what stands in git; null: it may be written. */
  readonly owner: Owner | null;
}

const withImages = (template: Fields, images: ImageChoice['images']): Fields => {
  const spec = fieldsOf(template['spec']);
  const changed = (one: Fields): Fields => ({
    ...one,
    image: images.find(({ container }) => container === one['name'])?.image ?? one['image'],
  });
  const lists = ['containers', 'initContainers'].filter((list) => list in spec);
  return {
    ...template,
    spec: { ...spec, ...Object.fromEntries(lists.map((list) => [list, items(spec[list]).map(changed)])) },
  };
};

export const versionOf = ({ images, manifest }: Spec, snapshot: PollResult, holder: KubeObject): Version => {
  const live = deploymentOf(holder);
  const ref = snapshot.controller.holder(snapshot);
  const found = ownerOf(holder, [['spec', 'template']]);
  // Helm's command line does nothing before its next upgrade.
  const owner = found?.tool === 'helm' ? null : found;
  if (manifest === null) {
    const chosen = chooseImages({ ...live, title: ref.kind }, images);
    return { ...chosen, holder, owner, template: withImages(live.template, chosen.images) };
  }
  const template = withRestart(writtenTemplate(manifest), live);
  const where = `${manifest.file}:${manifest.places.deployment.line}`;
  const findings =
    manifest.deployment['kind'] === ref.kind
      ? manifestFindings(manifest, live, ref.namespace)
      : [
          finding(
            'controller-manifest-kind',
            where,
            `the pod template stands in ${refText(ref)}`,
            `Give a manifest with that ${ref.kind}`,
          ),
        ];
  return { holder, owner, template, findings, images: imagesIn({ ...holder, spec: { template } }) };
};

/** Image and mark in one write, refused where the template has changed since it was read. */
export const templateWrite = (snapshot: PollResult, { holder, template }: Version, mark: string | null): Request => {
  const metadata = fieldsOf(template['metadata']);
  const others = without(fieldsOf(metadata['annotations']), new Set([REVISION]));
  const all = mark === null ? others : { ...others, [REVISION]: mark };
  const annotations = Object.keys(all).length === 0 ? undefined : all;
  return jsonPatch(snapshot.controller.holder(snapshot), [
    testOf('/spec/template', toJson(deploymentOf(holder).template)),
    addAt('/spec/template', toJson({ ...template, metadata: { ...metadata, annotations } })),
  ]);
};
