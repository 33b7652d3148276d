import type { KubeObject } from '../../../kube/objects/objects.ts';
import { type Fields, fieldsOf } from '../../../util/shape.ts';
import { items } from './shape.ts';

const declares = (spec: Fields, target: unknown, protocol: unknown): boolean => {
  // Of init containers only those that go on running beside the others.
  const sidecars = items(spec['initContainers']).filter(({ restartPolicy }) => restartPolicy === 'Always');
  return [...items(spec['containers']), ...sidecars]
    .flatMap(({ ports }) => items(ports))
    .some(
      (port) =>
        [port['name'], port['containerPort']].includes(target) && (port['protocol'] ?? 'TCP') === (protocol ?? 'TCP'),
    );
};

const isFound = (podSpec: Fields, { targetPort, protocol }: Fields): boolean =>
  typeof targetPort !== 'string' || declares(podSpec, targetPort, protocol);

/**
 * Whether a pod that the Service selects gets requests: a port that is named is looked for in the pod, and a pod without
 * any of them stands in a slice without ports (kubernetes, staging/src/k8s.io/endpointslice/utils.go, `FindPort`).
 */
export const getsTraffic = (service: KubeObject, podSpec: unknown): boolean => {
  const ports = items(fieldsOf(service['spec'])['ports']);
  return ports.length === 0 || ports.some((port) => isFound(fieldsOf(podSpec), port));
};

/** Ports that the Service leads to, that these pods declare and the next do not. */
export const portsLost = (service: KubeObject, now: Fields, next: Fields): readonly string[] =>
  items(fieldsOf(service['spec'])['ports']).flatMap(({ port, targetPort = port, protocol }) =>
    declares(now, targetPort, protocol) && !declares(next, targetPort, protocol) ? [String(targetPort)] : [],
  );

const OF_METRICS = /(?:^|-)metrics(?:-|$)/;

/** By the names of its ports, nobody calls it but a scraper: charts have such a Service beside the one for users. */
export const isForMetrics = (service: KubeObject): boolean => {
  const ports = items(fieldsOf(service['spec'])['ports']);
  return ports.length > 0 && ports.every(({ name }) => typeof name === 'string' && OF_METRICS.test(name));
};
