import { PORT } from '../settings.ts';

export const ISTIO_NAMESPACE = 'istio-system';
/**
 * The name of both the Istio Gateway and the Gateway API Gateway. Both accept hosts and routes from every namespace.
 */
export const ISTIO_GATEWAY = 'canary-gateway';
/** The labels that the Istio Gateway selects. */
export const GATEWAY_LABELS = { istio: 'ingressgateway' };
/** No pod has this IP, so istiod identifies the proxy by its metadata. */
export const GATEWAY_IP = '10.244.255.253';
const GATEWAY_SERVICE = 'istio-ingressgateway';

const buildGatewayPorts = (): readonly object[] =>
  [PORT.istioGateway, PORT.istioRoutes].map((port) => ({ name: `http-${port}`, port }));

/** A Gateway API Gateway finds its proxy through a Service, and is Programmed if that Service has endpoints. */
const buildGatewayServiceObjects = (): readonly object[] => [
  {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: GATEWAY_SERVICE, namespace: ISTIO_NAMESPACE },
    spec: { selector: GATEWAY_LABELS, ports: buildGatewayPorts() },
  },
  {
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: {
      name: GATEWAY_SERVICE,
      namespace: ISTIO_NAMESPACE,
      labels: { 'kubernetes.io/service-name': GATEWAY_SERVICE },
    },
    addressType: 'IPv4',
    endpoints: [{ addresses: [GATEWAY_IP], conditions: { ready: true } }],
    ports: buildGatewayPorts(),
  },
];

const buildGatewayObjects = (): readonly object[] => [
  {
    apiVersion: 'networking.istio.io/v1',
    kind: 'Gateway',
    metadata: { name: ISTIO_GATEWAY, namespace: ISTIO_NAMESPACE },
    spec: {
      selector: GATEWAY_LABELS,
      servers: [
        { port: { number: PORT.istioGateway, name: 'http', protocol: 'HTTP' }, bind: '127.0.0.1', hosts: ['*'] },
      ],
    },
  },
  {
    apiVersion: 'gateway.networking.k8s.io/v1',
    kind: 'Gateway',
    metadata: { name: ISTIO_GATEWAY, namespace: ISTIO_NAMESPACE },
    spec: {
      gatewayClassName: 'istio', // istiod creates this GatewayClass.
      addresses: [{ type: 'Hostname', value: `${GATEWAY_SERVICE}.${ISTIO_NAMESPACE}.svc.cluster.local` }],
      listeners: [
        { name: 'http', protocol: 'HTTP', port: PORT.istioRoutes, allowedRoutes: { namespaces: { from: 'All' } } },
      ],
    },
  },
];

/**
 * Replaces Istio's stats filter, which upstream Envoy lacks. Envoy counts requests with the tags below, and Prometheus
 * relabels them to Istio's metric names and labels.
 */
const buildStatsLogger = (reporter: string): object => {
  const tags = Object.entries({
    reporter,
    response_code: '%RESPONSE_CODE%',
    response_flags: '%RESPONSE_FLAGS%',
    upstream: '%UPSTREAM_CLUSTER_RAW%', // The format is outbound|PORT|SUBSET|HOST.
    workload: '%UPSTREAM_METADATA(istio:workload)%', // The format is WORKLOAD;NAMESPACE;APP;REVISION;CLUSTER.
  }).map(([name, format]) => ({ name, value_format: format }));
  return {
    name: 'envoy.access_loggers.stats',
    typed_config: {
      '@type': 'type.googleapis.com/envoy.extensions.access_loggers.stats.v3.Config',
      stat_prefix: 'istio',
      counters: [{ stat: { name: 'requests_total', tags }, value_fixed: 1 }],
      histograms: [
        { stat: { name: 'request_duration_milliseconds', tags }, unit: 'Milliseconds', value_format: '%DURATION%' },
      ],
    },
  };
};

const HTTP_MANAGER_FILTER = 'envoy.filters.network.http_connection_manager';
const HTTP_MANAGER_TYPE_URL =
  'type.googleapis.com/envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager';

const buildEnvoyFilter = (): object => ({
  apiVersion: 'networking.istio.io/v1alpha3',
  kind: 'EnvoyFilter',
  metadata: { name: 'stack', namespace: ISTIO_NAMESPACE },
  spec: {
    configPatches: [
      {
        applyTo: 'NETWORK_FILTER',
        match: { context: 'GATEWAY', listener: { filterChain: { filter: { name: HTTP_MANAGER_FILTER } } } },
        patch: {
          operation: 'MERGE',
          // Counts each request as the gateway would (`source`), and as the pod's sidecar would (`destination`).
          value: {
            typed_config: {
              '@type': HTTP_MANAGER_TYPE_URL,
              access_log: ['source', 'destination'].map(buildStatsLogger),
            },
          },
        },
      },
      {
        // Binds the listener to loopback, for which the Gateway API has no field.
        applyTo: 'LISTENER',
        match: { context: 'GATEWAY', listener: { portNumber: PORT.istioRoutes } },
        patch: {
          operation: 'MERGE',
          value: { address: { socket_address: { address: '127.0.0.1', port_value: PORT.istioRoutes } } },
        },
      },
    ],
  },
});

/** Builds the objects that istiod needs to serve routes through one gateway. */
export const buildIstioGatewayObjects = (): readonly object[] => [
  { apiVersion: 'v1', kind: 'Namespace', metadata: { name: ISTIO_NAMESPACE } },
  ...buildGatewayServiceObjects(),
  ...buildGatewayObjects(),
  buildEnvoyFilter(),
];
