import { asBuiltInKind } from '../../../../base/kube/built-in.ts';
import { COPIED_RESOURCE_KINDS } from '../../../../base/kube/copied-kinds.ts';
import { type KubeObject, SERVICE } from '../../../../base/kube/objects.ts';
import { listPodPorts } from '../../../../base/kube/pod-ports.ts';
import { createListRef, type ResourceKind } from '../../../../base/kube/refs.ts';
import { matchesLabelSelector, parseKubeLabelSelector, serviceSelectsLabels } from '../../../../base/kube/selecting.ts';
import type { Cluster } from '../../../../base/ports/cluster.ts';
import { asArray, asRecord, asString } from '../../../../base/util/shape.ts';
import { type PodMetricsEndpoint, resolvePodMetricsEndpoint, type ScrapeEndpointSpec } from '../endpoint.ts';

/**
 * A possible metrics endpoint of the pods. `declaredBy` names the annotation, PodMonitor, ServiceMonitor or port name
 * that declared it.
 */
export interface MetricsEndpointCandidate {
  readonly spec: ScrapeEndpointSpec;
  readonly declaredBy: string;
  /** The endpoint's address on the one stable pod that is inspected. */
  readonly endpoint: PodMetricsEndpoint;
}

type UnresolvedCandidate = Omit<MetricsEndpointCandidate, 'endpoint'>;

export const DECLARED_BY_PORT_NAME = 'the port name';
const MAX_ENDPOINT_CANDIDATES = 3;
/** Matches port names such as `metrics`, `http-metrics`, `http-prom` and `prometheus`. */
const METRICS_PORT_NAME = /(^|-)(metrics|prom|prometheus)(-|$)/;

/**
 * Finds possible metrics endpoints from the pod's annotations, its port names, and the PodMonitors and ServiceMonitors
 * in its namespace. Kinds that cannot be listed are skipped.
 */
export const findMetricsEndpointCandidates = async (
  pod: KubeObject,
  cluster: Pick<Cluster, 'list'>,
  signal: AbortSignal,
): Promise<readonly MetricsEndpointCandidate[]> => {
  const { namespace = '', labels = {}, annotations = {} } = pod.metadata;
  const listAll = async (kind: ResourceKind): Promise<readonly KubeObject[]> => {
    const listResult = await cluster.list(createListRef(kind, namespace), signal);
    return listResult.kind === 'ok' ? listResult.value : [];
  };
  const [podMonitors, serviceMonitors] = await Promise.all([
    listAll(COPIED_RESOURCE_KINDS.PodMonitor),
    listAll(COPIED_RESOURCE_KINDS.ServiceMonitor),
  ]);
  const services =
    serviceMonitors.length === 0
      ? []
      : (await listAll(SERVICE)).filter((service) => serviceSelectsLabels(service, labels));

  const candidates: UnresolvedCandidate[] = [{ spec: { kind: 'auto' }, declaredBy: 'their annotations' }];
  for (const monitor of podMonitors) {
    candidates.push(...listEndpointsOfPodOrServiceMonitor(monitor, pod, 'podMetricsEndpoints', (name) => name));
  }
  for (const monitor of serviceMonitors) {
    for (const service of services) {
      const resolvePort = (name: string): unknown => getServiceTargetPort(service, name);
      candidates.push(...listEndpointsOfPodOrServiceMonitor(monitor, service, 'endpoints', resolvePort));
    }
  }
  if (annotations['prometheus.io/scrape'] !== 'false') candidates.push(...listMetricsEndpointsFromPortNames(pod));

  const candidateByUrl = new Map<string, MetricsEndpointCandidate>();
  for (const candidate of candidates) {
    const endpoint = resolvePodMetricsEndpoint(pod, candidate.spec);
    if (!endpoint.ok) continue;
    const { scheme, port, path } = endpoint.value;
    const url = `${scheme}:${port}${path}`;
    if (!candidateByUrl.has(url)) candidateByUrl.set(url, { ...candidate, endpoint: endpoint.value });
  }
  return [...candidateByUrl.values()].slice(0, MAX_ENDPOINT_CANDIDATES);
};

const listMetricsEndpointsFromPortNames = (pod: KubeObject): readonly UnresolvedCandidate[] =>
  listPodPorts(pod)
    .filter(({ name }) => METRICS_PORT_NAME.test(name))
    .map(({ name }) => ({ spec: { kind: 'port', port: name, path: '/metrics' }, declaredBy: DECLARED_BY_PORT_NAME }));

/**
 * Lists the metrics endpoints that a PodMonitor or ServiceMonitor declares for a pod or Service. An endpoint's `port`
 * is a port name, and takes precedence over `targetPort` (prometheus-operator@0664831,
 * pkg/apis/monitoring/v1/podmonitor_types.go).
 */
const listEndpointsOfPodOrServiceMonitor = (
  monitor: KubeObject,
  selected: KubeObject,
  key: string,
  resolvePort: (name: string) => unknown,
): readonly UnresolvedCandidate[] => {
  const spec = asRecord(monitor['spec']);
  if (!matchesLabelSelector(parseKubeLabelSelector(spec['selector']), selected.metadata.labels ?? {})) return [];
  const candidates: UnresolvedCandidate[] = [];
  for (const monitorEndpoint of asArray(spec[key]).map(asRecord)) {
    const name = asString(monitorEndpoint['port']);
    const port = name ? resolvePort(name) : (monitorEndpoint['portNumber'] ?? monitorEndpoint['targetPort']);
    if (typeof port !== 'string' && typeof port !== 'number') continue;
    const path = asString(monitorEndpoint['path']) || '/metrics';
    const scheme = asString(monitorEndpoint['scheme'])?.toLowerCase() || 'http';
    candidates.push({
      spec: { kind: 'port', port: String(port), path, scheme },
      declaredBy: `${monitor.kind} ${monitor.metadata.name}`,
    });
  }
  return candidates;
};

const getServiceTargetPort = (service: KubeObject, name: string): unknown => {
  const port = asBuiltInKind('Service', service).spec?.ports?.find((servicePort) => servicePort.name === name);
  return port?.targetPort ?? port?.port;
};
