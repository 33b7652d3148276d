// Resolves the address of a pod's metrics endpoint.

import { BlockList, isIP } from 'node:net';
import { asBuiltInKind } from '../../../base/kube/built-in.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import { listPodPorts, type PodPort } from '../../../base/kube/pod-ports.ts';
import type { ScrapeSpec } from '../../../base/model/providers-spec.ts';
import { isSafePodProxyPath } from '../../../base/util/pod-path.ts';
import { ok, problem, type Result } from '../../../base/util/units.ts';

/** The address of a pod's metrics endpoint. */
export interface PodMetricsEndpoint {
  /** The pod's UID. The name is not enough, because a later pod may reuse it. */
  readonly podUid: string;
  readonly namespace: string;
  readonly pod: string;
  /** The container that declares the port, or else the first container. Empty if unknown. */
  readonly container: string;
  /** The pod's IP. Null if it has none yet, or if the address is reserved and must not be requested. */
  readonly ip: string | null;
  readonly scheme: 'http' | 'https';
  readonly port: number;
  /** The metrics path. It begins with a slash and contains no `..`, so it cannot escape the pod's proxy URL. */
  readonly path: string;
}

/**
 * The location of the metrics endpoint, from the `scrape` input or from a PodMonitor or ServiceMonitor. Only a monitor
 * sets `scheme`.
 */
export type ScrapeEndpointSpec = ScrapeSpec & { readonly scheme?: string };

/** True if the pod's phase is Succeeded or Failed, so that it cannot be scraped. */
export const hasPodTerminated = (pod: KubeObject): boolean =>
  ['Succeeded', 'Failed'].includes(asBuiltInKind('Pod', pod).status?.phase ?? '');

/**
 * Resolves a pod's metrics endpoint from its annotations or from the configured port. The error is a sentence that
 * names the pod.
 */
export const resolvePodMetricsEndpoint = (
  pod: KubeObject,
  spec: ScrapeEndpointSpec,
): Result<PodMetricsEndpoint, string> => {
  const { metadata } = pod;
  const ports = listPodPorts(pod);
  const requested = spec.kind === 'port' ? ok({ scheme: 'http', ...spec }) : readScrapeAnnotations(pod, ports);
  if (!requested.ok) return requested;
  const { port: portSpec, path, scheme } = requested.value;
  const portNumber = /^\d+$/.test(portSpec)
    ? Number(portSpec)
    : (ports.find(({ name }) => name === portSpec)?.port ?? null);
  if (portNumber === null)
    return problem(`Pod ${metadata.name} has no container port named "${portSpec}"${describeDeclaredPorts(ports)}.`);
  if (portNumber < 1 || portNumber > 65_535)
    return problem(`Pod ${metadata.name}: ${truncateForMessage(portSpec)} is not a valid port.`);
  if (scheme !== 'http' && scheme !== 'https')
    return problem(
      `Pod ${metadata.name}: the scheme "${truncateForMessage(scheme)}" is not supported. Use http or https.`,
    );
  if (!isSafePodProxyPath(path))
    return problem(`Pod ${metadata.name}: "${truncateForMessage(path)}" is not a valid metrics path.`);
  const { container = getFirstContainerName(pod) } = ports.find(({ port }) => port === portNumber) ?? {};
  const { uid = metadata.name, namespace = '' } = metadata;
  return ok({
    podUid: uid,
    namespace,
    pod: metadata.name,
    container,
    ip: getSafePodIp(pod),
    scheme,
    port: portNumber,
    path,
  });
};

/**
 * Reads the metrics port, path and scheme from a pod's `prometheus.io/*` annotations. They are only an example in the
 * Prometheus documentation, but most Helm charts use them:
 * https://prometheus.io/docs/prometheus/latest/configuration/configuration/#kubernetes_sd_config
 */
const readScrapeAnnotations = (
  { metadata }: KubeObject,
  ports: readonly PodPort[],
): Result<{ readonly port: string; readonly path: string; readonly scheme: string }, string> => {
  const getAnnotation = (name: string): string | undefined => {
    const value = Object.entries(metadata.annotations ?? {}).find(([key]) => key === `prometheus.io/${name}`)?.[1];
    return typeof value === 'string' ? value : undefined;
  };
  if (getAnnotation('scrape') === 'false')
    return problem(`Pod ${metadata.name} has the annotation prometheus.io/scrape: "false".`);
  const port =
    getAnnotation('port') ?? (getAnnotation('scrape') !== undefined && ports.length === 1 ? ports[0]?.port : null);
  if (port == null)
    return problem(
      `Pod ${metadata.name} does not declare a metrics endpoint in the annotations prometheus.io/port, prometheus.io/path and prometheus.io/scheme.`,
    );
  return ok({
    port: String(port),
    path: getAnnotation('path') ?? '/metrics',
    scheme: getAnnotation('scheme') ?? 'http',
  });
};

const truncateForMessage = (value: string): string => (value.length <= 60 ? value : `${value.slice(0, 59)}…`);

const describeDeclaredPorts = (ports: readonly PodPort[]): string => {
  const names = [...new Set(ports.map(({ name, port }) => name || String(port)))].slice(0, 10);
  return names.length === 0 ? '; its containers declare no ports' : `; its ports are ${names.join(', ')}`;
};

const getFirstContainerName = (pod: KubeObject): string => asBuiltInKind('Pod', pod).spec?.containers[0]?.name ?? '';

/**
 * Lists the address ranges that no pod has and that must never be requested. The HTTP client also blocks link-local and
 * cloud metadata addresses.
 */
const createReservedAddressList = (): BlockList => {
  const addresses = new BlockList();
  for (const [network, bits] of [
    ['0.0.0.0', 8],
    ['127.0.0.0', 8],
    ['224.0.0.0', 3],
  ] as const)
    addresses.addSubnet(network, bits, 'ipv4');
  for (const [network, bits] of [
    ['::', 127],
    ['ff00::', 8],
  ] as const)
    addresses.addSubnet(network, bits, 'ipv6');
  return addresses;
};

const RESERVED_ADDRESSES = createReservedAddressList();

const getSafePodIp = (pod: KubeObject): string | null => {
  const ip = asBuiltInKind('Pod', pod).status?.podIP ?? '';
  const family = isIP(ip);
  if (family === 0) return null;
  const isReserved = RESERVED_ADDRESSES.check(ip, family === 4 ? 'ipv4' : 'ipv6');
  return isReserved ? null : ip;
};
