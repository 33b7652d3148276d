scenario: "`preset: auto` rolls back a bad version when the OpenTelemetry histogram has no unit in its name"
source: https://github.com/open-telemetry/opentelemetry.io/issues/4905
base: [deployment-own-registry, service-unnamed-port, httproute, auto-metrics]
with:
  image: registry.example/web:2-bad50
relabel:
  - { source_labels: [__name__], regex: "http_requests_total", action: drop }
  - { source_labels: [__name__], regex: "http_request_duration_seconds_(.*)", target_label: __name__, replacement: "http_server_duration_$1" }
  - { source_labels: [code], target_label: http_status_code }
  - { regex: "code|status", action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected, preset-no-latency]
