scenario: "`preset: auto` rolls back a bad version of a Rack app whose histogram has no status label"
source: https://github.com/prometheus/client_ruby#rack-middleware
base: [deployment, service, httproute, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
relabel:
  - { source_labels: [__name__], regex: http_requests_total, target_label: __name__, replacement: http_server_requests_total }
  - { source_labels: [__name__], regex: http_request_duration_seconds_(.*), target_label: __name__, replacement: http_server_request_duration_seconds_$1 }
  - { source_labels: [__name__], regex: http_server_request_duration.*, target_label: code, replacement: "" }
  - { regex: status, action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected]
