import { asRecord, type UnknownRecord } from '../util/shape.ts';
import { asBuiltInKind, type PodSpec, type ServicePort } from './built-in.ts';
import type { KubeObject } from './objects.ts';
import { listContainersAndSidecars, listObjectItems } from './pods.ts';

export const getServicePorts = (service: KubeObject): readonly ServicePort[] =>
  asBuiltInKind('Service', service).spec?.ports ?? [];

export const declaresContainerPort = (spec: Partial<PodSpec>, target: string | number, protocol = 'TCP'): boolean =>
  listContainersAndSidecars(spec)
    .flatMap(({ ports }) => listObjectItems(ports))
    .some((port) => [port.name, port.containerPort].includes(target) && (port.protocol ?? 'TCP') === protocol);

const isTargetPortResolvable = (podSpec: UnknownRecord, { targetPort, protocol }: ServicePort): boolean =>
  typeof targetPort !== 'string' || declaresContainerPort(podSpec, targetPort, protocol);

/**
 * True if a pod that the Service selects receives requests. A named `targetPort` is resolved against the pod. A pod
 * that has none of the named ports ends up in an EndpointSlice without ports (kubernetes,
 * staging/src/k8s.io/endpointslice/utils.go, `FindPort`).
 */
export const canPodReceiveServiceTraffic = (service: KubeObject, podSpec: unknown): boolean => {
  const ports = getServicePorts(service);
  return ports.length === 0 || ports.some((port) => isTargetPortResolvable(asRecord(podSpec), port));
};

/** Lists the Service's target ports that the current pod spec declares and the new pod spec does not. */
export const listRemovedTargetPorts = (
  service: KubeObject,
  currentPodSpec: UnknownRecord,
  newPodSpec: UnknownRecord,
): readonly string[] => {
  const removedPorts: string[] = [];
  for (const { port, targetPort = port, protocol } of getServicePorts(service)) {
    const wasDeclared = declaresContainerPort(currentPodSpec, targetPort, protocol);
    if (wasDeclared && !declaresContainerPort(newPodSpec, targetPort, protocol)) removedPorts.push(String(targetPort));
  }
  return removedPorts;
};

export const isMetricsPort = ({ name }: ServicePort): boolean => /(?:^|-)metrics(?:-|$)/.test(name ?? '');

/** True if the Service's port names suggest that it only serves metrics. Many Helm charts have such a Service. */
export const isMetricsOnlyService = (service: KubeObject): boolean => {
  const ports = getServicePorts(service);
  return ports.length > 0 && ports.every(isMetricsPort);
};
