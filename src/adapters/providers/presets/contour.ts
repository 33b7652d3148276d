import type { Preset } from '../../../base/ports/preset.ts';
import { buildEnvoyClusterQueries } from './envoy-cluster.ts';

/**
 * Contour names an Envoy cluster's statistics `NAMESPACE_SERVICE_PORT` (internal/envoy/cluster.go). This is
 * unambiguous, because Kubernetes names contain no `_`.
 */
const CLUSTER_MATCHER = 'envoy_cluster_name=~"{{namespace}}_{{service}}_[0-9]+"';

export const contourPreset: Preset = {
  name: 'contour',
  title: 'Contour',
  kind: 'router',
  variants: [buildEnvoyClusterQueries(CLUSTER_MATCHER)],
  bothVersionsSeries: null,
  advice: "Prometheus must scrape Contour's Envoy pods (`/stats/prometheus`).",
};
