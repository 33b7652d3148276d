scenario: "`preset: auto` rolls back a bad version when one label has the span status and another the HTTP code"
source: hertz-contrib/obs-opentelemetry, its sample of metrics
base: [deployment, service, httproute, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
relabel:
  - { source_labels: [__name__], regex: "http_request_duration_seconds_(.*)", action: drop }
  - { source_labels: [__name__], regex: "http_requests_total", target_label: __name__, replacement: "http_server_request_count_total" }
  - { source_labels: [code], target_label: http_status_code }
  - { target_label: status_code, replacement: Unset }
  - { source_labels: [code], regex: "5..", target_label: status_code, replacement: Error }
  - { regex: "code|status", action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected, preset-no-latency]
shows: [http_server_request_count_total]
