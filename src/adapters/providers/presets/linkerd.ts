import type { Preset } from '../../../base/ports/preset.ts';
import { GRPC_ERROR_PATTERNS } from '../../../base/promql/statuses.ts';

/** Only requests through the rollout's route are selected, because requests that bypass it are not split. */
const ROUTE_BACKEND_MATCHERS =
  'backend_namespace="{{namespace}}", backend_name="{{service}}", route_namespace="{{namespace}}", route_name=~"({{route}})"';
const INBOUND_MATCHERS = 'direction="inbound", namespace="{{namespace}}", deployment="{{deployment}}"';

/**
 * The label names come from linkerd2-proxy (`linkerd/app/outbound/src/metrics.rs`). A request without a response has an
 * `error` label and no status.
 */
export const linkerdPreset: Preset = {
  name: 'linkerd',
  title: 'Linkerd: client-side or server-side proxies',
  kind: 'router',
  variants: [
    {
      protocol: 'http',
      requests: `outbound_http_route_backend_response_statuses_total{${ROUTE_BACKEND_MATCHERS}}`,
      failures: `outbound_http_route_backend_response_statuses_total{${ROUTE_BACKEND_MATCHERS}, http_status!~"[1-4][0-9][0-9]"}`,
      histogram: `outbound_http_route_backend_response_duration_seconds_bucket{${ROUTE_BACKEND_MATCHERS}}`,
      latencyUnit: 's',
    },
    {
      protocol: 'grpc',
      requests: `outbound_grpc_route_backend_response_statuses_total{${ROUTE_BACKEND_MATCHERS}}`,
      failures: `outbound_grpc_route_backend_response_statuses_total{${ROUTE_BACKEND_MATCHERS}, grpc_status=~"${GRPC_ERROR_PATTERNS.capitals}"}`,
      histogram: `outbound_grpc_route_backend_response_duration_seconds_bucket{${ROUTE_BACKEND_MATCHERS}}`,
      latencyUnit: 's',
    },
    {
      protocol: 'any',
      requests: `response_total{${INBOUND_MATCHERS}}`,
      failures: `response_total{${INBOUND_MATCHERS}, classification="failure"}`,
      histogram: `response_latency_ms_bucket{${INBOUND_MATCHERS}}`,
      latencyUnit: 'ms',
    },
  ],
  bothVersionsSeries: null,
  advice:
    "The clients or the pods must be meshed, and their proxies scraped with Linkerd's scrape config, which adds the label `deployment`.",
};
