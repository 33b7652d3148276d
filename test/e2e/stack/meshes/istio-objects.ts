import { PORT } from '../settings.ts';

export const ISTIO_NAMESPACE = 'istio-system';
/** Of a Gateway of Istio's own kind and of one of the Gateway API; both take hosts and routes of every namespace. */
export const ISTIO_GATEWAY = 'canary-gateway';
/** What a Gateway of Istio's own kind selects. */
export const GATEWAY_LABELS = { istio: 'ingressgateway' };
/** Of no pod: istiod goes by the proxy's metadata then. */
export const GATEWAY_IP = '10.244.255.253';
const GATEWAY_SERVICE = 'istio-ingressgateway';

const gatewayPorts = (): readonly object[] =>
  [PORT.istioGateway, PORT.istioRoutes].map((port) => ({ name: `http-${port}`, port }));

/** A Gateway of the Gateway API finds its proxy through a Service, and is Programmed if that has endpoints. */
const gatewayService = (): readonly object[] => [
  {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: GATEWAY_SERVICE, namespace: ISTIO_NAMESPACE },
    spec: { selector: GATEWAY_LABELS, ports: gatewayPorts() },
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
    ports: gatewayPorts(),
  },
];

const gateways = (): readonly object[] => [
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
      gatewayClassName: 'istio', // istiod makes the class.
      addresses: [{ type: 'Hostname', value: `${GATEWAY_SERVICE}.${ISTIO_NAMESPACE}.svc.cluster.local` }],
      listeners: [
        { name: 'http', protocol: 'HTTP', port: PORT.istioRoutes, allowedRoutes: { namespaces: { from: 'All' } } },
      ],
    },
  },
];

/**
 * Stands in for Istio's own stats filter, which upstream Envoy lacks: Envoy counts into stats with the labels below, and
 * Prometheus derives Istio's names and labels from them when it scrapes.
 */
const statsLogger = (reporter: string): object => {
  const tags = Object.entries({
    reporter,
    response_code: '%RESPONSE_CODE%',
    response_flags: '%RESPONSE_FLAGS%',
    upstream: '%UPSTREAM_CLUSTER_RAW%', // outbound|PORT|SUBSET|HOST
    workload: '%UPSTREAM_METADATA(istio:workload)%', // WORKLOAD;NAMESPACE;APP;REVISION;CLUSTER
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

const MANAGER = 'envoy.filters.network.http_connection_manager';
const MANAGER_TYPE =
  'type.googleapis.com/envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager';

const filter = (): object => ({
  apiVersion: 'networking.istio.io/v1alpha3',
  kind: 'EnvoyFilter',
  metadata: { name: 'stack', namespace: ISTIO_NAMESPACE },
  spec: {
    configPatches: [
      {
        applyTo: 'NETWORK_FILTER',
        match: { context: 'GATEWAY', listener: { filterChain: { filter: { name: MANAGER } } } },
        patch: {
          operation: 'MERGE',
          // The gateway's report, and the one that the sidecar of the pod would make.
          value: { typed_config: { '@type': MANAGER_TYPE, access_log: ['source', 'destination'].map(statsLogger) } },
        },
      },
      {
        // Gateway API has no way to say it: listen on loopback only.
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

/** What istiod needs to serve routes through one gateway. */
export const istioObjects = (): readonly object[] => [
  { apiVersion: 'v1', kind: 'Namespace', metadata: { name: ISTIO_NAMESPACE } },
  ...gatewayService(),
  ...gateways(),
  filter(),
];
