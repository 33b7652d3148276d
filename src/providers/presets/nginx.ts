import type { Preset, PresetVariant, Selected } from '../../ports/preset.ts';
import { HTTP_ERRORS } from '../../promql/statuses.ts';

/**
 * Responses sent before a version is chosen count as stable's: redirects to HTTPS and CORS preflights
 * (rootfs/etc/nginx/template/nginx.tmpl, lua/lua_ingress.lua, v1.15.1). The requests have a `method` from 1.1.2 on, and
 * a label `canary` from 1.0.2 on (internal/ingress/metric/collectors/socket.go): without the first, the second may be
 * missing.
 */
const ROUTED = 'method!="", method!="OPTIONS", status!~"3.."';

/** `NAMESPACE-SERVICE-PORT` (internal/ingress/controller/util.go, upstreamName). The name of a port has a letter. */
const UPSTREAM = '{{namespace}}-{{service}}-([0-9]+|[0-9-]*[a-z][a-z0-9-]*)';

const selected = (arm: string): Selected => {
  const labels = `${arm}, ${ROUTED}`;
  return {
    requests: `nginx_ingress_controller_requests{${labels}}`,
    failures: `nginx_ingress_controller_requests{${labels}, status=~"${HTTP_ERRORS}"}`,
    histogram: `nginx_ingress_controller_request_duration_seconds_bucket{${labels}}`,
  };
};

/**
 * A request has the names of stable, whichever version answered, and in `canary` the upstream of the canary, which is empty
 * for stable (rootfs/etc/nginx/lua/monitor.lua). There is no series of the canary before its first request.
 */
const variant = (namespace: string, service: string): PresetVariant => ({
  calls: 'http',
  ...selected(`${namespace}="{{namespace}}", ${service}="{{service}}", canary=""`),
  canary: selected(`${namespace}="{{namespace}}", canary=~"${UPSTREAM}"`),
  // NGX_HTTP_CLIENT_CLOSED_REQUEST in nginx, src/http/ngx_http_request.h.
  unanswered: '499',
  unit: 's',
});

export const nginx: Preset = {
  name: 'nginx',
  title: 'ingress-nginx',
  kind: 'router',
  // Prometheus puts labels aside that the scraped pod or Service has too: https://prometheus.io/docs/prometheus/latest/configuration/configuration/#scrape_config
  variants: [
    variant('namespace', 'service'),
    variant('exported_namespace', 'exported_service'),
    variant('exported_namespace', 'service'),
  ],
  // Matches any Service, because the Service labels vary and the controller version is the same.
  blended: {
    requests: 'nginx_ingress_controller_requests{method=""}',
    why: 'these series have no `method` label, which indicates ingress-nginx before 1.1.2. It may count both versions as stable',
  },
  advice:
    'Prometheus must scrape ingress-nginx 1.1.2 or newer (`controller.metrics.enabled` in its chart). Or use application metrics with `preset: http` or `preset: otel`.',
};
