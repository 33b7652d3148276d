import type { Preset } from '../../ports/preset.ts';
import { envoyCluster } from './envoy-cluster.ts';

/**
 * Labels that Consul has its Envoys take from the names of their clusters: github.com/hashicorp/consul 1.22.0,
 * command/connect/envoy/bootstrap_config.go (resourceTagSpecifiers). The namespace is Consul's, which is named after that of
 * Kubernetes where they are mirrored, and is `default` without Consul Enterprise.
 */
const clusterIn = (namespace: string): string =>
  `consul_destination_service="{{service}}", consul_destination_namespace="${namespace}"`;

export const consul: Preset = {
  name: 'consul',
  title: "Consul: the callers' proxies",
  kind: 'router',
  variants: [envoyCluster(clusterIn('{{namespace}}')), envoyCluster(clusterIn('default'))],
  blended: null,
  advice:
    "Prometheus must scrape the callers' proxies. Enable their metrics with the annotation `consul.hashicorp.com/enable-metrics`.",
};
