import type { PresetVariant } from '../../ports/preset.ts';
import { HTTP_ERRORS } from '../../promql/statuses.ts';

/** For an Envoy that names its clusters by Service. */
export const envoyCluster = (cluster: string): PresetVariant => ({
  calls: 'http',
  requests: `envoy_cluster_upstream_rq{${cluster}}`,
  failures: `envoy_cluster_upstream_rq{${cluster}, envoy_response_code=~"${HTTP_ERRORS}"}`,
  histogram: `envoy_cluster_upstream_rq_time_bucket{${cluster}}`,
  unit: 'ms',
});
