// Detects mistakes in a pod template that the API server accepts: memory units, probe ports and image names.

import { collectFindings, type ReportFinding } from '../../../base/findings/finding.ts';
import { getManifestPodTemplate } from '../../../base/kube/manifest.ts';
import { describeLikelyImageMistake } from '../../../base/kube/unlikely-image.ts';
import type { Manifest, Spec } from '../../../base/model/spec.ts';
import { asArray, asRecord, asString, type UnknownRecord } from '../../../base/util/shape.ts';

const MAX_WARNINGS = 10;
const PODS_CANNOT_START_RISK = { rollbackRisk: { cause: 'pods-do-not-start', isCertain: true } } as const;

/** Warns about manifest mistakes that the API server accepts, but that keep pods from starting or from being probed. */
export const checkPodStartProblems = (manifest: Manifest, report: ReportFinding): void => {
  const podSpec = asRecord(getManifestPodTemplate(manifest)['spec']);
  const containers = [...asArray(podSpec['containers']), ...asArray(podSpec['initContainers'])].map(asRecord);
  const findings = collectFindings((report) => {
    for (const container of containers) checkMemoryUnits(report, container, manifest.file);
    for (const container of containers) checkProbePortNames(report, container, manifest.file);
  });
  for (const finding of findings.slice(0, MAX_WARNINGS)) report(finding.rule, finding);
};

/**
 * Reports memory quantities with a missing or wrong unit. For example, `400m` is 0.4 bytes:
 * https://kubernetes.io/docs/concepts/configuration/manage-resources-containers/#meaning-of-memory
 */
const checkMemoryUnits = (report: ReportFinding, container: UnknownRecord, file: string): void => {
  for (const section of ['limits', 'requests']) {
    const memory = asRecord(asRecord(container['resources'])[section])['memory'];
    const [, number, milli] = /^([1-9]\d{0,4})(m?)$/.exec(String(memory)) ?? [];
    if (number === undefined) continue;
    const unit = milli === '' ? 'bytes' : 'thousandths of a byte';
    const effect =
      section === 'limits'
        ? 'which is too little to start a container'
        : 'so the scheduler reserves almost no memory for it';
    report('container-memory-unit', {
      where: file,
      message: `\`resources.${section}.memory\` of container \`${String(container['name'])}\` is ${number} ${unit}, ${effect}.`,
      advice: `Did you mean \`${number}Mi\`?`,
      ...(section === 'limits' ? PODS_CANNOT_START_RISK : {}),
    });
  }
};

/**
 * The kubelet resolves a probe's port name only in the probe's own container. See `ResolveContainerPort` in kubernetes
 * v1.36, pkg/probe/util.go.
 */
const checkProbePortNames = (report: ReportFinding, container: UnknownRecord, file: string): void => {
  const portNames = asArray(container['ports']).map((port) => asRecord(port)['name']);
  for (const probe of ['startupProbe', 'readinessProbe', 'livenessProbe']) {
    const { httpGet, tcpSocket } = asRecord(container[probe]);
    const { port } = asRecord(httpGet ?? tcpSocket);
    if (typeof port !== 'string' || /^\d+$/.test(port) || portNames.includes(port)) continue;
    const preventsStart = probe !== 'livenessProbe';
    const effect = preventsStart ? 'the pods never become ready' : 'the probe can never run';
    report('probe-port-undeclared', {
      where: file,
      message: `The \`${probe}\` of container \`${String(container['name'])}\` uses port \`${port}\`, which the container does not declare, so ${effect}.`,
      advice: 'Add a port with this `name` to `ports`, or use the port number.',
      ...(preventsStart ? PODS_CANNOT_START_RISK : {}),
    });
  }
};

const listRequestedImages = ({ images, manifest }: Pick<Spec, 'images' | 'manifest'>): readonly string[] => {
  if (manifest === null) return images.map(({ image }) => image);
  const { containers, initContainers } = asRecord(getManifestPodTemplate(manifest)['spec']);
  return [...asArray(containers), ...asArray(initContainers)].flatMap(
    (container) => asString(asRecord(container)['image']) ?? [],
  );
};

/**
 * Reports image names that look like a mistake. Config validation only logs a warning for them. Repeating it as a
 * finding makes it appear in the report of `command: plan`, including its first line.
 */
export const checkSuspectImageNames = (spec: Pick<Spec, 'images' | 'manifest'>, report: ReportFinding): void => {
  for (const image of new Set(listRequestedImages(spec))) {
    const hint = describeLikelyImageMistake(image);
    if (hint === null) continue;
    const message = `\`${image}\` ${hint}`;
    report('image-name-suspect', { where: 'image', message, rollbackRisk: { cause: 'image', isCertain: false } });
  }
};
