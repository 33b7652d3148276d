scenario: "`preset: auto` prefers a counter with a status label to an OpenTelemetry-style histogram without one"
source: https://pkg.go.dev/github.com/jitsi/prometheus-stats
base: [deployment, service, httproute, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
relabel:
  - { source_labels: [__name__, code], regex: 'http_request_duration_seconds.*;5..', action: drop }
  - { source_labels: [__name__], regex: 'http_request_duration_seconds.*', target_label: code, replacement: '' }
  - { source_labels: [__name__], regex: 'http_requests_total', target_label: __name__, replacement: 'http_server_requests_total' }
  - { source_labels: [__name__], regex: 'http_request_duration_seconds(.*)', target_label: __name__, replacement: 'http_server_request_duration_seconds$1' }
  - { regex: 'status', action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected]
shows: [http_server_requests_total]
