import type { PresetVariant } from '../../../base/ports/preset.ts';
import { HTTP_ERROR_PATTERN } from '../../../base/promql/statuses.ts';

/** Builds the preset queries for an Envoy proxy that has one cluster for each Service. */
export const buildEnvoyClusterQueries = (clusterMatcher: string): PresetVariant => ({
  protocol: 'http',
  requests: `envoy_cluster_upstream_rq{${clusterMatcher}}`,
  failures: `envoy_cluster_upstream_rq{${clusterMatcher}, envoy_response_code=~"${HTTP_ERROR_PATTERN}"}`,
  histogram: `envoy_cluster_upstream_rq_time_bucket{${clusterMatcher}}`,
  latencyUnit: 'ms',
});
