import { asKind, type PodSpec, type ServicePort } from '../../../kube/objects/built-in.ts';
import type { KubeObject } from '../../../kube/objects/objects.ts';
import { entriesOf, runningContainers } from '../../../kube/objects/pods.ts';
import { type Fields, fieldsOf } from '../../../util/shape.ts';

const getServicePorts = (service: KubeObject): readonly ServicePort[] => asKind('Service', service).spec?.ports ?? [];

const declaresContainerPort = (spec: Partial<PodSpec>, target: string | number, protocol = 'TCP'): boolean =>
  runningContainers(spec)
    .flatMap(({ ports }) => entriesOf(ports))
    .some((port) => [port.name, port.containerPort].includes(target) && (port.protocol ?? 'TCP') === protocol);

const isTargetPortResolvable = (podSpec: Fields, { targetPort, protocol }: ServicePort): boolean =>
  typeof targetPort !== 'string' || declaresContainerPort(podSpec, targetPort, protocol);

/**
 * True if a pod that the Service selects receives requests. A named `targetPort` is resolved against the pod. A pod
 * that has none of the named ports ends up in an EndpointSlice without ports (kubernetes,
 * staging/src/k8s.io/endpointslice/utils.go, `FindPort`).
 */
export const getsTraffic = (service: KubeObject, podSpec: unknown): boolean => {
  const ports = getServicePorts(service);
  return ports.length === 0 || ports.some((port) => isTargetPortResolvable(fieldsOf(podSpec), port));
};

/** Lists the Service's target ports that the current pod spec declares and the new pod spec does not. */
export const portsLost = (service: KubeObject, currentPodSpec: Fields, newPodSpec: Fields): readonly string[] =>
  getServicePorts(service).flatMap(({ port, targetPort = port, protocol }) =>
    declaresContainerPort(currentPodSpec, targetPort, protocol) &&
    !declaresContainerPort(newPodSpec, targetPort, protocol)
      ? [String(targetPort)]
      : [],
  );

const METRICS_PORT_NAME = /(?:^|-)metrics(?:-|$)/;

/** True if the Service's port names suggest that it only serves metrics. Many Helm charts have such a Service. */
export const isForMetrics = (service: KubeObject): boolean => {
  const ports = getServicePorts(service);
  return ports.length > 0 && ports.every(({ name }) => typeof name === 'string' && METRICS_PORT_NAME.test(name));
};
