// Follows the paths that requests take: from a route to a Service, its port and its pods.

import { asBuiltInKind, type ServicePort } from '../kube/built-in.ts';
import { isSameKind } from '../kube/identity.ts';
import { MANAGED_BY_LABEL, MANAGED_BY_VALUE } from '../kube/managed.ts';
import { DEPLOYMENT, type KubeObject, SERVICE } from '../kube/objects.ts';
import { listContainersAndSidecars } from '../kube/pods.ts';
import { getServiceSelector, matchesLabelSelector, toLabelSelectorQuery } from '../kube/selecting.ts';
import type { ServiceBackend } from '../kube/service-host.ts';
import { declaresContainerPort, getServicePorts, isMetricsPort } from '../kube/service-ports.ts';
import { toSanitizedLine } from '../kube/untrusted-text.ts';
import { INGRESS, listRouteBackends, listRouteTypes, type RouteReader } from './backends.ts';
import { type ExpectedPod, listExpectedPods } from './endpoints.ts';

/** The routes, Services, workloads and pods of a namespace. */
export interface TrafficObjects {
  readonly namespace: string;
  readonly routeKinds: readonly RouteReader[];
  readonly objects: readonly KubeObject[];
}

export interface TrafficPath {
  /** The route, or the Service itself for clients that call it directly. */
  readonly entry: KubeObject;
  readonly backend: ServiceBackend;
  readonly targetPort?: number | string | undefined;
  /** True if an Ingress names the Service's target port, which only ingress-nginx is known to accept. */
  readonly needsIngressNginx?: boolean;
  /** The pods at the end. A working path has none if its Service has no selector. */
  readonly pods: readonly ExpectedPod[];
  /** Why requests reach no pod, or null if they do. */
  readonly fault: string | null;
}

export const isRoutedPath = ({ entry }: TrafficPath): boolean => !isSameKind(entry, SERVICE);

export const isPathScaledToZero = ({ pods }: TrafficPath): boolean =>
  pods.length > 0 && pods.every(({ isScaledToZero }) => isScaledToZero);

export const isPathWorking = (path: TrafficPath): boolean => path.fault === null && !isPathScaledToZero(path);

export const hasOnlyUnreadyPods = (path: TrafficPath): boolean =>
  isPathWorking(path) && path.pods.length > 0 && !path.pods.some(({ isReady }) => isReady);

export const withUnreadyPodsAsFault = (path: TrafficPath): TrafficPath =>
  hasOnlyUnreadyPods(path) ? { ...path, fault: `Service ${path.backend.name} has no ready pod` } : path;

/** A container need not declare its ports, so this alone proves no fault. */
export const hasUnmentionedTargetPort = ({ targetPort, pods }: TrafficPath): boolean =>
  typeof targetPort === 'number' &&
  pods.every(
    ({ spec }) => listContainersAndSidecars(spec).some(({ ports }) => ports?.length) && !mentionsPort(spec, targetPort),
  );

export const mentionsPort = (value: unknown, port: number | string): boolean =>
  JSON.stringify(value).split(/\D+/).includes(String(port));

export const describeUnmentionedTargetPort = ({ backend, targetPort, pods }: TrafficPath): string =>
  `Service ${backend.name} has the target port ${targetPort}, which ${pods[0]?.owner.kind} ${pods[0]?.owner.metadata.name} does not declare`;

export const reachesDeployment = ({ pods }: TrafficPath, name: string): boolean =>
  pods.some(({ owner }) => owner.kind === DEPLOYMENT.kind && owner.metadata.name === name);

export const formatPathEntry = ({ entry }: TrafficPath): string => `${entry.kind} ${entry.metadata.name}`;

export const toPathId = (path: TrafficPath): string =>
  `${formatPathEntry(path)} ${path.backend.name}:${path.backend.port ?? ''}`;

/** ingress-nginx also accepts the target port (`serviceEndpoints` in internal/ingress/controller/controller.go). */
const mayNameTargetPort = (entry: KubeObject): boolean =>
  isSameKind(entry, INGRESS) && !asBuiltInKind('Ingress', entry).spec?.ingressClassName?.includes('traefik');

const findServicePort = (entry: KubeObject, ports: readonly ServicePort[], wanted: string): ServicePort | undefined =>
  ports.find(({ port, name }) => String(port) === wanted || name === wanted) ??
  ports.find(({ targetPort }) => mayNameTargetPort(entry) && String(targetPort) === wanted);

const followBackend = (
  entry: KubeObject,
  backend: ServiceBackend,
  service: KubeObject | undefined,
  allPods: readonly ExpectedPod[],
): TrafficPath => {
  const endWith = (fault: string | null): TrafficPath => ({
    entry,
    backend,
    pods: [],
    fault: fault && toSanitizedLine(`Service ${backend.name} ${fault}`),
  });
  if (service === undefined) return endWith('does not exist');
  const selector = getServiceSelector(service);
  if (selector === null) return endWith(null);

  const ports = getServicePorts(service);
  const port = findServicePort(entry, ports, String(backend.port));
  if (port === undefined && backend.port !== null && ports.length > 0) return endWith(`has no port ${backend.port}`);

  const selected = allPods.filter(({ labels }) => matchesLabelSelector(selector, labels));
  if (selected.length === 0) return endWith(`selects no pod with ${toLabelSelectorQuery(selector)}`);

  const usedPort = port ?? (ports.length === 1 ? ports[0] : undefined);
  const targetPort = usedPort?.targetPort ?? usedPort?.port;
  const pods = selected.filter(
    ({ spec }) => typeof targetPort !== 'string' || declaresContainerPort(spec, targetPort, usedPort?.protocol),
  );
  if (pods.length === 0) return endWith(`has the target port "${targetPort}", but its pods have no port of that name`);
  const needsIngressNginx = port !== undefined && ![String(port.port), port.name].includes(String(backend.port));
  return { entry, backend, targetPort, needsIngressNginx, pods, fault: null };
};

/** Follows every path through `objects`, which are the live ones, or what a change would make of them. */
export const followTrafficPaths = (live: TrafficObjects, objects = live.objects): readonly TrafficPath[] => {
  const { namespace, routeKinds } = live;
  const isService = (object: KubeObject): boolean => isSameKind(object, SERVICE);
  const localObjects = objects.filter(({ metadata }) => metadata.namespace === namespace);
  const services = new Map(localObjects.filter(isService).map((service) => [service.metadata.name, service]));
  const knownNames = new Set([
    ...services.keys(),
    ...live.objects.filter(isService).map(({ metadata }) => metadata.name),
  ]);
  const knownServices = [...knownNames].map((name) => ({ namespace, name }));
  const pods = listExpectedPods(localObjects, live.objects);
  const routeTypes = listRouteTypes(routeKinds);

  const paths: TrafficPath[] = [];
  for (const route of objects.filter((object) => routeTypes.some((type) => isSameKind(type, object))))
    for (const backend of listRouteBackends(route, routeKinds, knownServices))
      if (backend.namespace === namespace) paths.push(followBackend(route, backend, services.get(backend.name), pods));
  for (const [name, service] of services)
    for (const { port } of getServicePorts(service).filter((candidate) => !isMetricsPort(candidate)))
      paths.push(followBackend(service, { namespace, name, port }, service, pods));
  return paths.filter(({ entry }) => entry.metadata.labels?.[MANAGED_BY_LABEL] !== MANAGED_BY_VALUE);
};
