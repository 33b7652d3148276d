import { asKind, type PodSpec, type ServicePort } from '../../../kube/objects/built-in.ts';
import type { KubeObject } from '../../../kube/objects/objects.ts';
import { entriesOf, runningContainers } from '../../../kube/objects/pods.ts';
import { type Fields, fieldsOf } from '../../../util/shape.ts';

const portsOf = (service: KubeObject): readonly ServicePort[] => asKind('Service', service).spec?.ports ?? [];

const declares = (spec: Partial<PodSpec>, target: string | number, protocol = 'TCP'): boolean =>
  runningContainers(spec)
    .flatMap(({ ports }) => entriesOf(ports))
    .some((port) => [port.name, port.containerPort].includes(target) && (port.protocol ?? 'TCP') === protocol);

const isFound = (podSpec: Fields, { targetPort, protocol }: ServicePort): boolean =>
  typeof targetPort !== 'string' || declares(podSpec, targetPort, protocol);

/**
 * Whether a pod that the Service selects gets requests: a port that is named is looked for in the pod, and a pod without
 * any of them stands in a slice without ports (kubernetes, staging/src/k8s.io/endpointslice/utils.go, `FindPort`).
 */
export const getsTraffic = (service: KubeObject, podSpec: unknown): boolean => {
  const ports = portsOf(service);
  return ports.length === 0 || ports.some((port) => isFound(fieldsOf(podSpec), port));
};

/** Ports that the Service leads to, that these pods declare and the next do not. */
export const portsLost = (service: KubeObject, now: Fields, next: Fields): readonly string[] =>
  portsOf(service).flatMap(({ port, targetPort = port, protocol }) =>
    declares(now, targetPort, protocol) && !declares(next, targetPort, protocol) ? [String(targetPort)] : [],
  );

const OF_METRICS = /(?:^|-)metrics(?:-|$)/;

/** Whether its port names suggest a metrics-only Service, which many charts have. */
export const isForMetrics = (service: KubeObject): boolean => {
  const ports = portsOf(service);
  return ports.length > 0 && ports.every(({ name }) => typeof name === 'string' && OF_METRICS.test(name));
};
