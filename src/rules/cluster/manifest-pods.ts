// Mistakes in a pod template that the API server accepts: memory units, probe ports, image names.
import { type Finding, finding } from '../../findings/finding.ts';
import { predictingRollback } from '../../findings/rollback-risk.ts';
import { writtenTemplate } from '../../kube/objects/manifest.ts';
import { unlikelyImage } from '../../kube/objects/unlikely-image.ts';
import type { Manifest, Spec } from '../../rollout/model/spec.ts';
import { type Fields, fieldsOf, listOf, textOf } from '../../util/shape.ts';

const MOST = 10;
const NO_START = { rollbackRisk: { cause: 'pods-do-not-start', isCertain: true } } as const;

/** What the API server accepts in a manifest, and with which its pods do not start or are not probed. */
export const podStartWarnings = (manifest: Manifest): readonly Finding[] => {
  const podSpec = fieldsOf(writtenTemplate(manifest)['spec']);
  const containers = [...listOf(podSpec['containers']), ...listOf(podSpec['initContainers'])].map(fieldsOf);
  return [tooLittleMemory, probesWithoutPort]
    .flatMap((rule) => containers.flatMap((container) => rule(container, manifest.file)))
    .slice(0, MOST);
};

/** `400m` is 0.4 bytes: https://kubernetes.io/docs/concepts/configuration/manage-resources-containers/#meaning-of-memory */
const tooLittleMemory = (container: Fields, file: string): readonly Finding[] =>
  ['limits', 'requests'].flatMap((part) => {
    const written = fieldsOf(fieldsOf(container['resources'])[part])['memory'];
    const [, number, milli] = /^([1-9]\d{0,4})(m?)$/.exec(String(written)) ?? [];
    if (number === undefined) return [];
    const unit = milli === '' ? 'bytes' : 'thousandths of a byte';
    const effect =
      part === 'limits'
        ? 'which is too little to start a container'
        : 'so the scheduler reserves almost no memory for it';
    return finding(
      'container-memory-unit',
      file,
      `\`resources.${part}.memory\` of container \`${String(container['name'])}\` is ${number} ${unit}, ${effect}.`,
      `Did you mean \`${number}Mi\`?`,
      part === 'limits' ? NO_START : {},
    );
  });

/** The name is looked up in the probe's own container: kubernetes v1.36, pkg/probe/util.go, `ResolveContainerPort`. */
const probesWithoutPort = (container: Fields, file: string): readonly Finding[] => {
  const declared = listOf(container['ports']).map((port) => fieldsOf(port)['name']);
  return ['startupProbe', 'readinessProbe', 'livenessProbe'].flatMap((probe) => {
    const { httpGet, tcpSocket } = fieldsOf(container[probe]);
    const { port } = fieldsOf(httpGet ?? tcpSocket);
    if (typeof port !== 'string' || /^\d+$/.test(port) || declared.includes(port)) return [];
    const preventsStart = probe !== 'livenessProbe';
    const effect = preventsStart ? 'the pods never become ready' : 'the probe can never run';
    return finding(
      'probe-port-undeclared',
      file,
      `The \`${probe}\` of container \`${String(container['name'])}\` uses port \`${port}\`, which the container does not declare, so ${effect}.`,
      'Add a port with this `name` to `ports`, or use the port number.',
      preventsStart ? NO_START : {},
    );
  });
};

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
    return predictingRollback(finding('image-name-suspect', 'image', message), 'image');
  });
