import { asKind } from '../../../kube/objects/built-in.ts';
import { COPIED } from '../../../kube/objects/copied-kinds.ts';
import { type KubeObject, listRef, type ResourceKind, SERVICE } from '../../../kube/objects/objects.ts';
import { podPorts } from '../../../kube/objects/pod-ports.ts';
import { matches, selectorOf, selects } from '../../../kube/objects/selecting.ts';
import type { Cluster } from '../../../ports/cluster.ts';
import { fieldsOf, listOf, textOf } from '../../../util/shape.ts';
import { type Endpoint, endpointOf, type Where } from '../endpoint.ts';

/** Where pods may have their metrics, and who says so. */
export interface Place {
  readonly where: Where;
  readonly by: string;
  /** Of the pod that it was found for. */
  readonly endpoint: Endpoint;
}

type Candidate = Omit<Place, 'endpoint'>;

const MOST_PLACES = 3;
/** `metrics`, `http-metrics`, `http-prom`, `prometheus` */
const PORT_NAME = /(^|-)(metrics|prom|prometheus)(-|$)/;

/** By annotations, by the monitors of the pod's namespace, by the name of a port. What may not be listed says nothing. */
export const placesOf = async (
  pod: KubeObject,
  cluster: Pick<Cluster, 'list'>,
  signal: AbortSignal,
): Promise<readonly Place[]> => {
  const { namespace = '', labels = {}, annotations = {} } = pod.metadata;
  const all = async (kind: ResourceKind): Promise<readonly KubeObject[]> => {
    const listed = await cluster.list(listRef(kind, namespace), signal);
    return listed.kind === 'ok' ? listed.value : [];
  };
  const [ofPods, ofServices] = await Promise.all([all(COPIED.PodMonitor), all(COPIED.ServiceMonitor)]);
  const services = ofServices.length === 0 ? [] : (await all(SERVICE)).filter((service) => selects(service, labels));
  const candidates: readonly Candidate[] = [
    { where: { kind: 'auto' }, by: 'their annotations' },
    ...ofPods.flatMap((monitor) => byMonitor(monitor, pod, 'podMetricsEndpoints', (name) => name)),
    ...ofServices.flatMap((monitor) =>
      services.flatMap((service) => byMonitor(monitor, service, 'endpoints', (name) => targetOf(service, name))),
    ),
    ...(annotations['prometheus.io/scrape'] === 'false' ? [] : byName(pod)),
  ];
  const places = candidates.flatMap((one): readonly Place[] => {
    const endpoint = endpointOf(pod, one.where);
    return endpoint.ok ? [{ ...one, endpoint: endpoint.value }] : [];
  });
  const alike = Map.groupBy(places, ({ endpoint: { scheme, port, path } }) => `${scheme}:${port}${path}`);
  return [...alike.values()].flatMap((same) => same.slice(0, 1)).slice(0, MOST_PLACES);
};

const byName = (pod: KubeObject): readonly Candidate[] =>
  podPorts(pod)
    .filter(({ name }) => PORT_NAME.test(name))
    .map(({ name }) => ({ where: { kind: 'port', port: name, path: '/metrics' }, by: 'the name of the port' }));

/**
 * `port` is a name, of the pod's port or of the Service's, and outranks `targetPort` (prometheus-operator@0664831,
 * pkg/apis/monitoring/v1/podmonitor_types.go).
 */
const byMonitor = (
  monitor: KubeObject,
  selected: KubeObject,
  key: string,
  portOf: (name: string) => unknown,
): readonly Candidate[] => {
  if (!matches(selectorOf(fieldsOf(monitor['spec'])['selector']), selected.metadata.labels ?? {})) return [];
  return listOf(fieldsOf(monitor['spec'])[key])
    .map(fieldsOf)
    .flatMap((one): readonly Candidate[] => {
      const name = textOf(one['port']);
      const port = name ? portOf(name) : (one['portNumber'] ?? one['targetPort']);
      if (typeof port !== 'string' && typeof port !== 'number') return [];
      const [path, scheme] = [textOf(one['path']) || '/metrics', textOf(one['scheme'])?.toLowerCase() || 'http'];
      return [
        { where: { kind: 'port', port: String(port), path, scheme }, by: `${monitor.kind} ${monitor.metadata.name}` },
      ];
    });
};

const targetOf = (service: KubeObject, name: string): unknown => {
  const port = asKind('Service', service).spec?.ports?.find((one) => one.name === name);
  return port?.targetPort ?? port?.port;
};
