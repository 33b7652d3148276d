scenario: "`preset: auto` rolls back a bad version of a Kratos app by its status code counter"
source: go-kratos/go-kratos.dev, docs/component/middleware/metrics.md
base: [deployment, service, httproute, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
relabel:
  - { source_labels: [__name__], regex: "http_request_duration_seconds_(.*)", action: drop }
  - { source_labels: [__name__], regex: "http_requests_total", target_label: __name__, replacement: "server_requests_code_total" }
  - { target_label: kind, replacement: http }
  - { regex: "status", action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected, preset-no-latency]
shows: [server_requests_code_total]
