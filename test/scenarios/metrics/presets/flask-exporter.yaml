scenario: "`preset: auto` rolls back a bad version by the counter of prometheus_flask_exporter"
source: https://github.com/rycus86/prometheus_flask_exporter/issues/105
base: [deployment, service, httproute, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
relabel:
  - { source_labels: [__name__], regex: http_request_duration_seconds_(.*), target_label: __name__, replacement: flask_http_request_duration_seconds_$1 }
  - { source_labels: [__name__], regex: http_requests_total, target_label: __name__, replacement: flask_http_request_total }
  - { regex: code, action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected]
