import type { Preset, PresetVariant } from '../../../base/ports/preset.ts';
import { GRPC_ERROR_PATTERNS, HTTP_ERROR_PATTERN } from '../../../base/promql/statuses.ts';

/**
 * Selects Istio's metrics by destination Service. Unlike selecting by workload, this includes requests that reached no
 * pod, which have no workload label (istio.io, standard metrics).
 */
const SERVICE_MATCHERS = 'destination_service_namespace="{{namespace}}", destination_service_name="{{service}}"';
const WORKLOAD_MATCHERS = 'destination_workload_namespace="{{namespace}}", destination_workload="{{deployment}}"';

const buildIstioPresetQueries = (
  protocol: 'http' | 'grpc',
  reporter: 'source' | 'waypoint' | 'destination',
  destination: string,
): PresetVariant => {
  const requestMatchers = `reporter="${reporter}", ${destination}, request_protocol${protocol === 'http' ? '!' : ''}="grpc"`;
  const failureMatcher =
    protocol === 'http'
      ? `response_code=~"${HTTP_ERROR_PATTERN}"`
      : `grpc_response_status=~"${GRPC_ERROR_PATTERNS.numbers}"`;
  return {
    protocol,
    requests: `istio_requests_total{${requestMatchers}}`,
    failures: `istio_requests_total{${requestMatchers}, ${failureMatcher}}`,
    histogram: `istio_request_duration_milliseconds_bucket{${requestMatchers}}`,
    // Envoy reports response code 0 for a request that ended before a response began.
    ...(protocol === 'http' && { unansweredStatus: '0' }),
    latencyUnit: 'ms',
  };
};

/**
 * Lists the alternative Istio queries, in the order that they are tried. Gateways and client sidecars report as
 * `source`, and also count requests that never reached a pod. Each alternative uses a single reporter, because requests
 * would otherwise be counted twice.
 */
const listIstioQueryAlternatives = (calls: 'http' | 'grpc'): readonly PresetVariant[] => [
  buildIstioPresetQueries(calls, 'source', SERVICE_MATCHERS),
  buildIstioPresetQueries(calls, 'waypoint', SERVICE_MATCHERS),
  buildIstioPresetQueries(calls, 'source', WORKLOAD_MATCHERS),
  buildIstioPresetQueries(calls, 'destination', WORKLOAD_MATCHERS),
];

export const istioPreset: Preset = {
  name: 'istio',
  title: 'Istio: gateways, sidecars and waypoints',
  kind: 'router',
  variants: [...listIstioQueryAlternatives('http'), ...listIstioQueryAlternatives('grpc')],
  bothVersionsSeries: null,
  advice: 'The gateway, the clients or the pods must run an Istio proxy that Prometheus scrapes.',
};
