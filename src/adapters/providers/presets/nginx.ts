import type { Preset, PresetSelectors, PresetVariant } from '../../../base/ports/preset.ts';
import { HTTP_ERROR_PATTERN } from '../../../base/promql/statuses.ts';

/**
 * Excludes redirects to HTTPS and CORS preflights. ingress-nginx responds to these before it chooses canary or stable,
 * and counts them as stable's (rootfs/etc/nginx/template/nginx.tmpl, lua/lua_ingress.lua, v1.15.1).
 *
 * Series without a `method` label are excluded too, because they come from a controller that may be too old to label
 * the canary's requests. `method` exists since 1.1.2, and `canary` since 1.0.2
 * (internal/ingress/metric/collectors/socket.go).
 */
const ROUTED_REQUEST_MATCHERS = 'method!="", method!="OPTIONS", status!~"3.."';

/**
 * ingress-nginx names an upstream `NAMESPACE-SERVICE-PORT` (internal/ingress/controller/util.go, upstreamName). The
 * port is a number, or a name that contains a letter.
 */
const UPSTREAM_NAME_PATTERN = '{{namespace}}-{{service}}-([0-9]+|[0-9-]*[a-z][a-z0-9-]*)';

const buildNginxSelectors = (versionMatchers: string): PresetSelectors => {
  const labels = `${versionMatchers}, ${ROUTED_REQUEST_MATCHERS}`;
  return {
    requests: `nginx_ingress_controller_requests{${labels}}`,
    failures: `nginx_ingress_controller_requests{${labels}, status=~"${HTTP_ERROR_PATTERN}"}`,
    histogram: `nginx_ingress_controller_request_duration_seconds_bucket{${labels}}`,
  };
};

/**
 * ingress-nginx labels every request with stable's names, whichever version served it. The `canary` label holds the
 * canary's upstream, and is empty for stable (rootfs/etc/nginx/lua/monitor.lua). The canary has no series before its
 * first request.
 */
const buildNginxPresetQueries = (namespaceLabel: string, serviceLabel: string): PresetVariant => ({
  protocol: 'http',
  ...buildNginxSelectors(`${namespaceLabel}="{{namespace}}", ${serviceLabel}="{{service}}", canary=""`),
  canary: buildNginxSelectors(`${namespaceLabel}="{{namespace}}", canary=~"${UPSTREAM_NAME_PATTERN}"`),
  // nginx reports 499 when the client closes the connection first (NGX_HTTP_CLIENT_CLOSED_REQUEST in
  // src/http/ngx_http_request.h).
  unansweredStatus: '499',
  latencyUnit: 's',
});

export const nginxPreset: Preset = {
  name: 'nginx',
  title: 'ingress-nginx',
  kind: 'router',
  // Prometheus adds the prefix `exported_` to a scraped label that clashes with a label of the target pod or Service:
  // https://prometheus.io/docs/prometheus/latest/configuration/configuration/#scrape_config
  variants: [
    buildNginxPresetQueries('namespace', 'service'),
    buildNginxPresetQueries('exported_namespace', 'exported_service'),
    buildNginxPresetQueries('exported_namespace', 'service'),
  ],
  // This selector detects an ingress-nginx that is too old to label the canary's requests reliably. It is not limited
  // to the rollout's Service, because the names of the Service labels vary. The controller's version is the same for
  // all Services anyway.
  bothVersionsSeries: {
    requests: 'nginx_ingress_controller_requests{method=""}',
    why: 'these series have no `method` label, which indicates ingress-nginx before 1.1.2. It may count both versions as stable',
  },
  advice:
    'Prometheus must scrape ingress-nginx 1.1.2 or newer (`controller.metrics.enabled` in its chart). Or use application metrics with `preset: http` or `preset: otel`.',
};
