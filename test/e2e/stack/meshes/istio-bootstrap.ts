import { PORT } from '../settings.ts';
import { GATEWAY_IP, GATEWAY_LABELS, ISTIO_NAMESPACE } from './istio-objects.ts';

/** The Istio version that the gateway reports. istiod adapts its configuration to older proxies. */
const ISTIO_VERSION = '1.31.0';

const envoyNode = {
  id: `router~${GATEWAY_IP}~gateway.${ISTIO_NAMESPACE}~${ISTIO_NAMESPACE}.svc.cluster.local`, // The format is TYPE~IP~POD~DOMAIN.
  cluster: `gateway.${ISTIO_NAMESPACE}`,
  metadata: { NAMESPACE: ISTIO_NAMESPACE, CLUSTER_ID: 'Kubernetes', ISTIO_VERSION, LABELS: GATEWAY_LABELS },
};

/**
 * Uses Istio's stats tags. Istio's cluster names contain dots, so with Envoy's default tags they would end up in metric
 * names.
 */
const statsConfig = {
  use_all_default_tags: false,
  stats_tags: [
    { tag_name: 'cluster_name', regex: '^cluster(\\.(.+);)' },
    { tag_name: 'http_conn_manager_prefix', regex: '^http(\\.(.+);)' },
    { tag_name: 'response_code', regex: '_rq(_(\\d{3}))$' },
    { tag_name: 'response_code_class', regex: '_rq(_(\\dxx))$' },
  ],
};

const buildSocketAddress = (port: number): object => ({ socket_address: { address: '127.0.0.1', port_value: port } });

const HTTP_OPTIONS = 'envoy.extensions.upstreams.http.v3.HttpProtocolOptions';

const xdsCluster = {
  name: 'xds-grpc',
  alt_stat_name: 'xds-grpc;',
  type: 'STATIC',
  connect_timeout: '1s',
  typed_extension_protocol_options: {
    [HTTP_OPTIONS]: {
      '@type': `type.googleapis.com/${HTTP_OPTIONS}`,
      explicit_http_config: { http2_protocol_options: {} },
    },
  },
  load_assignment: {
    cluster_name: 'xds-grpc',
    endpoints: [{ lb_endpoints: [{ endpoint: { address: buildSocketAddress(PORT.istiodXds) } }] }],
  },
};

const adsConfigSource = { ads: {}, resource_api_version: 'V3', initial_fetch_timeout: '0s' };

/**
 * Builds the Envoy bootstrap that pilot-agent would generate, without the parts for sidecars, certificates and tracing.
 */
export const buildIstioEnvoyBootstrap = (): object => ({
  node: envoyNode,
  admin: { address: buildSocketAddress(PORT.istioEnvoy) },
  stats_config: statsConfig,
  dynamic_resources: {
    ads_config: {
      api_type: 'DELTA_GRPC',
      transport_api_version: 'V3',
      set_node_on_first_message_only: true,
      grpc_services: [{ envoy_grpc: { cluster_name: xdsCluster.name } }],
    },
    cds_config: adsConfigSource,
    lds_config: adsConfigSource,
  },
  static_resources: { clusters: [xdsCluster] },
});
