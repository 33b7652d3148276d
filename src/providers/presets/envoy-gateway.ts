import type { Preset } from '../../ports/preset.ts';
import { buildEnvoyClusterQueries } from './envoy-cluster.ts';

/**
 * With `mergeBackends`, Envoy Gateway names a cluster `service/NAMESPACE/NAME/PORT`, followed by the protocol if one is
 * set (internal/gatewayapi/helpers.go).
 */
const SERVICE_CLUSTER_MATCHER = 'envoy_cluster_name=~"service/{{namespace}}/{{service}}/[0-9]+(/[a-z0-9]+)?"';
const ROUTE_RULE_CLUSTER_MATCHER =
  'envoy_cluster_name=~"(http|grpc)route/{{namespace}}/({{route}})/rule/[0-9]+(/backend/-?[0-9]+)?"';

export const envoyGatewayPreset: Preset = {
  name: 'envoy-gateway',
  title: 'Envoy Gateway with `mergeBackends`',
  kind: 'router',
  variants: [buildEnvoyClusterQueries(SERVICE_CLUSTER_MATCHER)],
  blended: {
    requests: `envoy_cluster_upstream_rq{${ROUTE_RULE_CLUSTER_MATCHER}}`,
    why: 'Envoy Gateway reports all backends of a rule as one cluster, or by their list index',
  },
  advice: 'Set `mergeBackends: {}` in EnvoyProxy (Envoy Gateway 1.9), with no filters on the backends of the route.',
};
