import type { Context } from './context.ts';
import { controllerReference, ENDPOINT_SLICES, owned, PODS, SERVICES } from './context.ts';
import { nameSuffix } from './handlers.ts';
import type { PodStatus } from './kubelet.ts';
import { isReady } from './kubelet.ts';
import type { KubeObject, PodTemplate, ServiceSpec } from './objects.ts';
import { asJson, viewSpec, viewStatus } from './objects.ts';
import { serviceSelects } from './selectors.ts';
import { create, find, list, update } from './store.ts';

const selectedBy = (context: Context, service: KubeObject): KubeObject[] => {
  const { selector } = viewSpec<ServiceSpec>(service);
  return list(context.store, PODS, service.metadata.namespace ?? '').filter(
    (pod) => serviceSelects(selector, pod.metadata.labels) && viewStatus<PodStatus>(pod).podIP !== undefined,
  );
};

/** A named port is looked for in the pod: one that has none of them gets no requests. */
const hasPort = (service: KubeObject, pod: KubeObject): boolean => {
  const { ports = [] } = viewSpec<ServiceSpec>(service);
  return ports.length === 0 || portsOf(service, [pod]).some((port) => 'port' in port);
};

/** The pods that a Service selects, that have an address and one of its ports. */
export const podsOfService = (context: Context, service: KubeObject): KubeObject[] =>
  selectedBy(context, service).filter((pod) => hasPort(service, pod));

const endpointOf = (pod: KubeObject): object => {
  const terminating = pod.metadata.deletionTimestamp !== undefined;
  const { name, namespace, uid } = pod.metadata;
  return {
    addresses: [viewStatus<PodStatus>(pod).podIP ?? ''],
    conditions: { ready: isReady(pod) && !terminating, serving: isReady(pod), terminating },
    nodeName: 'node-1',
    targetRef: { kind: 'Pod', namespace, name, uid },
  };
};

const portsOf = (service: KubeObject, pods: readonly KubeObject[]): object[] =>
  (viewSpec<ServiceSpec>(service).ports ?? []).map(({ name = '', port, targetPort = port, protocol = 'TCP' }) => {
    const declared = pods.flatMap((pod) =>
      viewSpec<PodTemplate['spec']>(pod).containers.flatMap(({ ports }) => ports ?? []),
    );
    const number =
      typeof targetPort === 'number' ? targetPort : declared.find((entry) => entry.name === targetPort)?.containerPort;
    return { name, protocol, ...(number !== undefined && { port: number }) };
  });

/** Keeps the EndpointSlice of a Service as its pods are, and one without ports for pods that have none of them. */
export const reconcileEndpoints = (context: Context, known: KubeObject): void => {
  const { namespace = '', name } = known.metadata;
  const service = find(context.store, SERVICES, namespace, name);
  if (service === undefined || viewSpec<ServiceSpec>(service).selector === undefined) return;
  const pods = podsOfService(context, service);
  const others = selectedBy(context, service).filter((pod) => !pods.includes(pod));
  const slices = owned(context, ENDPOINT_SLICES, service);
  const isIdle = (slice: KubeObject): boolean => Array.isArray(slice['ports']) && slice['ports'].length === 0;
  const hasPorts = (viewSpec<ServiceSpec>(service).ports ?? []).length > 0;
  const idle = hasPorts ? slices.find(isIdle) : undefined;
  keepSlice(
    context,
    service,
    slices.find((slice) => slice !== idle),
    pods,
    portsOf(service, pods),
  );
  if (others.length > 0 || idle !== undefined) keepSlice(context, service, idle, others, []);
};

const keepSlice = (
  context: Context,
  service: KubeObject,
  slice: KubeObject | undefined,
  pods: readonly KubeObject[],
  ports: readonly object[],
): void => {
  const { namespace = '', name } = service.metadata;
  const content = { addressType: 'IPv4', endpoints: asJson(pods.map(endpointOf)), ports: asJson(ports) };
  const options = { manager: 'kube-controller-manager' };
  if (slice !== undefined) {
    update(context.store, ENDPOINT_SLICES, slice, { ...slice, ...content }, options);
    return;
  }
  const metadata = {
    name: `${name}-${nameSuffix()}`,
    generateName: `${name}-`,
    namespace,
    labels: {
      ...service.metadata.labels,
      'endpointslice.kubernetes.io/managed-by': 'endpointslice-controller.k8s.io',
      'kubernetes.io/service-name': name,
    },
    ownerReferences: [controllerReference(service)],
  };
  const object = { apiVersion: 'discovery.k8s.io/v1', kind: 'EndpointSlice', metadata, ...content };
  create(context.store, ENDPOINT_SLICES, object, options);
};
