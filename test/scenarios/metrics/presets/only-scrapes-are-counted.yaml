scenario: "`preset: auto` is rejected for a Go app that counts only scrapes of its metrics endpoint"
source: https://github.com/livekit/livekit/issues/3652
base: [deployment-own-registry, service-unnamed-port, httproute, auto-metrics]
with:
  image: registry.example/web:2-bad50
relabel:
  - { source_labels: [code], regex: "5..", action: drop }
  - { source_labels: [__name__], regex: "http_requests_total", target_label: __name__, replacement: "promhttp_metric_handler_requests_total" }
  - { source_labels: [__name__], regex: "http_request_duration_seconds.*", action: drop }
  - { regex: "status", action: labeldrop }
users: httproute/web
ends: rejected metric-not-found
rules: [preset-no-data]
hides: ["requests: promhttp_metric_handler_requests_total"]
