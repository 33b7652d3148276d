import type { Preset, PresetVariant } from '../../ports/preset.ts';
import { GRPC_ERRORS, HTTP_ERRORS } from '../../promql/statuses.ts';

const PODS = 'namespace="{{namespace}}", pod=~"{{pods}}"';

/** The label that holds the status has no agreed name; only series that have it are taken, so that failures show. */
const variant = (counter: string, histogram: string, status = 'status'): PresetVariant => ({
  calls: 'http',
  requests: `${counter}{${PODS}, ${status}!=""}`,
  failures: `${counter}{${PODS}, ${status}=~"${HTTP_ERRORS}"}`,
  histogram: `${histogram}_bucket{${PODS}}`,
  unit: 's',
});

const STATUSES = ['code', 'status', 'status_code'];
const DURATION = 'http_request_duration_seconds';

export const http: Preset = {
  name: 'http',
  title: 'application metrics with standard names: `http_requests_total`, `http_request_duration_seconds`',
  kind: 'application',
  variants: [
    ...STATUSES.map((status) => variant('http_requests_total', DURATION, status)),
    ...STATUSES.map((status) => variant(`${DURATION}_count`, DURATION, status)),
    // Micrometer's, of Spring Boot.
    variant('http_server_requests_seconds_count', 'http_server_requests_seconds', 'status'),
    // Node.js apps name the label after the response field.
    variant('http_requests_total', DURATION, 'statusCode'),
    variant(`${DURATION}_count`, DURATION, 'statusCode'),
    {
      calls: 'grpc',
      requests: `grpc_server_handled_total{${PODS}}`,
      failures: `grpc_server_handled_total{${PODS}, grpc_code=~"${GRPC_ERRORS.words}|${GRPC_ERRORS.capitals}"}`,
      histogram: `grpc_server_handling_seconds_bucket{${PODS}}`,
      unit: 's',
    },
  ],
  blended: null,
  advice:
    'Prometheus must scrape the pods and add the labels `namespace` and `pod`. For other metric names, set `requests` and `failures`.',
};

export const frameworks: Preset = {
  name: 'frameworks',
  title: 'application metrics from libraries for Rails, Django, Flask, Starlette, Echo, Gin, Axum, Ktor and Plug',
  kind: 'application',
  variants: [
    // prometheus_exporter, lib/prometheus_exporter/server/web_collector.rb. Its times are a summary unless asked otherwise.
    variant('ruby_http_requests_total', 'ruby_http_request_duration_seconds'),
    // yabeda-rails, lib/yabeda/rails.rb
    variant('rails_requests_total', 'rails_request_duration_seconds'),
    // django-prometheus, django_prometheus/middleware.py
    variant('django_http_responses_total_by_status_total', 'django_http_requests_latency_seconds_by_view_method'),
    // prometheus_flask_exporter, README.md, "Default metrics"
    variant('flask_http_request_total', 'flask_http_request_duration_seconds'),
    // starlette_exporter, starlette_exporter/middleware.py, with its usual `prefix`
    variant('starlette_requests_total', 'starlette_request_duration_seconds', 'status_code'),
    // prometheus/client_ruby, lib/prometheus/middleware/collector.rb: Rack, and so Rails and Sinatra
    variant('http_server_requests_total', 'http_server_request_duration_seconds', 'code'),
    // labstack/echo-contrib, echoprometheus/prometheus.go, and zsais/go-gin-prometheus, middleware.go, with their usual names
    variant('echo_requests_total', 'echo_request_duration_seconds', 'code'),
    variant('gin_requests_total', 'gin_request_duration_seconds', 'code'),
    // https://docs.rs/axum-prometheus
    variant('axum_http_requests_total', 'axum_http_requests_duration_seconds'),
    // https://ktor.io/docs/server-metrics-micrometer.html, as Micrometer names timers for Prometheus
    variant('ktor_http_server_requests_seconds_count', 'ktor_http_server_requests_seconds'),
    // Elixir's Plug, https://hexdocs.pm/prometheus_ex/Prometheus.Contrib.HTTP.html: the class of the status as a word.
    // What is not known to be well is a failure, so that another spelling cannot hide one.
    {
      ...variant('http_requests_total', 'http_request_duration_seconds', 'status_class'),
      failures: `http_requests_total{${PODS}, status_class!="", status_class!~"informational|success|redirection|client.error|[1-4].."}`,
    },
  ],
  blended: null,
  advice:
    'Prometheus must scrape the pods and add the labels `namespace` and `pod`. For other metric names, set `requests` and `failures`.',
};
