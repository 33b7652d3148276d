scenario: "`preset: auto` rolls back a bad version of an Axum app by Axum's request counter"
source: https://docs.rs/axum-prometheus
base: [deployment, service, httproute, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
relabel:
  - { source_labels: [__name__], regex: http_requests_total, target_label: __name__, replacement: axum_http_requests_total }
  - { source_labels: [__name__], regex: http_request_duration_seconds_(.*), target_label: __name__, replacement: axum_http_requests_duration_seconds_$1 }
  - { regex: code, action: labeldrop }
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected]
