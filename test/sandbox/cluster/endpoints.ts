import type { ClusterContext } from './context.ts';
import { buildControllerReference, ENDPOINT_SLICES, listOwnedObjects, PODS, SERVICES } from './context.ts';
import { generateNameSuffix } from './handlers.ts';
import type { PodStatus } from './kubelet.ts';
import { isSandboxPodReady } from './kubelet.ts';
import type { KubeObject, PodTemplate, ServiceSpec } from './objects.ts';
import { asJson, viewSpec, viewStatus } from './objects.ts';
import { serviceSelects } from './selectors.ts';
import { createStoredObject, findStoredObject, listStoredObjects, updateStoredObject } from './store.ts';

const listSelectedPodsWithIp = (context: ClusterContext, service: KubeObject): KubeObject[] => {
  const { selector } = viewSpec<ServiceSpec>(service);
  return listStoredObjects(context.store, PODS, service.metadata.namespace ?? '').filter(
    (pod) => serviceSelects(selector, pod.metadata.labels) && viewStatus<PodStatus>(pod).podIP !== undefined,
  );
};

/** A named target port is looked up in the pod. A pod that has none of the Service's ports gets no requests. */
const hasServiceTargetPort = (service: KubeObject, pod: KubeObject): boolean => {
  const { ports = [] } = viewSpec<ServiceSpec>(service);
  return ports.length === 0 || buildEndpointPorts(service, [pod]).some((port) => 'port' in port);
};

/** Lists the pods that a Service selects, and that have an IP address and one of its ports. */
export const listServicePods = (context: ClusterContext, service: KubeObject): KubeObject[] =>
  listSelectedPodsWithIp(context, service).filter((pod) => hasServiceTargetPort(service, pod));

const buildEndpoint = (pod: KubeObject): object => {
  const terminating = pod.metadata.deletionTimestamp !== undefined;
  const { name, namespace, uid } = pod.metadata;
  return {
    addresses: [viewStatus<PodStatus>(pod).podIP ?? ''],
    conditions: { ready: isSandboxPodReady(pod) && !terminating, serving: isSandboxPodReady(pod), terminating },
    nodeName: 'node-1',
    targetRef: { kind: 'Pod', namespace, name, uid },
  };
};

const buildEndpointPorts = (service: KubeObject, pods: readonly KubeObject[]): object[] =>
  (viewSpec<ServiceSpec>(service).ports ?? []).map(({ name = '', port, targetPort = port, protocol = 'TCP' }) => {
    const containerPorts = pods.flatMap((pod) =>
      viewSpec<PodTemplate['spec']>(pod).containers.flatMap(({ ports }) => ports ?? []),
    );
    const number =
      typeof targetPort === 'number'
        ? targetPort
        : containerPorts.find((entry) => entry.name === targetPort)?.containerPort;
    return { name, protocol, ...(number !== undefined && { port: number }) };
  });

/**
 * Syncs a Service's EndpointSlice with its pods. Pods that have none of its ports go into a second slice without ports.
 */
export const reconcileEndpoints = (context: ClusterContext, changedService: KubeObject): void => {
  const { namespace = '', name } = changedService.metadata;
  const service = findStoredObject(context.store, SERVICES, namespace, name);
  if (service === undefined || viewSpec<ServiceSpec>(service).selector === undefined) return;
  const pods = listServicePods(context, service);
  const podsWithoutPort = listSelectedPodsWithIp(context, service).filter((pod) => !pods.includes(pod));
  const slices = listOwnedObjects(context, ENDPOINT_SLICES, service);
  const isPortless = (slice: KubeObject): boolean => Array.isArray(slice['ports']) && slice['ports'].length === 0;
  const hasPorts = (viewSpec<ServiceSpec>(service).ports ?? []).length > 0;
  const portlessSlice = hasPorts ? slices.find(isPortless) : undefined;
  upsertEndpointSlice(
    context,
    service,
    slices.find((slice) => slice !== portlessSlice),
    pods,
    buildEndpointPorts(service, pods),
  );
  if (podsWithoutPort.length > 0 || portlessSlice !== undefined)
    upsertEndpointSlice(context, service, portlessSlice, podsWithoutPort, []);
};

const upsertEndpointSlice = (
  context: ClusterContext,
  service: KubeObject,
  slice: KubeObject | undefined,
  pods: readonly KubeObject[],
  ports: readonly object[],
): void => {
  const { namespace = '', name } = service.metadata;
  const content = { addressType: 'IPv4', endpoints: asJson(pods.map(buildEndpoint)), ports: asJson(ports) };
  const options = { manager: 'kube-controller-manager' };
  if (slice !== undefined) {
    updateStoredObject(context.store, ENDPOINT_SLICES, slice, { ...slice, ...content }, options);
    return;
  }
  const metadata = {
    name: `${name}-${generateNameSuffix()}`,
    generateName: `${name}-`,
    namespace,
    labels: {
      ...service.metadata.labels,
      'endpointslice.kubernetes.io/managed-by': 'endpointslice-controller.k8s.io',
      'kubernetes.io/service-name': name,
    },
    ownerReferences: [buildControllerReference(service)],
  };
  const object = { apiVersion: 'discovery.k8s.io/v1', kind: 'EndpointSlice', metadata, ...content };
  createStoredObject(context.store, ENDPOINT_SLICES, object, options);
};
