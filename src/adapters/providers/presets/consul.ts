import type { Preset } from '../../../base/ports/preset.ts';
import { buildEnvoyClusterQueries } from './envoy-cluster.ts';

/**
 * Builds the label matchers for a Service in Consul's Envoy metrics. Consul configures its proxies to extract these
 * labels from their cluster names: github.com/hashicorp/consul 1.22.0, command/connect/envoy/bootstrap_config.go
 * (resourceTagSpecifiers).
 *
 * `namespace` is a Consul namespace. It equals the Kubernetes namespace if namespaces are mirrored, and is `default`
 * without Consul Enterprise.
 */
const buildConsulClusterMatchers = (namespace: string): string =>
  `consul_destination_service="{{service}}", consul_destination_namespace="${namespace}"`;

export const consulPreset: Preset = {
  name: 'consul',
  title: "Consul: the callers' proxies",
  kind: 'router',
  variants: [
    buildEnvoyClusterQueries(buildConsulClusterMatchers('{{namespace}}')),
    buildEnvoyClusterQueries(buildConsulClusterMatchers('default')),
  ],
  bothVersionsSeries: null,
  advice:
    "Prometheus must scrape the callers' proxies. Enable their metrics with the annotation `consul.hashicorp.com/enable-metrics`.",
};
