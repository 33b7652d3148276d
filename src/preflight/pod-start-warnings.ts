import type { Finding } from '../findings/finding.ts';
import { predictingRollback } from '../findings/rollback-risk.ts';
import { writtenTemplate } from '../kube/objects/manifest.ts';
import type { Manifest } from '../rollout/model/spec.ts';
import { type Fields, fieldsOf, listOf } from '../util/shape.ts';

interface Mistake {
  readonly message: string;
  readonly advice: string;
  readonly preventsStart: boolean;
}

const MOST = 10;

/** What the API server accepts in a manifest, and with which its pods do not start or are not probed. */
export const podStartWarnings = (manifest: Manifest): readonly Finding[] => {
  const podSpec = fieldsOf(writtenTemplate(manifest)['spec']);
  const containers = [...listOf(podSpec['containers']), ...listOf(podSpec['initContainers'])].map(fieldsOf);
  const mistakes = [...containers.flatMap(tooLittleMemory), ...containers.flatMap(probesWithoutPort)];
  return mistakes.slice(0, MOST).map(({ message, advice, preventsStart }): Finding => {
    const finding: Finding = { severity: 'warning', code: 'invalid-config', where: manifest.file, message, advice };
    return preventsStart ? predictingRollback(finding, 'pods-do-not-start', true) : finding;
  });
};

/** `400m` is 0.4 bytes: https://kubernetes.io/docs/concepts/configuration/manage-resources-containers/#meaning-of-memory */
const tooLittleMemory = (container: Fields): readonly Mistake[] =>
  ['limits', 'requests'].flatMap((part) => {
    const written = fieldsOf(fieldsOf(container['resources'])[part])['memory'];
    const [, number, milli] = /^([1-9]\d{0,4})(m?)$/.exec(String(written)) ?? [];
    if (number === undefined) return [];
    const unit = milli === '' ? 'bytes' : 'thousandths of a byte';
    const effect = part === 'limits' ? 'with which no container starts' : 'so that no node keeps memory for it';
    return {
      message: `\`resources.${part}.memory\` of \`${String(container['name'])}\` is ${number} ${unit}, ${effect}`,
      advice: `write \`${number}Mi\` if that is meant`,
      preventsStart: part === 'limits',
    };
  });

/** The name is looked up in the probe's own container: kubernetes v1.36, pkg/probe/util.go, `ResolveContainerPort`. */
const probesWithoutPort = (container: Fields): readonly Mistake[] => {
  const declared = listOf(container['ports']).map((port) => fieldsOf(port)['name']);
  return ['startupProbe', 'readinessProbe', 'livenessProbe'].flatMap((probe) => {
    const { httpGet, tcpSocket } = fieldsOf(container[probe]);
    const { port } = fieldsOf(httpGet ?? tcpSocket);
    if (typeof port !== 'string' || /^\d+$/.test(port) || declared.includes(port)) return [];
    const preventsStart = probe !== 'livenessProbe';
    const effect = preventsStart ? 'the pods never become ready' : 'it can never run';
    return {
      message: `the \`${probe}\` of \`${String(container['name'])}\` uses the port \`${port}\`, which that container does not declare, so ${effect}`,
      advice: 'give a port in `ports` this `name`, or write its number',
      preventsStart,
    };
  });
};
